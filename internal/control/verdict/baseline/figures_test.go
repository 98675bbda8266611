package baseline

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// These tests use exact counts, so that each threshold is tried from both sides.

var (
	orders      = Subject{"order", requests}
	payments    = Subject{"order", messages}
	presentSlot = outcome.SlotOf(jobTime)
)

// work is the failed and the ended work of one slot.
type work [2]int64

// exactCounts returns the work of a subject. The last element of each colour is the newest complete slot.
func exactCounts(subject Subject, blue, green []work) Counts {
	c := Read(blueIsOut, nil, jobTime)
	s := c.seriesOf(subject)
	for color, slots := range map[sdk.Color][]work{sdk.Blue: blue, sdk.Green: green} {
		for i, w := range slots {
			in := &outcome.Interval{From: presentSlot - outcome.Slot(len(slots)-i), Failed: w[0], Ended: w[1]}
			s.add(outcome.Call, color, in)
		}
	}
	return c
}

// wantText compares the printed values with a text. Fractions have three digits.
func wantText(t *testing.T, want string, values ...any) {
	t.Helper()
	for i, v := range values {
		if x, isFraction := v.(float64); isFraction {
			values[i] = math.Round(1000*x) / 1000
		}
	}
	if got := strings.TrimSpace(fmt.Sprintln(values...)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestContrastUsesOnlySlotsThatBothColoursHave(t *testing.T) {
	c := exactCounts(orders, []work{{9, 9}, {30, 40}, {7, 7}}, []work{{0, 9}, {1, 50}, {0, 0}})
	since, usual := (presentSlot - 2).Time(), Level{Subject: orders}
	wantText(t, "order: 30 of 40 requests failed on blue, 1 of 50 on green", c.Contrast(sdk.Blue, since, since, Sample{usual}, nil).Text)
	wantText(t, "", c.Contrast(sdk.Green, since, since, Sample{usual}, nil).Text)
	wantText(t, "10 97 58", c.Served(usual, since, nil, sdk.Blue).Done, c.Served(usual, since, nil, sdk.Neutral).Offered, c.answersOf("order", sdk.Green))
}

func TestHarmHasTheFiguresOfItsBadSlots(t *testing.T) {
	usual, bad := Sample{{Subject: orders, Ended: 1000}}, work{10, 20}
	for want, slots := range map[string][]work{
		"lasting order: 30 of 60":  {bad, bad, bad, {0, 50}},
		"lasting order: 30 of 79":  {bad, {0, 19}, bad, bad},
		"possible order: 20 of 40": {bad, {0, 20}, bad, bad},
	} {
		h := exactCounts(orders, slots, nil).Compare(sdk.Blue, usual, nil)
		wantText(t, want+" requests failed on blue, 0 of 1000 before", gradeOf(h), h)
	}
}

func TestThresholdsOfQueues(t *testing.T) {
	type delay = progress.Topic
	quick, backlog := Topic{Rate: 10, Offered: 40}, Topic{Rate: 10, Offered: 40, Wait: 10 * time.Second}
	lag := func(offered, shortfall float64) delay {
		return delay{BehindFor: 15, Wait: 15, Growth: 5, Offered: offered, Shortfall: shortfall}
	}
	for name, tt := range map[string]struct {
		usual Topic
		delay delay
		rate  float64
		want  string
	}{
		"a stall":                              {quick, delay{Stalled: 1, StalledFor: 20}, 0, "lasting 200/200 20s"},
		"a stall of a topic that is just busy": {Topic{Rate: busyRate}, delay{Stalled: 1, StalledFor: 30}, 0, "lasting 12/12 23s"},
		"a usual pause":                        {Topic{Rate: 10, Pause: 20 * time.Second}, delay{Stalled: 1, StalledFor: 20}, 0, "none"},
		"a lag":                                {quick, lag(40, 8), 8, "lasting 30/150 15s"},
		"a lag in shared queues":               {quick, lag(40, 0).Plus(delay{GroupShortfall: 8}), 8, "lasting 30/150 15s"},
		"a young lag":                          {quick, delay{BehindFor: 10, Wait: 15, Growth: 5, Offered: 60, Shortfall: 28}, 8, "possible 70/150 10s"},
		"a burst":                              {quick, lag(61, 29), 8, "none"},
		"the usual pace":                       {quick, lag(46, 8), 9.5, "none"},
		"a baseline that began late":           {quick, lag(40, 4), 18, "lasting 15/150 15s"},
		"a standing backlog grows":             {backlog, lag(40, 8), 8, "lasting 30/150 15s"},
		"the usual wait":                       {backlog, delay{BehindFor: 15, Wait: 10, Offered: 40, Shortfall: 8}, 1, "none"},
		"a slightly longer wait":               {backlog, delay{BehindFor: 15, Wait: 14, Growth: 5, Offered: 40, Shortfall: 8}, 1, "possible 30/150 15s"},
		"unknown offsets":                      {Topic{Rate: 10}, lag(0, 2), 8, "lasting 30/150 15s"},
		"unknown offsets and a backlog":        {Topic{Rate: 10, Wait: backlog.Wait}, lag(0, 2), 8, "none"},
	} {
		c := exactCounts(payments, nil, nil)
		q := c.series[payments].queues
		q.rates[""], q.delays[sdk.Blue][""] = tt.rate, tt.delay
		h := c.Compare(sdk.Blue, Sample{{Subject: payments, Rate: 10, Topics: Topics{"": tt.usual}}}, nil)
		got := gradeOf(h)
		if h != nil {
			got += fmt.Sprintf(" %d/%d %v", h.Bad, h.All, jobTime.Sub(h.Since))
		}
		if got != tt.want || c.IsWaitGrowing(sdk.Blue) != (tt.delay.BehindFor > 0) {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func TestRecoveryWeighsGoodAgainstBadWork(t *testing.T) {
	c := exactCounts(orders, []work{{1, 11}}, nil)
	r := Recovery{Subject: orders, Harmed: 0.4, Usual: 0.1}.Add(c, sdk.Blue)
	wantText(t, "2.668 false", r.Evidence, r.IsShown()) // ln(0.1/0.4) + 10 ln(0.9/0.6)
	for failed, want := range map[int64]string{0: "0.2 0.04", 10: "0.2 0.1", 50: "0.2 0.16"} {
		r = c.Recovery(&Harm{Usual: Level{Ended: 100, Failed: failed}, Bad: 60, All: 100})
		wantText(t, want, r.Harmed, r.Usual)
	}
	for of, want := range map[string]string{messages: "0.45 true", requests: "0.45 true", runs: "0 false"} {
		r = c.Recovery(&Harm{Usual: Level{Subject: Subject{Of: of}}, Undone: message.Text("stall")})
		wantText(t, want, r.Usual, r.Until > presentSlot)
	}
}

func TestTallyTakesItsPartOfALongInterval(t *testing.T) {
	c := Counts{completeUntil: 13, entries: []outcome.Interval{{From: 10, To: 14, Ended: 400, Failed: 40}}}
	tally := Tally{Until: 11}.Add(c)
	wantText(t, "20 of 200 requests failed in the release (estimated)", tally.Message(nil))
	wantText(t, "20 of 200 requests failed in the release (estimated), and 1 of 50 in the baseline", tally.Message(Sample{{Subject: wholeRequests, Ended: 50, Failed: 1}}))
}

func TestThresholdsOfLevels(t *testing.T) {
	level := func(failed, ended int64) Level { return Level{Subject: orders, Failed: failed, Ended: ended} }
	wantText(t, "true false false", level(5, 100).IsFailing(), level(4, 10).IsFailing(), level(5, 101).IsFailing())
	wantText(t, "true false", level(75, 100).FailsMoreThan(level(1, 2)), level(74, 100).FailsMoreThan(level(1, 2)))
	afterOutage := func(l Level) int64 { return Sample{level(50, 100)}.WithoutOutage(Sample{l})[0].Failed }
	wantText(t, "4 50 50", afterOutage(level(4, 100)), afterOutage(level(5, 100)), afterOutage(level(0, 99)))
	wantText(t, "60 20 100", level(1, 20).fill(level(1, 60)).Ended, level(1, 20).fill(level(2, 60)).Ended, level(0, 100).fill(level(0, 200)).Ended)
	sum := Sample{level(1, 20), {Subject: payments, Failed: 2, Ended: 30, Rate: 3}}.OfService("order")
	wantText(t, "3 50 3", sum.Failed, sum.Ended, sum.Rate)
	sampled := func(ended int64) int {
		return len(exactCounts(orders, []work{{0, ended}}, nil).Sample(time.Time{}, sdk.Blue))
	}
	wantText(t, "0 1", sampled(minRequests-1), sampled(minRequests))
}

func TestTopicsAndJobsCountForTheSizeOfASample(t *testing.T) {
	const fitting = maxOperationsOfSample / 2
	s := slices.Repeat(Sample{{Topics: Topics{"a": {}}, Jobs: Jobs{"b": {}}}}, fitting+1).limitOperations()
	wantText(t, "1 0", len(s[fitting-1].Topics), len(s[fitting].Topics))
}

func TestGrowthAllowsForChance(t *testing.T) {
	c := exactCounts(orders, []work{{0, 110}, {0, 110}, {0, 200}, {0, 200}}, nil)
	g := c.Growth(Sample{{Subject: orders, Ended: 100, Rate: 10, RecentRate: 10}})
	wantText(t, "3.364 2", g.Recent, g.Sustained) // (400 - 1.5 * 20) / 110, and 220 / 110
}

func TestBackgroundWork(t *testing.T) {
	c := exactCounts(payments, []work{{0, 2400}}, []work{{0, 7600}})
	wantText(t, "0.8 0.76 false", c.CarriedPart(sdk.Green, 0.8, time.Time{}), c.CarriedPart(sdk.Green, 0.9, time.Time{}), c.HasBackgroundWork())
	c.series[payments].rate = busyRate
	refusing := func(ages ...int64) bool {
		report := jobReport(sdk.Blue, "v1", inventory.GateSection, inventory.GateHistory{Job: "bill", RefusalAges: ages})
		return Read(blueIsOut, []sdk.Report{report}, jobTime).HasBackgroundWork()
	}
	wantText(t, "true true false", c.HasBackgroundWork(), refusing(1), refusing())
}

func TestRunNearTwoRefusalsProvesNoLoss(t *testing.T) {
	// The refusals are 100 s and 60 s old, so the time from 120 s to 40 s counts.
	for runAge, want := range map[int64]string{120_001: "true", 120_000: "false", 40_000: "false", 39_999: "true"} {
		job, _ := jobGates{
			{jobProcess{Identity: &sdk.Identity{Color: sdk.Blue}}, inventory.GateHistory{RefusalAges: []int64{100_000, 60_000}}},
			{jobProcess{Identity: &sdk.Identity{}, isOpen: true}, inventory.GateHistory{KnownAge: 120_000, RunAges: [][2]int64{{runAge, runAge}}}},
		}.judge(blueIsOut)
		wantText(t, want, job.IsLost)
	}
}

func TestDurationsOfOperations(t *testing.T) {
	wantText(t, fmt.Sprint(outcome.BinUpperBound(10), outcome.BinUpperBound(11)), geometricMean(104, 10), geometricMean(105, 10))
	timed := func(count, bin int64) timing {
		return timing{outcome.Tally{Recent: count}, outcome.Tally{Recent: count * bin}}
	}
	s := &series{}
	s.byOperation.Blue = map[string]timing{"busy": timed(8, 10), "rare": timed(3, 10), "unknown": timed(2, 10)}
	usual := s.usualDurations(sdk.Colors[:])
	wantText(t, "[busy rare]", slices.Sorted(maps.Keys(usual)))

	tolerance := plan.Tolerance{LatencyRatio: 1, LatencyMargin: new(outcome.BinUpperBound(20) - usual["busy"])}
	haveGrown := func(busy, rare timing) bool {
		return usual.haveGrown(map[string]timing{"busy": busy, "rare": rare}, tolerance)
	}
	wantText(t, "true false", haveGrown(timed(8, 15), timed(8, 10)), haveGrown(timed(7, 15), timed(8, 10)))
	wantText(t, "true false", haveGrown(timed(4, 15), timed(4, 15)), haveGrown(timed(4, 15), timed(4, 14)))
}

func TestToleratedFailuresHaveThreeTimesTheUsualOdds(t *testing.T) {
	wantText(t, "0.51", toleratedFailures(Level{Failed: 2500, Ended: 10_000}, plan.Tolerance{FailureRatio: 1.5, FailureMargin: new(plan.Percent)}))
}

func TestFailuresAreNamedBeforeSlowness(t *testing.T) {
	wantText(t, "-1", slices.Compare(Counts{}.rank(&Harm{}, nil), Counts{}.rank(&Harm{Limit: time.Second}, nil)))
}

func TestOnlyMessagesRecoverOnTheOtherColour(t *testing.T) {
	for subject, want := range map[Subject]string{orders: "false", payments: "true"} {
		c := exactCounts(subject, nil, []work{{0, 100}})
		wantText(t, want, Recovery{Subject: subject, Harmed: 0.4, Usual: 0.1}.Add(c, sdk.Blue).IsShown())
	}
}

func TestTrafficIsThatOfAServiceAfterItsFirstSlot(t *testing.T) {
	c := Read(blueIsOut, nil, jobTime)
	stream := outcome.Stream{Kind: outcome.Call, Color: uint8(sdk.Green)}
	for i, ended := range []int64{1, 60, 63} {
		stream.Intervals = append(stream.Intervals, outcome.Interval{From: presentSlot - 3 + outcome.Slot(i), Ended: ended})
	}
	c.addProcess(blueIsOut, &sdk.Identity{Service: "order"}, &outcome.History{CompleteUntil: jobTime, Streams: []outcome.Stream{stream}}, presentSlot-3)
	wantText(t, "12.3", append(c.Sample(time.Time{}, sdk.Green), Level{Subject: wholeRequests, Rate: 99}).Traffic())
}

func TestOnlyASlowOperationExplainsSlowRequests(t *testing.T) {
	usual, present := Durations{"a": time.Second}, map[string]timing{"a": {count: outcome.Tally{Recent: 1}}}
	wantText(t, "true false", usual.hasOperationFrom(time.Second, present), usual.hasOperationFrom(2*time.Second, present))
}

func TestEnoughWorkLeavesNoBlindSpot(t *testing.T) {
	for ended, want := range map[int64]string{littleWork - 1: "false", littleWork: "true"} {
		levels := Sample{{Subject: orders, Ended: ended}}
		wantText(t, want, Sums{Levels: levels}.BlindSpot(levels, nil, []string{orders.Service}).IsZero())
	}
}
