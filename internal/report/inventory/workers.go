package inventory

import "strings"

// WorkerPrefix begins the name under which package worker reports a loop as a consumer group without topics.
// Control therefore ramps and judges it like one. RocketMQ allows no colon in the name of a group.
const WorkerPrefix = "worker:"

// WorkerListPrefix begins the names of the member lists of workers. They share a Nacos group with those of jobs.
const WorkerListPrefix = "worker."

// IsWorker reports whether a group, or an operation of the verdict, belongs to package worker.
func IsWorker(name string) bool { return strings.HasPrefix(name, WorkerPrefix) }

// QualifyGroup returns a name that is unique in a channel. A consumer group can move to another service, but
// workers of two services have nothing in common.
func QualifyGroup(service, group string) string {
	if IsWorker(group) {
		return service + "/" + group
	}
	return group
}
