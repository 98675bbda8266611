package batch

import "slices"

// Rule has the limits for the restart of a service's processes.
type Rule struct {
	Sizes Sizes `yaml:"sizes,omitempty" json:"sizes,omitempty"` // empty: [doubling]
	// Alive is the number of processes of a service that must stay at any time.
	Alive Size `yaml:"alive,omitempty" json:"alive"`
}

// Process is a running process of the service and colour.
type Process struct {
	Boot string // boot id
	New  bool   // has the new code
	// Held means that the process is not ready, or that its state is unknown: it does not follow
	// the rules, is not warm, or has work.
	Held bool
}

// Service is the current state of a service in the colour.
type Service struct {
	Processes []Process // in the order of their restart
	Want      int       // the least number of processes
}

// Last is the state of the service when the previous batch was returned. The zero value means
// that there is no previous batch, or that it is unknown.
type Last struct {
	Batch []string `json:"batch"` // boot ids
	Old   []string `json:"old"`   // processes with the old code, including Batch
	New   int      `json:"new"`   // number of processes with the new code
}

// Kind is the kind of a [Reason].
type Kind int

// Reasons why the next batch must wait.
const (
	Unready  Kind = iota // a process is not ready
	There                // a process of the previous batch has not been restarted yet
	CameBack             // a process came back with the old code
	Away                 // there are fewer processes than required, or than before the previous batch
	Few                  // too few processes would stay; this needs a change by the operator
)

// Reason explains why the next batch must wait.
type Reason struct {
	Kind Kind
	Boot string // of the process; "": the reason concerns the whole service
}

// Answer is the result of [Rule.Next]. If it has neither a batch nor a reason, all processes have
// the new code.
type Answer struct {
	Batch []string // boot ids
	Why   []Reason // why the next batch must wait
	// Last is the argument for the next call, after the batch was restarted.
	Last Last
}

// nextBatchSize returns the size of the next batch. done is the number of processes with the new code, all
// that of the service.
func (r Rule) nextBatchSize(done, all int) int {
	sizes := r.Sizes
	if len(sizes) == 0 {
		sizes = doubling()
	}
	return min(sizes.nextBatchSize(done, all), all-r.Alive.Of(all))
}

// Count returns the number of batches that a service needs. all is its number of processes. The
// result is 0 if no process can be restarted.
func (r Rule) Count(all int) (batches int) {
	for done := 0; done < all; batches++ {
		n := r.nextBatchSize(done, all)
		if n < 1 {
			return 0
		}
		done += n
	}
	return batches
}

// Next returns the processes to restart next. It returns a batch only if all required processes
// are running and ready. So only the processes of this batch are unavailable at the same time.
func (r Rule) Next(s Service, last Last) Answer {
	a := Answer{Last: Last{Old: []string{}}}
	why := func(k Kind, boot string) { a.Why = append(a.Why, Reason{k, boot}) }
	for _, p := range s.Processes {
		if p.New {
			a.Last.New++
		} else {
			a.Last.Old = append(a.Last.Old, p.Boot)
		}
		switch {
		case !p.New && slices.Contains(last.Batch, p.Boot):
			why(There, p.Boot)
		case p.Held:
			why(Unready, p.Boot)
		}
	}
	all, back := len(s.Processes), a.Last.New >= last.New+len(last.Batch)
	if all < s.Want || !back && all < last.New+len(last.Old) {
		why(Away, "")
	}
	if !back {
		for _, boot := range a.Last.Old {
			if !slices.Contains(last.Old, boot) {
				why(CameBack, boot)
			}
		}
	}
	if len(a.Why) > 0 || len(a.Last.Old) == 0 {
		return a
	}
	n := min(r.nextBatchSize(a.Last.New, all), len(a.Last.Old))
	if n < 1 {
		why(Few, "")
		return a
	}
	a.Batch = a.Last.Old[:n]
	a.Last.Batch = a.Batch
	return a
}
