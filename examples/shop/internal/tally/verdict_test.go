package tally

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const testPrice = 42

var testExpectation = Expectation{Certificates: 1, Aborts: 1, Samples: 1, MinSampleSize: 2000, FaultyVersion: "2"}

// releaseFixture is a correct run. Each test adds one fault.
type releaseFixture struct {
	*Collector
	writes     []RegistryWrite
	releaseErr error
}

// newSuccessfulRelease returns a release with one step, 1:1, one abort and one certificate.
func newSuccessfulRelease() *releaseFixture {
	r := &releaseFixture{Collector: NewCollector(testChannels, testPrice)}
	r.SetStickyCheck("shop", true)
	r.RecordPublish(time.Now())
	r.writes = []RegistryWrite{{At: time.Now(), Record: "order"}}
	r.EndRequest(r.BeginRequest(true), node("order", sdk.Blue), nil)
	wrong := node("order", sdk.Blue)
	wrong.Version, wrong.Total = "2", 1
	r.EndRequest(r.BeginRequest(false), wrong, nil)
	r.StartSample("step", "shop", sdk.PerColor[int]{Blue: 1, Green: 1})
	r.sendRequests(testExpectation.MinSampleSize)
	r.EndSample("shop")
	r.RecordCalls("order", sdk.Blue, []time.Time{time.Now()})
	r.RecordAbortStart(time.Now().Add(-time.Minute))
	r.RecordAbortPublish(time.Now().Add(-time.Minute))
	r.RecordAbortPublish(time.Now().Add(time.Hour)) // has no effect
	r.RecordCertificate("shop", sdk.Blue, time.Now())
	return r
}

// sendRequests sends n requests, alternately to blue and green.
func (r *releaseFixture) sendRequests(n int) {
	for i := range n {
		color := sdk.Colors[i%2]
		r.EndRequest(r.BeginRequest(false), node("order", color, node("payment", color)), nil)
	}
}

func (r *releaseFixture) computeVerdict() Verdict {
	return r.Verdict(testExpectation, r.writes, time.Second, r.releaseErr)
}

