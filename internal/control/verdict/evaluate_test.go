package verdict

import (
	"math"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestValueOutsideLimitsGetsPartialScore(t *testing.T) {
	for _, tt := range []struct {
		q     plan.Query
		value float64
		want  float64
	}{
		{plan.Query{Max: new(1.0), Worst: new(3.0)}, 1, 1}, {plan.Query{Max: new(1.0), Worst: new(3.0)}, 2, 0.5},
		{plan.Query{Max: new(1.0), Worst: new(3.0)}, 4, 0}, {plan.Query{Max: new(1.0), Worst: new(3.0)}, math.Inf(1), 0},
		{plan.Query{Max: new(1.0)}, 1.01, 0}, {plan.Query{Min: new(10.0), Worst: new(0.0)}, 5, 0.5}, {plan.Query{Min: new(10.0), Worst: new(0.0)}, -5, 0},
	} {
		if got := Number(&tt.q, []float64{tt.value}); got.Score != tt.want || (got.Verdict == Passes) != (tt.want == 1) {
			t.Errorf("%g: %+v, want a score of %g", tt.value, got, tt.want)
		}
	}
}

func TestScoreCombinesItsMembers(t *testing.T) {
	s := &plan.Score{Floor: 0.7, Of: []plan.Member{{Name: "a", Weight: 3}, {Name: "b", Floor: 0.2}}}
	ok, half, low, bad := Answer{Verdict: Passes, Score: 1}, Answer{Verdict: Fails, Score: 0.5}, Answer{Verdict: Fails, Score: 0.1}, Answer{Verdict: Fails, Score: 0}
	none, down := Answer{Verdict: NoData}, Answer{Verdict: NoAnswer}
	for _, tt := range []struct {
		a, b Answer
		want Verdict
	}{
		{ok, ok, Passes}, {ok, half, Passes}, {half, ok, Fails}, {ok, low, Fails}, {ok, bad, Fails},
		{none, ok, NoData}, {ok, none, NoData}, {down, none, NoAnswer}, {none, down, NoAnswer},
		{bad, none, Fails},  // for any answer of b
		{none, bad, Fails},  // below its own floor
		{half, down, Fails}, // 0.625 at best
	} {
		if got := Total(s, []Answer{tt.a, tt.b}); got.Verdict != tt.want {
			t.Errorf("%+v, %+v: %+v, want %v", tt.a, tt.b, got, tt.want)
		}
	}
}

// A better score of one member never makes the total worse.
func TestTotalScoreIsMonotonic(t *testing.T) {
	rank := map[Verdict]int{Fails: 0, Passes: 1}
	property.Check(t, func(t *rapid.T) {
		s := &plan.Score{Floor: rapid.Float64Range(0.01, 1).Draw(t, "floor")}
		var answers []Answer
		for range rapid.IntRange(1, 5).Draw(t, "members") {
			s.Of = append(s.Of, plan.Member{Weight: rapid.Float64Range(0, 5).Draw(t, "weight"), Floor: rapid.Float64Range(0, 1).Draw(t, "own")})
			answers = append(answers, Answer{Verdict: Fails, Score: rapid.Float64Range(0, 1).Draw(t, "score")})
		}
		before := Total(s, answers)
		i := rapid.IntRange(0, len(answers)-1).Draw(t, "which")
		answers[i].Score = rapid.Float64Range(answers[i].Score, 1).Draw(t, "better")
		if after := Total(s, answers); rank[after.Verdict] < rank[before.Verdict] {
			t.Fatalf("%+v, then %+v", before, after)
		}
	})
}

func newReport(service string, c sdk.Color, l sdk.Load) sdk.Report {
	return sdk.Report{
		Identity: sdk.Identity{Service: service, Color: c, Host: "h", PID: 1, Boot: "b"}, Caps: []string{LogsPart},
		Channels: []sdk.ChannelReport{{Channel: "c", Load: l, Starts: sdk.Both[int64](9)}},
	}
}

func newLoad(started, peak float64) sdk.Load {
	return sdk.Load{Revision: 1, Started: sdk.PerColor[float64]{Blue: started}, Peak: peak, InFlight: started / 10, PeakInFlight: peak / 10}
}

func TestHeadroomLimitsLoadPerProcess(t *testing.T) {
	pair := []sdk.Report{newReport("order", sdk.Blue, newLoad(100, 110)), newReport("order", sdk.Green, newLoad(100, 100))}
	lost := []sdk.Report{newReport("order", sdk.Blue, newLoad(100, 110)), newReport("order", sdk.Blue, newLoad(100, 110)), newReport("order", sdk.Blue, newLoad(100, 110)), newReport("order", sdk.Green, newLoad(100, 100))}
	leaving := newReport("order", sdk.Green, newLoad(0, 100))
	leaving.Leaving = true
	old := newReport("order", sdk.Green, sdk.Load{})
	fresh := newReport("order", sdk.Green, sdk.Load{})
	fresh.Channels[0].Starts = sdk.Both[int64](0)
	calm := newReport("order", sdk.Blue, sdk.Load{Revision: 1, Started: sdk.Both(1.0), Peak: 2})
	flights := pair
	timed := func(c sdk.Color, p99 time.Duration) sdk.Report {
		l := newLoad(100, 110)
		l.P99 = p99
		return newReport("order", c, l)
	}
	slow := []sdk.Report{timed(sdk.Blue, 1600*time.Millisecond), timed(sdk.Green, 4*time.Second)}
	for _, tt := range []struct {
		name    string
		h       plan.Headroom
		reports []sdk.Report
		want    Verdict
		text    string
	}{
		{"twice what it has", plan.Headroom{}, pair, Passes, "200.0 requests/s; the limit is 220.0/s"},
		{"a lower limit", plan.Headroom{Limit: 1.5}, pair, Fails, "200.0 requests/s; the limit is 165.0/s"},
		{"one of three is left", plan.Headroom{}, lost, Fails, "each of the 1 green processes would get 400.0 requests/s; the limit is 220.0/s"},
		{"nobody is left", plan.Headroom{}, []sdk.Report{pair[0], leaving}, Fails, "has no green process"},
		{"stated", plan.Headroom{Capacity: map[string]float64{"order": 400}, InFlight: map[string]float64{"order/green": 40}}, lost, Passes, ""},
		{"stated for the colour", plan.Headroom{Capacity: map[string]float64{"order": 400, "order/green": 150}}, pair, Fails, "the limit is 150.0/s"},
		{"in flight", plan.Headroom{InFlight: map[string]float64{"order": 10}}, flights, Fails, "20.0 requests in flight; the limit is 10.0"},
		{"one is slow", plan.Headroom{}, slow, Fails, "order/green h:1: p99 latency is 4s; the limit is 3.2s"},
		{"the one that gives is slow", plan.Headroom{}, []sdk.Report{timed(sdk.Green, 1600*time.Millisecond), timed(sdk.Blue, 4*time.Second)}, Passes, ""},
		{"all are slow", plan.Headroom{}, []sdk.Report{slow[1], slow[1], timed(sdk.Blue, 4*time.Second)}, Passes, ""},
		{"slower, but not slow", plan.Headroom{}, []sdk.Report{timed(sdk.Blue, time.Millisecond), timed(sdk.Green, 2900*time.Millisecond)}, Passes, ""},
		{"time stated", plan.Headroom{P99: map[string]time.Duration{"order": 5 * time.Second}}, slow, Passes, ""},
		{"time stated for the colour", plan.Headroom{P99: map[string]time.Duration{"order": time.Second, "order/green": 200 * time.Millisecond}}, slow, Fails, "4s; the limit is 200ms"},
		{"an older agent", plan.Headroom{}, []sdk.Report{pair[0], old}, NoData, "order/green h:1"},
		{"nothing carried", plan.Headroom{}, []sdk.Report{fresh}, Passes, ""},
		{"too little to count", plan.Headroom{}, []sdk.Report{calm, calm, fresh}, Passes, ""},
	} {
		got := headroom(&tt.h, Takeover{"c", []string{"order"}, sdk.Green, 1}, tt.reports)
		if got.Verdict != tt.want || !strings.Contains(got.Text.String(), tt.text) {
			t.Errorf("%s: %v, %q; want %v, %q", tt.name, got.Verdict, got.Text, tt.want, tt.text)
		}
	}
}

// If both colours have the same number of processes, one colour can take all traffic, because the
// highest load of a process is never below the mean.
func TestHeadroomPassesWithEqualProcessCounts(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var reports []sdk.Report
		for range rapid.IntRange(1, 6).Draw(t, "pairs") {
			for _, c := range sdk.Colors {
				now := rapid.Float64Range(0, 1000).Draw(t, "now")
				reports = append(reports, newReport("order", c, newLoad(now, now+rapid.Float64Range(0, 500).Draw(t, "above"))))
			}
		}
		to := Takeover{"c", []string{"order"}, sdk.Green, rapid.Float64Range(0.5, 1).Draw(t, "share")}
		if got := headroom(&plan.Headroom{}, to, reports); got.Verdict != Passes {
			t.Fatalf("%+v", got)
		}
		// More traffic on the same processes never improves the result.
		if less := headroom(&plan.Headroom{Limit: 1.2}, Takeover{"c", to.Services, to.Color, to.Share / 2}, reports); less.Verdict == Fails {
			if got := headroom(&plan.Headroom{Limit: 1.2}, to, reports); got.Verdict != Fails {
				t.Fatalf("%+v, and more: %+v", less, got)
			}
		}
	})
}

