package verdict

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// orderRequest is a request that a case may change.
type orderRequest struct {
	outcome.Request
	marks []outcome.Mark
	hangs bool
}

type resultCase struct {
	onNew, onBoth func(*orderRequest) // from the first share on
	settings      plan.Health
	want          string
}

// judge returns the first verdict that stops a step of 25 %, or the last one. Each request to the route /buy calls
// payment, sends to a topic and reports an outcome.
func (c resultCase) judge() (h *Health) {
	f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 2, "order")
	for second := range 120 {
		if second == 20 {
			f.SetBlueShare(25)
		}
		f.SimulateSecond(40, func(color sdk.Color, seed uint32) {
			r := orderRequest{Color: outcome.Color(color), Route: "/list", Code: "200", Seed: seed, Took: normalLatency}
			if f.Rand.IntN(4) == 0 {
				r.Route, r.marks = "/buy", []outcome.Mark{{Kind: outcome.Called, Name: "payment"}, {Kind: outcome.Reported, Name: "paid"}, {Kind: outcome.Sent, Name: "orders"}}
			}
			if c.onBoth != nil && second >= 20 {
				c.onBoth(&r)
			}
			if c.onNew != nil && color == blue {
				c.onNew(&r)
			}
			if p := f.RandomProcess("order", color); r.hangs {
				p.Counts().Begin(r.Key)
			} else {
				p.Handle(r.Request, r.marks...)
			}
		})
		if second > 20 && second%3 == 2 {
			if h = Judge(Trial{Channel: f.Channel, New: blue, Settings: &c.settings, Reports: f.Reports(), Now: f.Now, isFinal: second > 110}); severity(h.State) > 0 {
				break
			}
		}
	}
	return h
}

func inBuy(change func(*orderRequest)) func(*orderRequest) {
	return func(r *orderRequest) {
		if r.marks != nil {
			change(r)
		}
	}
}

func answering(code string) func(*orderRequest) { return func(r *orderRequest) { r.Code = code } }

func TestResultsAreComparedByOperation(t *testing.T) {
	const healthy, figures = "healthy after # requests on blue, for 1 of 1 changed service; 2 of 2 operations", " on blue, 0 of # on green"
	skipsPayment, hangs := inBuy(func(r *orderRequest) { r.marks = r.marks[1:] }), inBuy(func(r *orderRequest) { r.hangs = true })
	asMessage := inBuy(func(r *orderRequest) { r.Kind, r.Name, r.Route = outcome.Message, "stock orders", "" })
	for name, c := range map[string]resultCase{
		"equal":                  {want: healthy},
		"rejects everything":     {onNew: answering("401"), want: "worse: order: # of # calls got 401" + figures},
		"one route rejects":      {onNew: inBuy(answering("NotFound")), want: "worse: order /buy: # of # calls got NotFound" + figures},
		"both begin to reject":   {onBoth: answering("401"), want: healthy},
		"redirects":              {onNew: inBuy(answering("302")), want: "different: order /buy: # of # calls got 302" + figures},
		"throttles everything":   {onNew: answering("429"), want: "different: order: # of # calls got 429" + figures},
		"skips a call":           {onNew: skipsPayment, want: "different: order /buy: # of # calls did not call payment" + figures},
		"skips a message":        {onNew: inBuy(func(r *orderRequest) { r.marks = r.marks[:2] }), want: "different: order /buy: # of # calls did not send to orders" + figures},
		"mends a route":          {onBoth: inBuy(func(r *orderRequest) { r.HasFailed = true }), onNew: func(r *orderRequest) { r.HasFailed = false }, want: healthy},
		"a declared call":        {onNew: skipsPayment, settings: plan.Health{Expect: []string{"order calls payment"}}, want: healthy + "; note: order /buy: .*"},
		"a declared answer":      {onNew: inBuy(answering("404")), settings: plan.Health{Expect: []string{"order /buy 404"}}, want: healthy + "; note: .*"},
		"declared elsewhere":     {onNew: answering("404"), settings: plan.Health{Expect: []string{"order /buy 404"}}, want: "worse: order /list: .*"},
		"handlers hang":          {onBoth: asMessage, onNew: hangs, want: "worse: order stock orders: # of # messages began and did not end" + figures},
		"streams on both":        {onBoth: hangs, want: "healthy .*"},
		"a busy route is silent": {onNew: inBuy(func(r *orderRequest) { r.Route = "/list" }), want: "undecided .*; 1 of 2 operations; not tried: order /buy"},
		"required and tried":     {settings: plan.Health{Require: []string{"order /buy"}}, want: healthy},
		"required and untried":   {settings: plan.Health{Require: []string{"order settle"}}, want: "different: order settle: the plan requires it.*"},
		"a business outcome": {
			onNew: inBuy(func(r *orderRequest) { r.marks = append(r.marks, outcome.Mark{Kind: outcome.Missed, Name: "paid"}) }),
			want:  `worse: order /buy: "paid" was not ok in # of # calls` + figures,
		},
		"one user is rejected": {
			onNew: inBuy(func(r *orderRequest) { r.Code, r.Seed = "403", outcome.MarkUser(r.Seed, "", "ann") }), want: "different: order /buy: .*; only for 1 user",
		},
	} {
		t.Run(name, func(t *testing.T) { wantVerdict(t, c.judge(), c.want) })
	}
}
