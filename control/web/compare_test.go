package web

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// loaded returns the report of a process of the service order.
func loaded(c sdk.Color, rate float64, change func(*sdk.Report, *sdk.Load)) sdk.Report {
	r := sdk.Report{
		Identity: sdk.Identity{Service: "order", Color: c, Boot: fmt.Sprint(c, rate)}, Caps: []string{failuresPart, gate.LogsPart},
		Channels: []sdk.ChannelReport{{Channel: "checkout", Load: sdk.Load{Started: sdk.PerColor[float64]{}.With(c, rate)}}},
	}
	if change != nil {
		change(&r, &r.Channels[0].Load)
	}
	return r
}

var checkout = &sdk.Channel{
	Name: "checkout", State: sdk.Active, Services: []string{"payment", "order"}, Share: sdk.Both(1),
	Release: sdk.Release{ID: "r1", Stable: sdk.Green},
}

func TestLoadsOfTheColours(t *testing.T) {
	got, _ := loads(checkout, []sdk.Report{
		loaded(sdk.Blue, 10, func(_ *sdk.Report, l *sdk.Load) {
			l.P50, l.P99, l.Failed, l.Errors = 10*time.Millisecond, 40*time.Millisecond, sdk.PerColor[int64]{Blue: 6}, sdk.PerColor[int64]{Blue: 12}
		}),
		loaded(sdk.Blue, 30, func(r *sdk.Report, l *sdk.Load) { // it counts neither failures nor logs
			l.P99, r.Caps = 80*time.Millisecond, nil
		}),
		loaded(sdk.Green, 5, func(r *sdk.Report, _ *sdk.Load) { r.Leaving = true }),
		loaded(sdk.Green, 5, func(r *sdk.Report, _ *sdk.Load) { r.Identity.Service = "gateway" }),
		loaded(sdk.Neutral, 5, nil),
	}, measuredLoads{})
	if len(got) != 3 || fmt.Sprint(got[0]) != fmt.Sprint(got[2]) {
		t.Fatalf("%+v, want those of the channel, of payment and of order", got)
	}
	want := figures{rate: 40, failed: 0.01, logged: 0.02, p50: 0.01, p99: 0.07}
	for _, m := range measures() {
		if is := m.of(got[2].Blue); math.Abs(is-m.of(want)) > 1e-9 {
			t.Errorf("%s is %g, want %g", m.name, is, m.of(want))
		}
		for _, none := range []figures{got[2].Green, got[1].Blue} {
			if is := m.of(none); !math.IsNaN(is) {
				t.Errorf("%s is %g without a process", m.name, is)
			}
		}
	}
}

func TestComparison(t *testing.T) {
	good := figures{rate: 10, failed: 0.001, logged: math.NaN(), p50: 0.01, p99: 0.05}
	change := func(f func(*figures)) figures {
		is := good
		f(&is)
		return is
	}
	for _, c := range []struct {
		name     string
		new, old figures
		class    string
		measures []string
	}{
		{"the same", good, good, "same", nil},
		{"a little slower", change(func(f *figures) { f.p99 = 0.07 }), good, "same", nil},
		{"much slower", change(func(f *figures) { f.p99 = 0.2 }), good, "worse", []string{"p99"}},
		{"much faster", good, change(func(f *figures) { f.p50, f.p99 = 0.1, 0.2 }), "better", []string{"p50", "p99"}},
		{"many times slower, but fast", change(func(f *figures) { f.p50 = 0.009 }), change(func(f *figures) { f.p50 = 0.001 }), "same", nil},
		{"failing", change(func(f *figures) { f.failed = 0.05 }), good, "worse", []string{"failed"}},
		{"failing in few requests", change(func(f *figures) { f.rate, f.failed = 1, 1 }), good, "few", nil},
		{"not serving", change(func(f *figures) { f.rate = math.NaN() }), good, "few", nil},
		{"logging, which the old code does not report", change(func(f *figures) { f.logged = 1 }), good, "same", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := compareLoads(sdk.PerColor[figures]{Blue: c.new, Green: c.old}, sdk.Blue)
			if got := append(slices.Clone(j.worse), j.better...); j.class() != c.class || !slices.Equal(got, c.measures) {
				t.Errorf("%s in %v, want %s in %v", j.class(), got, c.class, c.measures)
			}
		})
	}
}

