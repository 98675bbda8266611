package baseline

import (
	"encoding/json"
	"math"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	jobTime   = time.Unix(1_800_000_000, 0)
	blueIsOut = &sdk.Channel{State: sdk.Active, Services: []string{"order"}, Stage: sdk.Both(sdk.Full).With(sdk.Blue, sdk.Out)}
)

func jobReport(color sdk.Color, version, section string, value any) sdk.Report {
	text, _ := json.Marshal(value)
	id := sdk.Identity{Service: "order", Color: color, Version: version}
	return sdk.Report{Identity: id, Caps: []string{sdk.KindJob}, Sections: map[string][]json.RawMessage{section: {text}}}
}

func TestOverdueRunsAreHarmUnlessTheyAreUsual(t *testing.T) {
	type job = inventory.JobProgress
	read := func(jobs ...job) Counts {
		var reports []sdk.Report
		for _, j := range jobs {
			j.Job = "bill"
			reports = append(reports, jobReport(sdk.Green, "v1", inventory.JobProgressSection, j))
		}
		return Read(blueIsOut, reports, jobTime)
	}
	now := jobTime.Unix()
	quick, hanging, denied := job{LongestRun: 2}, job{DueAt: now - 40, RunningSince: now - 50}, job{DueAt: now - 40}
	for name, c := range map[string]struct {
		before, after Counts
		want          string
	}{
		"runs on time":            {read(quick), read(quick), "none"},
		"a run hangs":             {read(quick), read(quick, hanging), "lasting"},
		"long runs are usual":     {read(job{LongestRun: 20}), read(hanging), "none"},
		"it hung before":          {read(hanging), read(hanging), "none"},
		"an earlier SDK":          {read(), read(hanging), "none"},
		"all are denied":          {read(quick), read(denied, denied), "lasting"},
		"one is denied":           {read(quick), read(denied, quick), "none"},
		"denied, and none is due": {read(quick), read(job{DueAt: now + 600}), "none"},
	} {
		usual := c.before.Sample(time.Time{}, sdk.Green)
		if h := c.after.Compare(sdk.Green, usual, nil); gradeOf(h) != c.want {
			t.Errorf("%s: got %v, want harm that is %s", name, h, c.want)
		}
		if h := c.after.Compare(sdk.Blue, usual, nil); h != nil {
			t.Errorf("%s: got %v on the other colour", name, h)
		}
		if h := c.after.Compare(sdk.Green, usual.Worst(c.after.Sample(time.Time{}, sdk.Green)), nil); h != nil {
			t.Errorf("%s: got %v after it was excused", name, h)
		}
	}
}

// Blue has refused runs 100 s and 40 s ago.
func TestRefusedRunsAreLostOnlyWithProof(t *testing.T) {
	green := func(version string, reportAge, knownAge int64, runs ...[2]int64) sdk.Report {
		h := inventory.GateHistory{Job: "bill", At: jobTime.UnixMilli() - reportAge, KnownAge: knownAge, RunAges: runs}
		return jobReport(sdk.Green, version, inventory.GateSection, h)
	}
	const hour = 3600e3
	for name, c := range map[string]struct {
		open []sdk.Report
		want string
	}{
		"green has run at both times": {[]sdk.Report{green("v1", 0, hour, [2]int64{101e3, 101e3}, [2]int64{39e3, 38e3})}, "fine"},
		"one long run":                {[]sdk.Report{green("v1", 0, hour, [2]int64{900e3, 0})}, "fine"},
		"a ticker with another phase": {[]sdk.Report{green("v1", 0, hour, [2]int64{70e3, 70e3}, [2]int64{10e3, 10e3})}, "named"},
		"blue has taken the lock":     {[]sdk.Report{green("v1", 0, hour, [2]int64{160e3, 159e3})}, "lost"},
		"the schedule may differ":     {[]sdk.Report{green("v2", 0, hour)}, "named"},
		"an old report":               {[]sdk.Report{green("v1", 95e3, hour)}, "fine"},
		"a new process":               {[]sdk.Report{green("v1", 0, 30e3)}, "fine"},
		"an earlier SDK":              {[]sdk.Report{green("v1", 0, hour), jobReport(sdk.Green, "v1", "other", nil)}, "fine"},
		"only blue has the job":       {nil, "fine"},
	} {
		blue := inventory.GateHistory{Job: "bill", At: jobTime.UnixMilli(), Refused: 2, RefusalAges: []int64{100e3, 40e3}}
		got := "fine"
		for _, j := range Read(blueIsOut, append(c.open, jobReport(sdk.Blue, "v1", inventory.GateSection, blue)), jobTime).SkippedJobs() {
			got = map[SkippedJob]string{{"order bill", sdk.Blue, 2, false}: "named", {"order bill", sdk.Blue, 2, true}: "lost"}[j]
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestMessagesThatStayAreNotCarried(t *testing.T) {
	for bluePercent, want := range map[int]float64{10: 0.9, 50: 0.5} {
		s := newShop(1)
		s.SetBlueShare(bluePercent)
		since := s.Now
		for range 45 {
			s.SimulateSecond(100, func(c sdk.Color, seed uint32) {
				s.RandomProcess("payment", c).Count(outcome.Message, "pay (base) orders", c, seed, false, 0)
			})
		}
		if got := s.counts().CarriedPart(sdk.Green, 0.9, since); math.Abs(got-want) > 0.08 {
			t.Errorf("blue has %d %% of the messages: got %.2f, want %.2f", bluePercent, got, want)
		}
	}
}
