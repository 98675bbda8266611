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

// Overlap reports whether the releases of two jobs cannot run at the same time.
func (m Members) Overlap(a, b *Job) bool {
	return a.Channel == b.Channel || shareAny(slices.Concat(m[a.Channel], a.Changes), slices.Concat(m[b.Channel], b.Changes))
}

func shareAny(a, b []string) bool {
	isInA := make(map[string]bool, len(a))
	for _, s := range a {
		isInA[s] = true
	}
	return slices.ContainsFunc(b, func(s string) bool { return isInA[s] })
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

// ahead returns the jobs that must begin before the one with the ID, in their order.
//
// A job waits behind those that share its channel or a service. If such a job waits for an operator, directly or behind
// another job, it holds up only the jobs that change one of its services. Otherwise one paused release would stop all teams.
func ahead(jobs []Job, id string, members Members) []Job {
	jobs = inOrder(jobs)
	isBehindStalled := make([]bool, len(jobs))
	for i := range jobs {
		j := &jobs[i]
		var blockers []Job
		for k := range i {
			earlier := &jobs[k]
			if j.Passes(earlier) {
				continue
			}
			// In one channel, both jobs wait for the same release. So the earlier one delays nothing, and keeps its turn.
			yields := isBehindStalled[k] || earlier.IsStalled && earlier.Channel != j.Channel
			if shareAny(members.changedBy(earlier), members.changedBy(j)) || !yields && members.Overlap(earlier, j) {
				blockers = append(blockers, *earlier)
				isBehindStalled[i] = isBehindStalled[i] || yields && !j.IsStalled
			}
		}
		if j.ID == id {
			return blockers
		}
	}
	return nil
}