// The history is bounded and covers the whole release evenly, however long the release takes.
func TestHistoryCoversTheRelease(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var h history
		begin, taken := time.Unix(0, 0), time.Time{}
		now, end := begin, begin.Add(time.Duration(rapid.IntRange(60, 200_000).Draw(t, "seconds"))*time.Second)
		for ; now.Before(end); now = now.Add(time.Duration(rapid.IntRange(1, 15).Draw(t, "pause")) * time.Second) {
			h.take(now, checkout, nil, nil, measuredLoads{})
			taken = now
			if now.Sub(begin) > 10_000*time.Second {
				now = now.Add(h.every) // drawing random values is slow
			}
		}
		if len(h.moments) > maxMoments {
			t.Fatalf("%d moments", len(h.moments))
		}
		if age := taken.Sub(h.moments[len(h.moments)-1].at); age >= momentEvery {
			t.Fatalf("the last moment is %v old", age)
		}
		last := begin
		for _, m := range h.moments {
			if gap := m.at.Sub(last); gap > 3*h.every+30*time.Second {
				t.Fatalf("nothing for %v, while a moment is taken every %v", gap, h.every)
			}
			last = m.at
		}
		next := *checkout
		next.Release.ID = "r2"
		if h.take(now, &next, nil, nil, measuredLoads{}); len(h.moments) != 1 {
			t.Fatalf("%d moments of another release", len(h.moments)-1)
		}
	})
}

func TestCurvePassesOverShortGaps(t *testing.T) {
	begin := time.Unix(1000, 0)
	a := newAxis(&channel{moments: []moment{{at: begin}, {at: begin.Add(10 * time.Minute)}}})
	values := map[int]float64{0: 0, 1: 0.5, 3: 1, 10: 2}
	got := a.curveOf(11, 1, func(minute int) (time.Time, float64) {
		v, ok := values[minute]
		return begin.Add(time.Duration(minute) * time.Minute), known(v, ok)
	})
	want := fmt.Sprintf("M%d %dh0L139 110M248 %dh0M%d %dh0", chartLeft, chartBottom, chartTop, chartRight, chartTop)
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The page of a release shows both colours, the steps, and the services in which the new code is
// worse. The page of a service has its own charts.
func TestComparisonOnThePage(t *testing.T) {
	e := newTestPanel(t)
	e.awaitPoll() // a moment before all reports are stored would delay the next one by momentEvery
	e.begin(func(s *run.State) { s.At = 1 })
	if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	reports, err := e.memory.Agents(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range reports {
		r.Seq++
		r.Caps, r.Channels = append(slices.Clone(r.Caps), failuresPart), slices.Clone(r.Channels) // the poller reads the stored ones
		r.Channels[0].Load = sdk.Load{Revision: r.Channels[0].Revision, Started: sdk.PerColor[float64]{}.With(r.Identity.Color, 20), P99: 50 * time.Millisecond}
		if r.Identity.Color == sdk.Blue && r.Identity.Service == "payment" {
			r.Channels[0].Load.Failed.Blue = 240
		}
		e.memory.PutAgent(r)
	}
	e.panel.poller.get(t.Context(), func(s *snapshot) bool {
		moments := s.channels[0].moments
		if len(moments) == 0 {
			return false
		}
		load := moments[len(moments)-1].loads[0]
		return load.Blue.rate == 40 && load.Green.rate == 40 // all four reports
	})
	page := e.browser().get("/channels/checkout")
	for _, want := range []string{
		"Compared with green, blue is worse: failed requests 10% against 0%.",
		`data-testid="chart-share"`, `data-testid="chart-p99"`, `class="green" d="M`, "Not reported, or too few requests: latency p50, logged errors per request.",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q\n%s", want, page)
		}
	}
	if a, b := strings.Index(page, `services/payment">payment`), strings.Index(page, `services/order">order`); a < 0 || a > b {
		t.Errorf("payment stands at %d, order at %d: want the worse one first", a, b)
	}
	if page := e.browser().get("/channels/checkout/services/order"); !strings.Contains(page, "blue does as well") || strings.Contains(page, "compare-services") {
		t.Errorf("order's page does not compare order\n%s", page)
	}
}
