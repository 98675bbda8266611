package cause

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// work is a number of equal requests on blue and on green. The code "" succeeds, and "404" is a rejection.
type work struct {
	service     string
	kind        outcome.Kind
	name, code  string
	blue, green int
}

// reportsOf counts the work as processes do, with a step of the release for each list. One request in 100 is sampled.
func reportsOf(steps ...[]work) (reports []sdk.Report) {
	now, seed := time.Unix(1_800_000_000, 0), uint32(0)
	for _, service := range []string{"order", "stock"} {
		for _, color := range sdk.Colors {
			var recorder outcome.Recorder
			for i, step := range steps {
				recorder.Sample(now, []outcome.Release{{Channel: "shop", IsMember: true, Share: [3]int{0, i + 1, 1}}})
				for _, w := range step {
					for n := 0; w.service == service && n < (sdk.PerColor[int]{Blue: w.blue, Green: w.green}).Of(color); n++ {
						seed++
						w.count(recorder.Channel("shop"), color, seed, n%100 == 50)
					}
				}
			}
			c := recorder.Channel("shop")
			of := sdk.ChannelReport{Channel: "shop", Totals: c.TotalsText(now, 0, 0), Outcomes: c.Text(now, time.Second)}
			reports = append(reports, sdk.Report{Identity: sdk.Identity{Service: service, Color: color, Host: "h1", PID: 7}, Channels: []sdk.ChannelReport{of}})
		}
	}
	return reports
}

func (w work) count(c *outcome.Channel, color sdk.Color, seed uint32, isSampled bool) {
	r := outcome.Request{Kind: w.kind, Color: outcome.Color(color), Name: w.name, Seed: seed, Code: w.code, HasFailed: w.code != "" && w.code != "404", Took: time.Millisecond}
	if r.Trace = (outcome.Trace{ID: [16]byte{byte(seed), byte(seed >> 8)}, State: outcome.Unsampled}); isSampled {
		r.Trace.State = outcome.Sampled
	}
	if w.code == outcome.Panic {
		r.Code, r.Cause = "", w.code
	}
	if w.name == "Slow" && color == sdk.Blue {
		r.Took = time.Second
	}
	if w.kind == outcome.Attempt {
		c.CountAttempt(&r)
	} else {
		c.CountRequest(&r)
	}
}

// broken returns an operation of which 20 requests have a code on blue, and succeed on green.
func broken(service string, kind outcome.Kind, name, code string) []work {
	return []work{{service, kind, name, code, 20, 0}, {service, kind, name, "", 0, 20}}
}

func TestFind(t *testing.T) {
	usual := []work{{"order", outcome.Call, "Browse", "", 2000, 2000}, {"order", outcome.Call, "Browse", "503", 105, 100}}
	callsStock := append(broken("order", outcome.Call, "Buy", "500"), broken("order", outcome.Attempt, "stock", "Unavailable")...)
	for name, tt := range map[string]struct {
		work          []work
		suspect       Suspect
		want, process string
	}{
		"only the usual failures": {},
		"a rare route": {work: broken("order", outcome.Call, "Buy", "500"), process: "order/blue",
			want: "order Buy: 20 of 20 failed on blue, 0 of 20 on green; commonest status: 500"},
		"a new status among usual ones": {work: broken("order", outcome.Call, "Browse", outcome.Panic), process: "order/blue",
			want: "order Browse: 125 of 2125 failed on blue, 100 of 2120 on green; commonest status: panic"},
		"a called service": {work: append(broken("stock", outcome.Call, "Reserve", "Internal"), callsStock...), process: "stock/blue",
			want: "stock Reserve: 20 of 20 failed on blue, 0 of 20 on green; commonest status: Internal"},
		"a called service that has crashed": {work: callsStock, process: "order/blue",
			want: "stock: its callers saw 20 of 20 calls fail on blue, 0 of 20 on green; commonest status: Unavailable"},
		"messages": {work: broken("stock", outcome.Message, "mails orders", "error"), process: "stock/blue",
			want: "stock mails orders: 20 of 20 failed on blue, 0 of 20 on green; commonest status: error"},
		"a few runs of a new job": {work: []work{{"stock", outcome.Job, "settle", "error", 3, 0}}, suspect: Suspect{Service: "stock", HasBadResults: true}, process: "stock/blue",
			want: "stock settle: 3 of 3 failed on blue, 0 of 0 on green; commonest status: error"},
		"rejections": {work: broken("order", outcome.Call, "Buy", "404"), process: "order/blue",
			want: "order Buy: 20 of 20 got the status 404 on blue, 0 of 20 on green"},
		"an outage of both colours": {work: []work{{"stock", outcome.Call, "Reserve", "Internal", 500, 500}}},
		"slow code": {work: broken("order", outcome.Call, "Slow", ""), suspect: Suspect{Service: "order", IsSlow: true},
			want: "order Slow: no unusual failures in the finished work on blue; commonest status: OK"},
	} {
		got, process := "", ""
		if c := Find(counts.Read("shop", reportsOf(usual, tt.work)), sdk.Blue, tt.suspect); c != nil {
			if got = c.Text().String(); len(c.Examples) == outcome.MaxExamples {
				process = c.Examples[0].Process
			}
		}
		if got != tt.want || process != tt.process {
			t.Errorf("%s: got %q with three examples of %q, want %q of %q", name, got, process, tt.want, tt.process)
		}
	}
}

func TestLateFaultOnBothColoursHasItsSampledTraceFirst(t *testing.T) {
	reports := reportsOf([]work{{"order", outcome.Call, "Buy", "", 500, 500}}, []work{{"order", outcome.Call, "Buy", "500", 100, 100}})
	c := Find(counts.Read("shop", reports), sdk.Neutral, Suspect{})
	if c == nil || c.Operation != "Buy" || len(c.Examples) != 3 || c.Examples[0].Trace != Sampled || c.Examples[1].Trace != Unsampled {
		t.Fatalf("got %+v, want Buy with one sampled and two unsampled traces", c)
	}
	unsampled := *c
	unsampled.Examples = c.Examples[1:]
	if !c.Improves(nil) || !c.Improves(&unsampled) || unsampled.Improves(c) || c.Improves(c) || (*Cause)(nil).Improves(c) {
		t.Error("only a cause with better examples may replace an earlier one")
	}
}

func TestChanceIsRarelyACause(t *testing.T) {
	random, blamed := rand.New(rand.NewPCG(1, 2)), 0
	failures := func() (n int) {
		for range 100 {
			n += random.IntN(10) / 9
		}
		return n
	}
	for range 100 {
		var all []work
		for i := range 20 {
			blue, green := failures(), failures()
			all = append(all, work{"order", outcome.Call, fmt.Sprint(i), "500", blue, green}, work{"order", outcome.Call, fmt.Sprint(i), "", 100 - blue, 100 - green})
		}
		if Find(counts.Read("shop", reportsOf(all)), sdk.Blue, Suspect{}) != nil {
			blamed++
		}
	}
	if blamed > 3 {
		t.Errorf("got a cause for %d of 100 releases with equal code, want at most 3", blamed)
	}
}
