package monitor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lastWatch is a release without a witness, whose short baseline tolerates 4 % of failures.
type lastWatch struct {
	fleet *fleetsim.Fleet
	state State
	seen  measure.Observation
}

func newLastWatch(t *testing.T) *lastWatch {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nverify: {witness: true}\nramp: {steps: [50], hold: 1m}")
	if err != nil {
		t.Fatal(err)
	}
	w := &lastWatch{fleet: fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "order")}
	w.state.Baseline = baseline.Sample{{Service: "order", Of: "requests", Ended: 100, Rate: 40}}
	w.seen = measure.Observation{Plan: p, Phase: response.Ramp, Moment: response.Holding, Share: sdk.Both(1)}
	w.fleet.SetBlueShare(50)
	for range 120 {
		w.serveSecond(40, 0)
	}
	w.seen.Step = p.Steps()[slices.IndexFunc(p.Steps(), response.EndsBalance)]
	w.seen.Phase, w.seen.Moment, w.seen.PublishedAt, w.seen.Since = response.SecondColor, response.After, w.fleet.Now, w.fleet.Now
	return w
}

func (w *lastWatch) serveSecond(rate, fails float64) (a response.Action) {
	f := w.fleet
	f.SimulateSecond(rate, func(c sdk.Color, seed uint32) {
		f.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, f.Rand.Float64() < fails, 0)
	})
	w.seen.Counts = baseline.Read(f.Channel, f.Reports(), f.Now)
	w.state, a = Respond(w.state, w.seen, f.Now)
	return a
}

func TestCompletionNeedsEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		fails      float64 // in the first seconds of each period
		seconds    int
		period     int
		otherRate  float64 // in the rest of it
		extensions int
		question   string
	}{
		"good code":               {0, 1, 1, 40, 0, ""},
		"one outage":              {1, 20, 999, 40, 1, ""},
		"a small fault":           {0.03, 1, 1, 40, 2, "keeps returning"},
		"bursts that return":      {1, 4, 50, 40, 2, "keeps returning"},
		"an outage, then no work": {1, 20, 999, 0, 0, "too little work"},
	} {
		w, a := newLastWatch(t), response.Action{}
		for i := 0; i < 600 && a.Kind != response.Proceed && a.Kind < response.Question; i++ {
			if i%c.period < c.seconds {
				a = w.serveSecond(40, c.fails)
			} else {
				a = w.serveSecond(c.otherRate, 0)
			}
		}
		if got := w.state.Completion.Extensions; got != c.extensions || (a.Kind == response.Proceed) != (c.question == "") || !strings.Contains(a.Event.Sentence(), c.question) {
			t.Errorf("%s: got %v after %d extensions, want the question %q after %d", name, a, got, c.question, c.extensions)
		}
		w.state.Accept()
		if a := w.serveSecond(40, 0); a.Kind != response.Proceed {
			t.Errorf("%s: got %v after promote, want that the release completes", name, a)
		}
	}
}
