package regload

import (
	"slices"
	"time"
)

// PushDelay is how long Nacos collects changes of a service before it pushes the service's list to
// all subscribers.
const PushDelay = 500 * time.Millisecond

// Topology describes the services that use a registry.
type Topology struct {
	Services int // number of service names
	Replicas int // processes per service, for both colours together; each has one record
	Callers  int // services that subscribe to each service, with all their processes
}

// Processes returns the number of processes.
func (e Topology) Processes() int { return e.Services * e.Replicas }

// Write is one write of a record.
type Write struct {
	At      time.Duration // since the rules were published
	Service string
}

// Load is the load of the registry for one change.
type Load struct {
	Writes              int
	PeakWritesPer100ms  int           // most writes within any 100 ms
	PeakWritesPerSecond int           // most writes within any second
	LastWriteAt         time.Duration // time of the last write
	Pushes              int           // lists sent to all subscribers
	PeakPushes          int           // most lists sent within any second
	PeakHosts           int           // most list entries sent within any second
}

// Measure returns the load that the writes cause. They need not be sorted.
func Measure(e Topology, writes []Write) Load {
	if len(writes) == 0 {
		return Load{}
	}
	at := make([]time.Duration, len(writes))
	byService := map[string][]time.Duration{}
	for i, w := range writes {
		at[i] = w.At
		byService[w.Service] = append(byService[w.Service], w.At)
	}
	slices.Sort(at)
	l := Load{Writes: len(at), PeakWritesPer100ms: Peak(at, 100*time.Millisecond), PeakWritesPerSecond: Peak(at, time.Second), LastWriteAt: at[len(at)-1]}
	var pushes []time.Duration
	for _, changes := range byService {
		slices.Sort(changes)
		pushes = append(pushes, pushTimes(changes)...)
	}
	slices.Sort(pushes)
	watchers := e.Callers * e.Replicas
	l.Pushes = len(pushes) * watchers
	l.PeakPushes = Peak(pushes, time.Second) * watchers
	l.PeakHosts = l.PeakPushes * e.Replicas
	return l
}

// pushTimes returns the times of the pushes for a service. changes must be sorted. The first change
// starts the delay, and the push contains all changes until the delay is over.
func pushTimes(changes []time.Duration) (pushes []time.Duration) {
	for _, at := range changes {
		if n := len(pushes); n == 0 || at > pushes[n-1] {
			pushes = append(pushes, at+PushDelay)
		}
	}
	return pushes
}

// Peak returns the maximum number of events within a window of the given length. at must be sorted.
func Peak(at []time.Duration, window time.Duration) (most int) {
	first := 0
	for last := range at {
		for at[last]-at[first] >= window {
			first++
		}
		most = max(most, last-first+1)
	}
	return most
}
