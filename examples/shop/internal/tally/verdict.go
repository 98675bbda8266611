package tally

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Crossings counts requests that both colours of a channel have served.
type Crossings struct {
	Unexpected  int `json:"outside"` // not allowed
	DuringAbort int `json:"abort"`   // within AbortWindow of an abort
	WithoutSDK  int `json:"plain"`   // from the caller without the SDK
}

// Verdict is the result of a run.
type Verdict struct {
	OK                    bool             `json:"ok"`
	Failures              []string         `json:"failures"`
	Requests              int              `json:"roots"`
	CallsWithoutSDK       int              `json:"plainCalls"`
	Calls                 int              `json:"calls"` // calls that all services have received
	FailedRequests        int              `json:"failed"`
	Crossings             Crossings        `json:"crossings"`
	CrossingsByReason     map[string]int64 `json:"reasons"` // crossings that the SDK has counted, by reason; it counts single calls
	CallsOnDrainedColor   int              `json:"callsOnDrained"`
	Certificates          int              `json:"certificates"`
	Aborts                int              `json:"aborts"`
	WrongTotals           map[string]int   `json:"wrongTotals"` // by version
	WrongTotalsAfterAbort int              `json:"wrongAfterAbort"`
	Samples               []*Sample        `json:"samples"`
	RegistryWrites        WriteReport      `json:"registryWrites"`
	Messages              MessageResults   `json:"messages"`
	Jobs                  JobResults       `json:"jobs"`
	Errors                []string         `json:"errors"` // text of the first errors
	Seconds               float64          `json:"seconds"`
	// CPUWaitRatio is the part of the time, from 0 to 1, in which the shop waited for a CPU, in the worst
	// period of the run. The caller of [Collector.Verdict] sets it.
	CPUWaitRatio float64 `json:"cpuWait"`
}

// slowMachineThreshold is the CPUWaitRatio from which the machine can cause timeouts.
const slowMachineThreshold = 0.6

// IsMachineTooSlow reports whether the run has failed in a way that the slow machine explains. Work on a
// drained process and work that is done twice are failures of the release on any machine.
func (v *Verdict) IsMachineTooSlow() bool {
	unsafe := v.CallsOnDrainedColor + v.Messages.HandledOnDrainedColor + v.Messages.HandledByTwoGroups + v.Jobs.RunsOnDrainedColor + v.Jobs.DuplicateRuns + v.Jobs.StaleTokens
	return !v.OK && v.CPUWaitRatio >= slowMachineThreshold && unsafe == 0
}

// Expectation describes a complete run of the release.
type Expectation struct {
	Certificates  int
	Aborts        int
	Samples       int    // number of samples
	MinSampleSize int    // minimum number of requests in a sample
	NeedsMessages bool   // producers with and without the SDK must have sent messages
	NeedsJobRuns  bool   // the timed job must have run
	FaultyVersion string // the only version that must have had wrong totals
}

// Verdict returns the result of the run. writes contains all writes of registry records. finished
// is the error that has interrupted the release, or nil.
func (c *Collector) Verdict(expect Expectation, writes []RegistryWrite, took time.Duration, finished error) Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.verdict
	v.WrongTotals, v.CrossingsByReason = maps.Clone(v.WrongTotals), maps.Clone(v.CrossingsByReason)
	v.Samples = slices.Clone(v.Samples)
	v.Seconds = took.Seconds()
	v.RegistryWrites = CheckRegistryWrites(writes, c.publishTimes)
	v.Messages = c.messages.result()
	var wrong []string
	v.Jobs, wrong = c.jobs.verify(c.drainedPeriods.periodsOfChannel(c.channels[c.jobs.Service]))
	v.Errors = slices.Concat(v.Errors, wrong[:min(len(wrong), maxErrors)])
	v.Failures = v.listFailures(expect, finished)
	v.OK = len(v.Failures) == 0
	return v
}

func (v *Verdict) listFailures(expect Expectation, finished error) (out []string) {
	fail := func(bad bool, format string, args ...any) {
		if bad {
			out = append(out, fmt.Sprintf(format, args...))
		}
	}
	fail(finished != nil, "the release did not finish: %v", finished)
	fail(v.FailedRequests > 0, "%d requests failed", v.FailedRequests)
	fail(v.Crossings.Unexpected > 0, "%d requests were served by both colours outside the abort window", v.Crossings.Unexpected)
	fail(v.CallsOnDrainedColor > 0, "%d calls reached a drained process", v.CallsOnDrainedColor)
	fail(len(v.Samples) != expect.Samples, "%d shares were measured, want %d", len(v.Samples), expect.Samples)
	fail(v.Certificates != expect.Certificates, "got %d drain certificates, want %d", v.Certificates, expect.Certificates)
	fail(v.Aborts != expect.Aborts, "got %d aborts, want %d", v.Aborts, expect.Aborts)
	fail(v.CallsWithoutSDK == 0, "the caller without the SDK made no call")
	fail(v.Calls == 0, "no process reported a call")
	fail(v.RegistryWrites.Records == 0, "no registry write was seen")
	fail(len(v.RegistryWrites.ExcessWrites) > 0, "registry records were written without a rule change: %v", v.RegistryWrites.ExcessWrites)
	fail(expect.NeedsMessages && (v.Messages.Sent == v.Messages.SentWithoutSDK || v.Messages.SentWithoutSDK == 0), "one of the two producers sent no messages")
	fail(v.Messages.Lost > 0, "%d messages were not handled", v.Messages.Lost)
	fail(v.Messages.HandledByTwoGroups > 0, "%d messages were handled by two groups of one subscriber", v.Messages.HandledByTwoGroups)
	fail(v.Messages.HandledOnDrainedColor > 0, "%d messages were handled by a drained process", v.Messages.HandledOnDrainedColor)
	fail(expect.NeedsJobRuns && v.Jobs.StartedRuns == 0, "the timed job did not run")
	fail(v.Jobs.DuplicateRuns > 0, "%d job shards were started twice", v.Jobs.DuplicateRuns)
	fail(v.Jobs.MissedRuns > 0, "%d job shards were not started", v.Jobs.MissedRuns)
	fail(v.Jobs.RunsOnDrainedColor > 0, "%d job shards were started by a drained process", v.Jobs.RunsOnDrainedColor)
	fail(v.Jobs.StaleTokens > 0, "%d job shards had a stale fencing token", v.Jobs.StaleTokens)
	fail(v.WrongTotalsAfterAbort > 0, "%d orders had a wrong total after the abort", v.WrongTotalsAfterAbort)
	fail(v.WrongTotals[expect.FaultyVersion] == 0, "the faulty version %s computed no wrong order total", expect.FaultyVersion)
	for version, n := range v.WrongTotals {
		fail(version != expect.FaultyVersion, "%d orders of version %s had a wrong total", n, version)
	}
	return append(out, verifySamples(v.Samples, expect.MinSampleSize)...)
}