func TestErrorLogsAreComparedWithLimits(t *testing.T) {
	l := sdk.Load{Revision: 1, Started: sdk.Both(10.0), Errors: sdk.PerColor[int64]{Blue: 6}, Warnings: sdk.PerColor[int64]{Blue: 30}}
	two := []sdk.Report{newReport("order", sdk.Blue, l), newReport("order", sdk.Green, l)}
	silent := newReport("order", sdk.Blue, sdk.Load{Errors: sdk.Both[int64](1)})
	deaf := newReport("order", sdk.Blue, l)
	deaf.Caps = nil
	for _, tt := range []struct {
		name    string
		e       plan.ErrorLogs
		color   sdk.Color
		reports []sdk.Report
		want    Verdict
	}{
		{"as many as may be", plan.ErrorLogs{Max: new(12.0)}, sdk.Blue, two, Passes},
		{"more", plan.ErrorLogs{Max: new(11.0)}, sdk.Blue, two, Fails},
		{"of the other colour", plan.ErrorLogs{Max: new(0.0)}, sdk.Green, two, Passes},
		{"with warnings", plan.ErrorLogs{Max: new(71.0), Warnings: true}, sdk.Blue, two, Fails},
		{"per request", plan.ErrorLogs{PerRequest: new(0.01)}, sdk.Blue, two, Passes},
		{"more per request", plan.ErrorLogs{PerRequest: new(0.0099)}, sdk.Blue, two, Fails},
		{"no requests", plan.ErrorLogs{PerRequest: new(0.01)}, sdk.Blue, []sdk.Report{silent}, NoData},
		{"nobody counts", plan.ErrorLogs{Max: new(1.0)}, sdk.Blue, []sdk.Report{deaf}, NoData},
	} {
		if got := logs(&tt.e, "c", tt.color, tt.reports); got.Verdict != tt.want {
			t.Errorf("%s: %+v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestUptime(t *testing.T) {
	now := time.Unix(1000, 0)
	up := func(service string, c sdk.Color, since time.Duration) sdk.Report {
		return sdk.Report{Identity: sdk.Identity{Service: service, Color: c, Start: now.Add(-since)}}
	}
	all := []sdk.Report{up("order", sdk.Blue, time.Minute), up("stock", sdk.Blue, time.Hour), up("order", sdk.Green, 0)}
	for least, want := range map[time.Duration]Verdict{time.Minute: Passes, 61 * time.Second: NoData} {
		if got := uptime(least, now, []string{"order", "stock"}, sdk.Blue, all); got.Verdict != want {
			t.Errorf("%s: %+v, want %v", least, got, want)
		}
	}
	if got := uptime(0, now, []string{"order", "stock"}, sdk.Green, all); got.Verdict != NoData || !strings.Contains(got.Text.String(), "stock") {
		t.Errorf("%+v, want that stock is missing", got)
	}
}
