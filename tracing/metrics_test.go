package tracing_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMetrics(t *testing.T) {
	gray := activeChannel("gray", 50, "stock")
	gray.Requires = []string{"entry-rules"}
	gray.Entry = []sdk.EntryRule{{Name: "staff", Color: sdk.Blue, When: []condition.Condition{{Attribute: "user", In: []string{"ann"}}}}}
	tracer := newTracer(t, "order", sdk.Blue, activeChannel("order", 50, "order"), gray)
	m := &metertest.Meter{}
	if _, err := tracing.RegisterMetrics(m, tracer.Client(), tracer.Counters()); err != nil {
		t.Fatal(err)
	}
	_, trail := tracer.Receive(t.Context(), "#7~order:g:17", true)
	trail.Open(tracer.Client().Activity())
	defer trail.Close()
	tracer.Receive(t.Context(), "#7~order:z:17", true)
	tracer.Receive(appBaggage(t, t.Context(), "#7~order:g:17"), "#7~order:b:17", true)
	_, failed := tracer.Receive(t.Context(), "#8~gray:g:17~order:b:17", true) // one of the seeds that are timed
	failed.Open(tracer.Client().Activity())
	failed.Fail()
	failed.Close()
	tracer.Counters().Crossing("order", sdk.Corrected)
	seen, err := m.Collect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for what, want := range map[string]int64{
		"decisions{channel=order,color=blue,decision.source=arrived}": 1,
		"decisions{channel=order,color=blue,decision.source=self}":    1,
		"decisions{channel=order,color=blue,decision.source=carried}": 2,
		"crossings{channel=order,reason=corrected}":                   1,
		"misrouted{channel=order}":                                    1,
		"ignored{channel=gray,reason=attribute}":                      3,
		"carrier.errors{carrier=own,reason=color}":                    1,
		"carrier.conflicts{}":                                         1,
		"requests.active{channel=order,color=blue,service=order}":     1,
		"requests.active{channel=order,color=green,service=order}":    0,
		"requests.started{channel=order,color=blue,service=order}":    2,
		"requests.failed{channel=order,color=blue,service=order}":     1,
		"requests.failed{channel=order,color=green,service=order}":    0,
		"request.duration{channel=order,color=blue,service=order}":    1,
		"rule.revision{channel=order}":                                17,
		"rule.updates{reason=applied}":                                1,
		"rule.updates{reason=refused}":                                0,
	} {
		if got, ok := seen[what]; !ok || got != want {
			t.Errorf("%s = %d (observed: %v), want %d", what, got, ok, want)
		}
	}
	if t.Failed() {
		t.Logf("observed: %v", seen)
	}
	m.CheckDocumented(t, "../docs/metrics.md", "Requests and rules")
	if _, err := tracing.RegisterMetrics(&metertest.Meter{RefusedCounter: "bluegreen.crossings"}, tracer.Client(), tracer.Counters()); !errors.Is(err, metertest.ErrRefused) {
		t.Errorf("error = %v, want %v", err, metertest.ErrRefused)
	}
}

func TestOnlyChannelsThatConcernTheProcessHaveSeries(t *testing.T) {
	unrelated := activeChannel("unrelated", 50, "mail")
	unrelated.Reporting = &sdk.Reporting{Unrelated: []string{"order"}}
	tracer := newTracer(t, "order", sdk.Blue, idleChannel("own", "order"), idleChannel("idle", "books"), activeChannel("called", 50, "stock"), unrelated)
	m := &metertest.Meter{}
	if _, err := tracing.RegisterMetrics(m, tracer.Client(), tracer.Counters()); err != nil {
		t.Fatal(err)
	}
	_, trail := tracer.Receive(t.Context(), "#8~called:g:17~unrelated:b:17", true) // one of the seeds that are timed
	trail.Open(tracer.Client().Activity())
	trail.Close()
	tracer.Counters().Crossing("crossed", sdk.Corrected)
	seen, err := m.Collect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for channel, want := range map[string]int{"own": 28, "called": 29, "crossed": 1, "idle": 0, "unrelated": 0} {
		if got := strings.Count(fmt.Sprint(seen), "channel="+channel); got != want {
			t.Errorf("channel %s: got %d series, want %d", channel, got, want)
		}
	}
}

func TestCountersAreBounded(t *testing.T) {
	tracer := newTracer(t, "order", sdk.Blue)
	counters := tracer.Counters()
	const n = 3000
	for i := range n {
		counters.Decision(fmt.Sprint("channel", i), sdk.Blue, sdk.Carried)
	}
	s := counters.Snapshot()
	if len(s.Decisions) > 1100 {
		t.Errorf("%d series, want a bound", len(s.Decisions))
	}
	total, others := int64(0), int64(0)
	for _, d := range s.Decisions {
		total += d.Count
		if d.Channel == tracing.Others {
			others += d.Count
		}
	}
	if total != n || others == 0 {
		t.Errorf("total %d with %d others, want %d with some", total, others, n)
	}
}

func TestCountersConcurrentSafe(t *testing.T) {
	counters := newTracer(t, "order", sdk.Blue).Counters()
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for i := range 200 {
				counters.Decision(fmt.Sprint("channel", i%10), sdk.Blue, sdk.Late)
				counters.Crossing("order", sdk.Late)
				_ = counters.Snapshot()
			}
		})
	}
	wg.Wait()
	s := counters.Snapshot()
	if len(s.Decisions) != 10 || s.Decisions[0].Count != 160 || s.Crossings[0].Count != 1600 {
		t.Errorf("counted %v and %v, want 10 × 160 and 1600", s.Decisions, s.Crossings)
	}
}

func TestNilCounters(t *testing.T) {
	var c *tracing.Counters
	c.Decision("order", sdk.Blue, sdk.Late)
	c.Crossing("order", sdk.Late)
	if s := c.Snapshot(); len(s.Decisions) != 0 || len(s.Crossings) != 0 {
		t.Errorf("snapshot = %v, want nothing", s)
	}
}

// Each part of a program creates its own tracer. All tracers share their counts, and the counts
// are exported only once.
func TestTracersOfAClientCountTogether(t *testing.T) {
	first := newTracer(t, "order", sdk.Neutral, activeChannel("order", 50, "order"))
	second := tracing.New(first.Client())
	m := &metertest.Meter{}
	for _, tracer := range []*tracing.Tracer{first, second} {
		if _, err := tracing.RegisterMetrics(m, tracer.Client(), tracer.Counters()); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []int64{0, 2} {
		seen, err := m.Collect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := seen["crossings{channel=order,reason=corrected}"]; !ok || got != want {
			t.Errorf("%d crossings (exported: %v), want %d", got, ok, want)
		}
		first.Counters().Crossing("order", sdk.Corrected)
		second.Counters().Crossing("order", sdk.Corrected)
	}
}

// Counters must stay comparable, because released programs may compare them.
var _ = tracing.Counters{} == tracing.Counters{}
