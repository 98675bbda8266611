// Package queue orders the jobs of pipelines that wait to begin a release. All channels share one document.
//
// The queue is no lock: the record of a release and the claims on its services keep two releases apart. So a command
// that knows no queue is safe, and only passes the others.
//
// order.go decides the order, without I/O. place.go keeps the entry of one job.
package queue

import (
	"cmp"
	"slices"
	"time"
)

// Job is a command that wants to begin a release or a rollback.
type Job struct {
	ID string `yaml:"id" json:"-"`
	// Number counts the jobs in the order of their arrival.
	Number  int64  `yaml:"number" json:"-"`
	Channel string `yaml:"channel" json:"channel"`
	Release string `yaml:"release" json:"release"`
	By      string `yaml:"by" json:"by"`
	// Changes lists the services that the job changes. It is empty if the job may change each service of its channel.
	Changes []string `yaml:"changes,flow,omitempty" json:"services,omitempty"`
	Kind    Kind     `yaml:"kind,omitempty" json:"kind,omitempty"`
	// Replaces means that the job has --replace.
	Replaces bool `yaml:"replaces,omitempty" json:"-"`
	// IsStalled means that the job waits for a release that needs an operator.
	IsStalled bool `yaml:"stalled,omitempty" json:"-"`
	// Beat grows while the job lives. At is the time of the last beat by the job's clock; only displays read it.
	Beat int64     `yaml:"beat" json:"-"`
	At   time.Time `yaml:"at" json:"-"`
}

// Kind says why a job goes first. It is "" for a job that waits for its turn.
type Kind string

// The kinds of jobs that go first.
const (
	Rollback Kind = "rollback"
	Revert   Kind = "revert"
	Fix      Kind = "fix" // of an outage
)

// goesFirst reports whether the job goes before those that wait for their turn.
func (j *Job) goesFirst() bool { return j.Kind != "" }

// Passes reports whether the kind of the job frees it from waiting behind another one. Only one release can begin in a
// channel, so a revert or a fix does not pass the others that go first there.
func (j *Job) Passes(earlier *Job) bool {
	return j.Kind == Rollback || j.goesFirst() && (!earlier.goesFirst() || earlier.Channel != j.Channel)
}

// Begun is a release that a job has begun.
type Begun struct {
	Number  int64  `yaml:"number"`
	Channel string `yaml:"channel"`
	Release string `yaml:"release"`
}

// Members has the services of each channel.
type Members map[string][]string

// changedBy returns the services that a job may change.
func (m Members) changedBy(j *Job) []string {
	if len(j.Changes) > 0 {
		return j.Changes
	}
	return m[j.Channel]
}

// Overlaps returns a function that reports whether the release of another job cannot run together with that of this one.
func (m Members) Overlaps(j *Job) func(other *Job) bool {
	held := serviceSet{}
	held.add(m[j.Channel])
	held.add(j.Changes)
	return func(other *Job) bool {
		return other.Channel == j.Channel || held.hasAny(m[other.Channel]) || held.hasAny(other.Changes)
	}
}

type serviceSet map[string]bool

func (s serviceSet) add(services []string) {
	for _, service := range services {
		s[service] = true
	}
}

func (s serviceSet) hasAny(services []string) bool {
	return slices.ContainsFunc(services, func(service string) bool { return s[service] })
}

// inOrder returns the jobs in the order in which they begin.
func inOrder(jobs []Job) []Job {
	rank := func(j *Job) int {
		switch {
		case j.Kind == Rollback:
			return 0
		case j.goesFirst():
			return 1
		}
		return 2
	}
	return slices.SortedFunc(slices.Values(jobs), func(a, b Job) int {
		return cmp.Or(cmp.Compare(rank(&a), rank(&b)), cmp.Compare(a.Number, b.Number), cmp.Compare(a.ID, b.ID))
	})
}

// ahead returns those of the other jobs that must begin before a job, in their order.
//
// A job waits behind those that share its channel or a service. If such a job waits for an operator, directly or behind
// another job, it holds up only the jobs that change one of its services. Otherwise one paused release would stop all teams.
func ahead(others []Job, own Job, members Members) (blockers []Job) {
	changed, stalled, overlaps := serviceSet{}, serviceSet{}, members.Overlaps(&own)
	changed.add(members.changedBy(&own))
	for _, earlier := range inOrder(append(slices.Clip(others), own)) {
		if earlier.ID == own.ID {
			break
		}
		changes := members.changedBy(&earlier)
		yields := !earlier.goesFirst() && stalled.hasAny(changes)
		if yields || earlier.IsStalled {
			stalled.add(changes)
		}
		if earlier.IsStalled {
			yields = earlier.Channel != own.Channel // in one channel, both wait for the same release, so it keeps its turn
		}
		if !own.Passes(&earlier) && (changed.hasAny(changes) || !yields && overlaps(&earlier)) {
			blockers = append(blockers, earlier)
		}
	}
	return blockers
}
