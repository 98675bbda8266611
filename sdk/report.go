package sdk

import (
	"context"
	"encoding/json"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Report is the state of a process that the SDK sends to control: the agent report. Control uses
// it to decide whether all processes have converged, and to issue certificates.
type Report struct {
	Identity Identity
	Address  string // address that the process reports from, as the reader sees it
	Seq      int64  // increases with each report of the same process
	At       time.Time
	Origin   Origin
	Index    int64             // revision of the index that the process follows, including all its channels
	Channels []ChannelReport   // the active ones, and recently changed ones
	Problems []message.Message // errors in the rules that the process has read, shortened
	Caps     []string          // names of the running adapters: rpc, mq, job
	Leaving  bool              // shutting down; the process does not count as missing later
	Sights                     // of services that a channel names, active or not
	Messages Messages
	Lines    []LineReport // sorted by name
	InLanes  []string     // closing lanes with in-flight requests in this process, sorted by name
	// Sections has the JSON of each [SectionPart], by the name of the part. See [ReadSections].
	Sections map[string][]json.RawMessage `json:",omitempty" yaml:"-"`
	// Traffic is the number of requests per second that the process received when it last measured
	// them, also between releases. It may be ten minutes old. It is 0 if there were none, if no
	// channel has the service, or if the process does not measure it.
	Traffic float64 `json:",omitempty" yaml:",omitempty"`
	// FollowsReporting is set by the SDKs from 0.3.0 to 0.10.0. It tells them from earlier ones if SDK is "".
	FollowsReporting bool `json:",omitempty" yaml:",omitempty"`
	// SDK is the version of the process's SDK, such as "0.10.0". It is "" up to 0.9.0.
	SDK string `json:",omitempty" yaml:",omitempty"`
	// ClockOffset is what a reader adds to the times of the report to get those of its own clock. Only control sets
	// it, and it is never sent.
	ClockOffset time.Duration `json:"-" yaml:"-"`
}

// Sights contains the observations that a process makes as a caller and that can block a release.
type Sights struct {
	Uncoloured []Sighting // instances without a colour, at most 4 of each service
	Shared     []string   // groups of services that provide the same interface, such as "order,stock"
}

// Sighting is one instance that a process sees in the registry.
type Sighting struct {
	Service string
	Address string // host:port
}

// ChannelReport is the part of a [Report] about one channel.
type ChannelReport struct {
	Channel   string
	Revision  int64  // of the rules that the process has
	Hash      string // short hash of the document as read
	Converged int64  // the revision that all parts of the process follow and see
	Blind     []Blocker
	InFlight  PerColor[int64]
	Starts    PerColor[int64] // since the process started
	// Undecided is the revision at which the process last received a request from a caller that
	// may not report. It is 1 if there was no such request, and 0 if the process does not
	// report this.
	Undecided int64
	Work      []Work // of this process, if the channel is active and contains its service
	Load      Load
	// Outcomes contains the requests, failures and durations of the release, for
	// internal/control/verdict. The text is opaque. It is "" if the channel is idle or the process does not count
	// them.
	Outcomes string `json:",omitempty" yaml:",omitempty"`
	// Totals contains the results of each operation, like Outcomes.
	Totals string `json:",omitempty" yaml:",omitempty"`
	// NeighborOutcomes and NeighborTotals are like Outcomes and Totals, for the calls and messages that the process has
	// handled for either colour of the channel. They are "" without such work.
	NeighborOutcomes, NeighborTotals string `json:",omitempty" yaml:",omitempty"`
	// IsBraking means that the process sends only probes to [Release.Trial].
	IsBraking bool `json:",omitempty" yaml:",omitempty"`
	// Tasks names the oldest work that counts on a colour without a share. See
	// [Activity.Track].
	Tasks []string `json:",omitempty" yaml:",omitempty"`
	// TaskStarts has the start of each of Tasks, in Unix seconds.
	TaskStarts []int64 `json:",omitempty" yaml:",omitempty"`
	// StrayInFlight and StrayStarts are the parts of InFlight and Starts that are stray requests. See
	// [Counter.BeginDecision].
	StrayInFlight, StrayStarts PerColor[int64] `json:",omitzero" yaml:",omitempty"`
}

// Load is the load of a process from one active channel. It is zero before the first measurement.
type Load struct {
	// Revision is the revision of the rules at the time of the measurement.
	Revision int64
	// Started is the number of requests that start per second. It is a mean over the last 30 s in
	// which the rules had this revision.
	Started PerColor[float64]
	// Drawn is the part of Started for which this process chose the colour by the share alone.
	Drawn PerColor[float64]
	// Peak is the highest number of requests that started per second, of both colours together. It
	// is measured over 5 s, since the process started.
	Peak float64
	// InFlight is the mean number of in-flight requests of both colours, over the same time as
	// Started. PeakInFlight is the highest mean over 5 s since the process started.
	InFlight, PeakInFlight float64
	// P99 is the duration that 99 % of the requests did not exceed in this process, from begin to
	// end, over the same time as Started. It is 0 if fewer than 100 requests were timed. A quarter
	// of the requests are timed. The value is up to a quarter too high.
	P99 time.Duration
	// Errors and Warnings are the numbers of log entries in the last minute, if the process counts
	// them.
	Errors, Warnings PerColor[int64]
	// P50 is the duration that half of the requests did not exceed, measured like P99.
	P50 time.Duration
	// Failed is the number of requests that ended with an error in the last minute, if the process
	// counts them: see [Counter.Failed].
	Failed PerColor[int64]
}

// Of returns the report about one channel, and whether there is one.
func (r *Report) Of(channel string) (ChannelReport, bool) {
	for _, c := range r.Channels {
		if c.Channel == channel {
			return c, true
		}
	}
	return ChannelReport{}, false
}

// Reporter delivers reports to the place where control reads them. The client calls Report from
// one goroutine at a time, with the newest state. After an error, it tries again later.
type Reporter interface {
	Report(ctx context.Context, r Report) error
	// Close withdraws the process's report when the process shuts down.
	Close(ctx context.Context) error
}

// Blocker is a reason why a process has not converged. It has a code, and encodes as its English text.
type Blocker = message.Message

// Part is a component of this process that follows the rules, such as its registration, its
// routers, its consumers or its jobs.
type Part interface {
	// Behind returns a blocker for everything that does not follow the channel's rules yet, or that
	// the part cannot see, such as "payment/blue". It returns nil if everything follows. The
	// client calls Behind from one goroutine. Behind must not block, and must not call the Client.
	Behind(ch *Channel) []Blocker
}

// Observer is a [Part] that also observes other processes.
type Observer interface {
	Part
	// Observe returns the current observations of the part, in any order. Like Behind, it must not
	// block, and must not call the Client.
	Observe() Sights
}

// PartFunc is an adapter that makes a function a [Part].
type PartFunc func(ch *Channel) []Blocker

// Behind calls f.
func (f PartFunc) Behind(ch *Channel) []Blocker { return f(ch) }
