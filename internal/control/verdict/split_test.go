package verdict

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newMeasuredLoad(revision int64, arrive, drawn sdk.PerColor[float64]) sdk.Load {
	return sdk.Load{Revision: revision, Started: arrive, Drawn: drawn}
}

func newColorRates(blue, green float64) sdk.PerColor[float64] {
	return sdk.PerColor[float64]{Blue: blue, Green: green}
}

func TestSplitComparesTrafficWithShare(t *testing.T) {
	none := newColorRates(0, 0)
	late := newReport("payment", sdk.Blue, newMeasuredLoad(6, newColorRates(10, 0), none))
	left, idle := late, late
	left.Leaving = true
	idle.Channels = []sdk.ChannelReport{{Channel: "c"}}
	caller := func(blue, green float64) sdk.Report {
		return newReport("gateway", sdk.Neutral, newMeasuredLoad(7, newColorRates(blue, green), newColorRates(blue, green)))
	}
	at := func(c sdk.Color, perSecond float64) sdk.Report {
		return newReport("order", c, newMeasuredLoad(7, none.With(c, perSecond), none))
	}
	arrivals := plan.Split{Arrivals: true}
	for name, tt := range map[string]struct {
		gate    plan.Split
		reports []sdk.Report
		want    Verdict
		text    string
	}{
		"as published":              {plan.Split{}, []sdk.Report{caller(100, 300)}, Passes, "incoming requests: 25.0 % went to blue, and the published share is 25.0 %"},
		"of several":                {plan.Split{}, []sdk.Report{caller(200, 200), caller(0, 400)}, Passes, "25.0 %"},
		"nobody went over":          {plan.Split{}, []sdk.Report{caller(0, 400)}, Fails, "0.0 % went to blue, and the published share is 25.0 % (the tolerance is 10 points, plus 4.3 for random variation)"},
		"within a larger tolerance": {plan.Split{Tolerance: 2200}, []sdk.Report{caller(0, 400)}, Passes, "0.0 %"},
		"too few":                   {plan.Split{}, []sdk.Report{caller(0, 39)}, NoData, "only 195 requests arrive in 5 s (want 200)"},
		"fewer are enough":          {plan.Split{MinSamples: 100}, []sdk.Report{caller(0, 39)}, Fails, ""},
		"nobody":                    {plan.Split{}, nil, NoData, "only 0 requests arrive in 5 s"},
		"one is behind":             {plan.Split{}, []sdk.Report{caller(100, 300), late}, NoData, "payment/blue h:1 has not reported its load"},
		"it leaves":                 {plan.Split{}, []sdk.Report{caller(100, 300), left}, Passes, ""},
		"it carries nothing":        {plan.Split{}, []sdk.Report{caller(100, 300), idle}, Passes, ""},
		"messages go elsewhere":     {plan.Split{}, []sdk.Report{caller(100, 300), at(sdk.Blue, 100), at(sdk.Green, 3000)}, Passes, ""},
		"arrivals":                  {arrivals, []sdk.Report{at(sdk.Blue, 1000), at(sdk.Green, 3000)}, Passes, "order: 25.0 % went to blue, and the published share is 25.0 %; payment: only 0 requests arrive in 5 s (want 200)"},
		"arrivals elsewhere":        {arrivals, []sdk.Report{caller(100, 300), at(sdk.Blue, 100), at(sdk.Green, 3000)}, Fails, "order: 3.2 % went to blue"},
		"no arrivals":               {arrivals, []sdk.Report{caller(100, 300)}, NoData, "order: only 0 requests arrive in 5 s"},
	} {
		ch := &sdk.Channel{Name: "c", Revision: 7, Services: []string{"order", "payment"}, Share: sdk.PerColor[int]{Blue: 1, Green: 3}}
		if got := Split(&tt.gate, ch, tt.reports); got.Verdict != tt.want || !strings.Contains(got.Text.String(), tt.text) {
			t.Errorf("%s: %+v, want %v: %s", name, got, tt.want, tt.text)
		}
	}
}

// Random variation alone does not fail a step, even if one request makes ten calls.
func TestSplitToleratesRandomVariation(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	tight := plan.Split{Tolerance: 1, MinSamples: 50}
	arrivals := tight
	arrivals.Arrivals = true
	for round := range 3000 {
		share := sdk.PerColor[int]{Blue: 1 + random.IntN(50), Green: 1 + random.IntN(50)}
		requests, drawn := 50+random.IntN(500), newColorRates(0, 0)
		for range requests {
			c := sdk.Blue
			if random.IntN(share.Blue+share.Green) >= share.Blue {
				c = sdk.Green
			}
			drawn = drawn.With(c, drawn.Of(c)+1/measurementSeconds)
		}
		ch := &sdk.Channel{Name: "c", Revision: 7, Services: []string{"order"}, Share: share}
		reports := []sdk.Report{newReport("gateway", sdk.Neutral, newMeasuredLoad(7, drawn, drawn))}
		for _, c := range sdk.Colors {
			reports = append(reports, newReport("order", c, newMeasuredLoad(7, newColorRates(0, 0).With(c, 10*drawn.Of(c)), newColorRates(0, 0))))
		}
		for _, g := range []plan.Split{tight, arrivals} {
			if a := Split(&g, ch, reports); a.Verdict == Fails {
				t.Errorf("round %d: %s", round, a.Text)
			}
		}
	}
}
