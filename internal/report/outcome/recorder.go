package outcome

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"time"
)

// Recorder counts the outcomes in one process. The zero Recorder is ready to use, and counts nothing
// before the first call of [Recorder.Sample]. Its methods may be called concurrently.
type Recorder struct {
	// ReceivedRequests is the number of requests that the process has received, also outside of releases.
	ReceivedRequests atomic.Int64
	// TesterRequestsInFlight is the number of in-flight requests of testers.
	TesterRequestsInFlight atomic.Int64
	// IsEntry means that the process also decides the requests of its own channel.
	IsEntry atomic.Bool
	// ClockError is the time in nanoseconds by which the wall clock is ahead. Only the simulated world sets it.
	ClockError atomic.Int64
	// OnSample is called with each sample, and learns whether the process belongs to an active channel. It returns
	// true to get a report like one for new requests. Work that does not end would otherwise cause none.
	OnSample atomic.Pointer[func(isMember bool) (hasNews bool)]
	// Logger gets a record for each [Example]; nil: none is logged.
	Logger atomic.Pointer[slog.Logger]

	marks        markTable
	channels     atomic.Pointer[[]*Channel]
	neighbors    atomic.Pointer[[]*Channel] // see [Recorder.AsNeighbor]
	timingBudget atomic.Int64               // how many more requests [Recorder.ShouldTime] selects until the next sample
}

// Role says which of the two counts of a channel a process keeps.
type Role uint8

// The roles.
const (
	OwnWork      Role = iota // see [Recorder.Channel]
	NeighborWork             // see [Recorder.AsNeighbor]
)

// Release is the state of an active channel.
type Release struct {
	Channel, ID string
	Revision    int64
	Role        Role
	IsMember    bool             // the process has a colour and belongs to the channel
	IsOut       [colorCount]bool // the colour is at the stage out
	Share       [colorCount]int
	// ReportInterval is [History.MaxReportInterval].
	ReportInterval time.Duration
	Limit          Limit
	// IsPrompt means that requests of the colour are worth a report in each slot.
	IsPrompt [colorCount]bool
	// MayBrake is the colour from which the process may keep new requests; 0: none.
	MayBrake Color
}

// alwaysTimedRequestsPerSample is the number of requests between two samples that are always timed. With little
// traffic every duration matters, and reading the clock costs nothing measurable.
const alwaysTimedRequestsPerSample = 20

// ShouldTime reports whether the caller should time a request that its own sample leaves out.
func (r *Recorder) ShouldTime() bool { return r.timingBudget.Load() > 0 && r.timingBudget.Add(-1) >= 0 }

// Channel returns the counts of an active channel, or nil.
func (r *Recorder) Channel(name string) *Channel { return findChannel(r.all(), name) }

// AsNeighbor returns the counts of the work that the process does for the requests and messages of an active channel,
// by the colour that they carry. It returns nil if the process is no neighbour of the channel.
func (r *Recorder) AsNeighbor(name string) *Channel { return findChannel(r.allAsNeighbor(), name) }

// IsNeighbor reports whether the process is a neighbour of any channel.
func (r *Recorder) IsNeighbor() bool { return len(r.allAsNeighbor()) > 0 }

func findChannel(all []*Channel, name string) *Channel {
	for _, c := range all {
		if c.name == name {
			return c
		}
	}
	return nil
}

func (r *Recorder) all() []*Channel           { return loadChannels(&r.channels) }
func (r *Recorder) allAsNeighbor() []*Channel { return loadChannels(&r.neighbors) }

func loadChannels(list *atomic.Pointer[[]*Channel]) []*Channel {
	if all := list.Load(); all != nil {
		return *all
	}
	return nil
}

// Sample adds the requests since the last call to the histories, and applies the present releases.
// It forgets the channels that are not among them. Call it every second and after each change of
// the rules, from one goroutine at a time.
func (r *Recorder) Sample(now time.Time, releases []Release) {
	r.sample(now, releases, OwnWork, &r.channels)
	r.sample(now, releases, NeighborWork, &r.neighbors)
	all := r.all()
	own := slices.IndexFunc(all, (*Channel).IsMember)
	if onSample := r.OnSample.Load(); onSample != nil && (*onSample)(own >= 0) && own >= 0 {
		all[own].requestCount.Add(1)
	}
	r.timingBudget.Store(alwaysTimedRequestsPerSample)
}

// sample updates the list of the channels with a role.
func (r *Recorder) sample(now time.Time, releases []Release, role Role, list *atomic.Pointer[[]*Channel]) {
	var next []*Channel
	for _, release := range releases {
		if release.Role != role {
			continue
		}
		c := findChannel(loadChannels(list), release.Channel)
		if c == nil || c.releaseID != release.ID || c.isMember != release.IsMember {
			c = newChannel(r, now, release)
		}
		c.sample(now, release)
		next = append(next, c)
	}
	if !slices.Equal(next, loadChannels(list)) {
		list.Store(&next)
	}
}

// Total returns the number of requests in all histories. It changes when there is something new to
// report.
func (r *Recorder) Total() int64 {
	return r.sum(func(c *Channel) int64 { return c.requestCount.Load() })
}

// PromptTotal is like [Recorder.Total] for the requests of [Release.IsPrompt].
func (r *Recorder) PromptTotal() int64 {
	return r.sum(func(c *Channel) int64 { return c.promptCount.Load() })
}

func (r *Recorder) sum(count func(*Channel) int64) (n int64) {
	for _, list := range [...][]*Channel{r.all(), r.allAsNeighbor()} {
		for _, c := range list {
			n += count(c)
		}
	}
	return n
}

// historyCount returns the number of histories that share the space of a report.
func (r *Recorder) historyCount() int {
	n := len(r.all())
	for _, c := range r.allAsNeighbor() {
		if c.HasCounts() {
			n++
		}
	}
	return max(1, n)
}
