package tally

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Crossings counts requests that both colours of a channel have served.
type Crossings struct {
	Outside int `json:"outside"` // not allowed
	Abort   int `json:"abort"`   // within AbortWindow of an abort
	Plain   int `json:"plain"`   // from the caller without the SDK
}

// Verdict is the result of a run.
type Verdict struct {
	OK           bool             `json:"ok"`
	Failures     []string         `json:"failures"`
	Roots        int              `json:"roots"`
	PlainCalls   int              `json:"plainCalls"`
	Calls        int              `json:"calls"` // calls that all services have received
	Failed       int              `json:"failed"`
	Crossings    Crossings        `json:"crossings"`
	Reasons      map[string]int64 `json:"reasons"` // crossings that the SDK has counted, by reason; it counts single calls
	OnDrained    int              `json:"callsOnDrained"`
	Certificates int              `json:"certificates"`
	Aborts       int              `json:"aborts"`
	Wrong        map[string]int   `json:"wrongTotals"` // by version
	WrongLate    int              `json:"wrongAfterAbort"`
	Samples      []*Sample        `json:"samples"`
	Writes       WriteReport      `json:"registryWrites"`
	Messages     Messages         `json:"messages"`
	Jobs         Jobs             `json:"jobs"`
	Errors       []string         `json:"errors"` // text of the first errors
	Seconds      float64          `json:"seconds"`
	// CPUWait is the part of the time, from 0 to 1, in which the shop waited for a CPU, in the worst
	// period of the run. The caller of [Collector.Verdict] sets it.
	CPUWait float64 `json:"cpuWait"`
}

// starvedFrom is the CPUWait from which the machine can cause timeouts.
const starvedFrom = 0.6

// IsTooSlow reports whether the run has failed in a way that the slow machine explains. Work on a
// drained process and work that is done twice are failures of the release on any machine.
func (v *Verdict) IsTooSlow() bool {
	unsafe := v.OnDrained + v.Messages.OnDrained + v.Messages.TwoOwners + v.Jobs.OnDrained + v.Jobs.Doubles + v.Jobs.OldTokens
	return !v.OK && v.CPUWait >= starvedFrom && unsafe == 0
}

// Expect describes a complete run of the release.
type Expect struct {
	Certificates int
	Aborts       int
	Steps        int    // number of samples
	Roots        int    // minimum number of requests in a sample
	Messages     bool   // producers with and without the SDK must have sent messages
	Jobs         bool   // the timed job must have run
	Faulty       string // the only version that must have had wrong totals
}

// Verdict returns the result of the run. writes contains all writes of registry records. finished
// is the error that has interrupted the release, or nil.
func (c *Collector) Verdict(expect Expect, writes []Write, took time.Duration, finished error) Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.v
	v.Wrong, v.Reasons = maps.Clone(v.Wrong), maps.Clone(v.Reasons)
	v.Samples = slices.Clone(v.Samples)
	v.Seconds = took.Seconds()
	v.Writes = JudgeWrites(writes, c.changes)
	v.Messages = c.messages.result()
	var wrong []string
	v.Jobs, wrong = c.jobs.verify(c.drained.spans(c.channels[c.jobs.Service]))
	v.Errors = slices.Concat(v.Errors, wrong[:min(len(wrong), maxErrors)])
	v.Failures = v.failures(expect, finished)
	v.OK = len(v.Failures) == 0
	return v
}

func (v *Verdict) failures(expect Expect, finished error) (out []string) {
	fail := func(bad bool, format string, args ...any) {
		if bad {
			out = append(out, fmt.Sprintf(format, args...))
		}
	}
	fail(finished != nil, "the release did not finish: %v", finished)
	fail(v.Failed > 0, "%d requests failed", v.Failed)
	fail(v.Crossings.Outside > 0, "%d requests crossed outside the abort window", v.Crossings.Outside)
	fail(v.OnDrained > 0, "%d calls reached a drained process", v.OnDrained)
	fail(len(v.Samples) != expect.Steps, "%d shares were measured, want %d", len(v.Samples), expect.Steps)
	fail(v.Certificates != expect.Certificates, "%d certificates, want %d", v.Certificates, expect.Certificates)
	fail(v.Aborts != expect.Aborts, "%d aborts, want %d", v.Aborts, expect.Aborts)
	fail(v.PlainCalls == 0, "the caller without the SDK made no call")
	fail(v.Calls == 0, "no process reported a call")
	fail(v.Writes.Records == 0, "no registry write was seen")
	fail(len(v.Writes.Extra) > 0, "registry records were written without a rule change: %v", v.Writes.Extra)
	fail(expect.Messages && (v.Messages.Sent == v.Messages.Plain || v.Messages.Plain == 0), "a producer has sent no message")
	fail(v.Messages.Lost > 0, "%d messages were not handled", v.Messages.Lost)
	fail(v.Messages.TwoOwners > 0, "%d messages were handled by two groups of one subscriber", v.Messages.TwoOwners)
	fail(v.Messages.OnDrained > 0, "%d messages were handled by a drained process", v.Messages.OnDrained)
	fail(expect.Jobs && v.Jobs.Starts == 0, "the timed job did not run")
	fail(v.Jobs.Doubles > 0, "%d items of the job were begun twice", v.Jobs.Doubles)
	fail(v.Jobs.Missed > 0, "%d items of the job were not begun", v.Jobs.Missed)
	fail(v.Jobs.OnDrained > 0, "%d items of the job were begun by a drained process", v.Jobs.OnDrained)
	fail(v.Jobs.OldTokens > 0, "%d items of the job had an old token", v.Jobs.OldTokens)
	fail(v.WrongLate > 0, "%d orders had a wrong total after the abort", v.WrongLate)
	fail(v.Wrong[expect.Faulty] == 0, "the fault of version %s did not show", expect.Faulty)
	for version, n := range v.Wrong {
		fail(version != expect.Faulty, "%d orders of version %s had a wrong total", n, version)
	}
	return append(out, verifySamples(v.Samples, expect.Roots)...)
}