func TestVerdictReportsEachFailure(t *testing.T) {
	crossing := node("order", sdk.Blue, node("payment", sdk.Green))
	for _, c := range []struct {
		name  string
		spoil func(*releaseFixture)
		want  string // part of the failure, or "" for none
	}{
		{"good", func(*releaseFixture) {}, ""},
		{"failed request", func(r *releaseFixture) { r.EndRequest(r.BeginRequest(false), nil, errors.New("refused")) }, "1 requests failed"},
		{"failed call without the SDK", func(r *releaseFixture) { r.EndRequest(r.BeginRequest(true), nil, errors.New("refused")) }, "1 requests failed"},
		{"crossing", func(r *releaseFixture) { r.EndRequest(r.BeginRequest(false), crossing, nil) }, "1 requests were served by both colours"},
		{"crossing in the abort window", func(r *releaseFixture) {
			r.abortWindows[0].End = time.Now().Add(time.Hour)
			r.EndRequest(r.BeginRequest(false), crossing, nil)
		}, ""},
		{"crossing without the SDK", func(r *releaseFixture) { r.EndRequest(r.BeginRequest(true), crossing, nil) }, ""},
		{"crossing before the channel is active", func(r *releaseFixture) {
			r.SetStickyCheck("shop", false)
			r.EndRequest(r.BeginRequest(false), crossing, nil)
		}, ""},
		{"call on a drained process", func(r *releaseFixture) { r.RecordCalls("payment", sdk.Blue, []time.Time{time.Now()}) }, "1 calls reached a drained"},
		{"call on the other colour", func(r *releaseFixture) { r.RecordCalls("payment", sdk.Green, []time.Time{time.Now()}) }, ""},
		{"call after the colour was opened again", func(r *releaseFixture) {
			r.RecordReopening("shop", sdk.Blue, time.Now())
			r.RecordCalls("payment", sdk.Blue, []time.Time{time.Now().Add(time.Second)})
		}, ""},
		{"call before the certificate, reported later", func(r *releaseFixture) { r.RecordCalls("order", sdk.Blue, []time.Time{time.Now().Add(-time.Hour)}) }, ""},
		{"share missed", func(r *releaseFixture) {
			r.StartSample("odd", "shop", sdk.PerColor[int]{Blue: 1, Green: 3})
			r.sendRequests(testExpectation.MinSampleSize)
		}, "blue got 50.00 %"},
		{"a root on a colour with share 0", func(r *releaseFixture) {
			r.StartSample("odd", "shop", sdk.PerColor[int]{Green: 1})
			r.sendRequests(testExpectation.MinSampleSize)
		}, "want 0.00 %"},
		{"small sample", func(r *releaseFixture) {
			r.StartSample("odd", "shop", sdk.PerColor[int]{Blue: 1, Green: 1})
			r.sendRequests(testExpectation.MinSampleSize - 1)
		}, "requests, want at least 2000"},
		{"empty sample", func(r *releaseFixture) { r.StartSample("odd", "finance", sdk.PerColor[int]{Green: 1}) }, "0 requests, want at least 2000"},
		{"a share not measured", func(r *releaseFixture) { r.verdict.Samples = nil }, "0 shares were measured, want 1"},
		{"no certificate", func(r *releaseFixture) { r.verdict.Certificates = 0 }, "0 drain certificates, want 1"},
		{"no abort", func(r *releaseFixture) { r.verdict.Aborts = 0 }, "0 aborts, want 1"},
		{"the fault did not show", func(r *releaseFixture) { r.verdict.WrongTotals = nil }, "the faulty version 2 computed no wrong order total"},
		{"a wrong total after the abort", func(r *releaseFixture) {
			wrong := node("order", sdk.Blue)
			wrong.Version, wrong.Total = "2", 1
			r.EndRequest(r.BeginRequest(false), wrong, nil)
		}, "after the abort"},
		{"a wrong total after the abort, without the SDK", func(r *releaseFixture) {
			wrong := node("order", sdk.Blue)
			wrong.Version, wrong.Total = "2", 1
			r.EndRequest(r.BeginRequest(true), wrong, nil)
		}, ""},
		{"a crossing while the abort is being published", func(r *releaseFixture) {
			r.RecordAbortStart(time.Now())
			r.verdict.Aborts--
			r.EndRequest(r.BeginRequest(false), crossing, nil)
		}, ""},
		{"a wrong total of another version", func(r *releaseFixture) { r.verdict.WrongTotals["3"] = 1 }, "1 orders of version 3"},
		{"a write too many", func(r *releaseFixture) {
			for range 3 {
				r.writes = append(r.writes, RegistryWrite{At: time.Now(), Record: "order"})
			}
		}, "written without a rule change"},
		{"no write seen", func(r *releaseFixture) { r.writes = nil }, "no registry write"},
		{"no process reported a call", func(r *releaseFixture) { r.verdict.Calls = 0 }, "no process reported a call"},
		{"no call without the SDK", func(r *releaseFixture) { r.verdict.CallsWithoutSDK = 0 }, "made no call"},
		{"not finished", func(r *releaseFixture) { r.releaseErr = errors.New("stuck") }, "did not finish: stuck"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newSuccessfulRelease()
			c.spoil(r)
			v := r.computeVerdict()
			all := strings.Join(v.Failures, "\n")
			if (c.want == "") != (all == "") || !strings.Contains(all, c.want) || v.OK != (len(v.Failures) == 0) {
				t.Errorf("ok %v, failures:\n%s\nwant %q", v.OK, all, c.want)
			}
		})
	}
}

// TestRequestCountsInSampleInWhichItStarted checks that a request counts for the step in which it started, and that a step
// ends with the last of its requests.
func TestRequestCountsInSampleInWhichItStarted(t *testing.T) {
	c := NewCollector(testChannels, testPrice)
	c.SetStickyCheck("shop", true)
	c.StartSample("first", "shop", sdk.PerColor[int]{Blue: 1})
	slow := c.BeginRequest(false)
	c.EndSample("shop")
	if c.AreEndedSamplesComplete() {
		t.Error("idle with a request of the closed step under way")
	}
	c.StartSample("second", "shop", sdk.PerColor[int]{Green: 1})
	c.EndRequest(slow, node("order", sdk.Blue), nil)
	if !c.AreEndedSamplesComplete() {
		t.Error("not idle after the last request of the closed step")
	}
	c.EndRequest(c.BeginRequest(false), node("order", sdk.Green), nil)
	first, second := c.verdict.Samples[0], c.verdict.Samples[1]
	if first.Requests != 1 || first.BlueRequests != 1 || second.Requests != 1 || second.BlueRequests != 0 {
		t.Errorf("first %+v, second %+v, want one root each, of their own colour", first, second)
	}
	if got := c.Stats(); got.Requests != 2 || got.Samples["shop"].Step != "second" || got.RecentBlueFraction["shop"] != 0.5 {
		t.Errorf("live: %+v", got)
	}
}
