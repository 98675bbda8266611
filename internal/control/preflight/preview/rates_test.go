package preview

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const tutorialPlan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: v2\nfirst: blue\ndeploy: {command: none}\nramp: {startRate: 1, steps: [10, 50], hold: 15s}\n"

// newShop returns an old fleet in which a gateway calls order, and order calls payment. rates are those of two
// processes of order and two of payment.
func newShop(rates [4]float64) Estate {
	e := newEstate(newCheckoutChannel(""))
	e.Now, e.Traffic = time.Unix(1_800_000_000, 0), map[string]float64{}
	sections := map[string]string{
		"gateway": `{"references": ["order"]}`,
		"order":   `{"interfaces": {"shop.Order": []}, "references": ["shop.Payment"]}`,
		"payment": `{"interfaces": {"shop.Payment": []}}`,
	}
	for i, service := range []string{"order", "order", "payment", "payment", "gateway"} {
		r := sdk.Report{Identity: sdk.Identity{Service: service, Boot: fmt.Sprint(i)}, Sections: map[string][]json.RawMessage{inventory.Section: {[]byte(sections[service])}}}
		if i < len(rates) {
			r.Identity.Color, r.Traffic = sdk.Colors[i%2], rates[i]
			e.Traffic[service] += r.Traffic
		}
		e.Reports = append(e.Reports, r)
	}
	return e
}

func mustLook(t *testing.T, text string, e Estate) *Forecast {
	t.Helper()
	f, err := lookAt(mustParsePlan(t, text), e)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestForecastTellsUnknownTrafficFromNone(t *testing.T) {
	newChannel := func(e *Estate) { e.Channel().Publish.At = e.Now.Add(-time.Minute) }
	newProcesses := func(e *Estate) {
		for i := range e.Reports {
			e.Reports[i].Identity.Start = e.Now
		}
	}
	guards := func(e *Estate) {
		e.Reports[2].Identity.Version, e.Reports[3].Identity.Version = sdk.Guarded, sdk.Guarded
	}
	for name, tt := range map[string]struct {
		rates   [4]float64
		change  func(*Estate)
		like    float64 // the forecast is that for this measured rate of each process
		assumes string
	}{
		"a new channel":        {change: newChannel, like: 10, assumes: "order, payment is not measured yet"},
		"new processes":        {change: newProcesses, like: 10, assumes: "assumes 20 requests a second"},
		"only the file":        {change: func(e *Estate) { e.Traffic = nil }, like: 10, assumes: "the traffic is unknown"},
		"one service known":    {rates: [4]float64{400, 400}, change: newProcesses, like: 400, assumes: "of payment is not measured"},
		"a partial first rate": {rates: [4]float64{2, 2}, change: newProcesses, like: 10, assumes: "assumes 20 requests a second"},
		"one colour known":     {rates: [4]float64{10, 0, 10, 0}, change: newProcesses, like: 10},
		"without the SDK":      {rates: [4]float64{400, 400}, change: guards, like: 400, assumes: "no SDK measures the traffic of payment"},
		"no requests":          {change: func(*Estate) {}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newShop(tt.rates)
			tt.change(&e)
			got, want := mustLook(t, tutorialPlan, e), mustLook(t, tutorialPlan, newShop([4]float64{tt.like, tt.like, tt.like, tt.like}))
			if got.Likely != want.Likely || !strings.Contains(got.Assumes.String(), tt.assumes) || (got.Assumes.IsZero()) != (tt.assumes == "") {
				t.Errorf("got %s and %q, want %s and %q", got.Likely, got.Assumes, want.Likely, tt.assumes)
			}
			if risks := formatRisks(got.Risks); strings.Contains(risks, "too low") != (tt.like == 0) {
				t.Errorf("got the risks %q, want one about low traffic only without requests", risks)
			}
			if (got.Detects.IsZero()) != (tt.rates[0] == 0) {
				t.Errorf("got %q, want a statement only about measured traffic", got.Detects)
			}
		})
	}
}

func TestForecastWarnsOfWeightsOnlyIfACallerMayLackTheSDK(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*Estate)
		want   bool
	}{
		"all callers report": {func(*Estate) {}, false},
		"no gateway reports": {func(e *Estate) { e.Reports = e.Reports[:4] }, true},
		"only the file":      {func(e *Estate) { *e = Estate{} }, true},
		"a guard":            {func(e *Estate) { e.Reports[0].Identity.Version = sdk.Guarded }, true},
		"an undecided call":  {func(e *Estate) { e.Reports[2].Channels = []sdk.ChannelReport{{Channel: "checkout", Undecided: 7}} }, true},
		"a service with only jobs": {func(e *Estate) {
			for _, r := range e.Reports[2:4] {
				r.Sections[inventory.Section][0] = []byte(`{"jobs": {"settle": ""}}`)
			}
		}, false},
	} {
		e := newShop([4]float64{1000, 1000, 1000, 1000})
		e.Jitter = 20 * time.Second
		tt.change(&e)
		got := formatRisks(mustLook(t, tutorialPlan, e).Risks)
		if strings.Contains(got, "the lowest weight") != tt.want || !tt.want && got != "" {
			t.Errorf("%s: got the risks %q, want those of weights: %t, and no others", name, got, tt.want)
		}
	}
}

func TestForecastUsesTheRandomDelayOfALargeFleet(t *testing.T) {
	got, want := mustLook(t, tutorialPlan, Estate{Jitter: time.Minute}), mustLook(t, tutorialPlan+"jitter: 1m\n", Estate{})
	if small := mustLook(t, tutorialPlan, Estate{}); got.Likely != want.Likely || got.Likely <= small.Likely {
		t.Errorf("got %s, want %s, which is more than %s", got.Likely, want.Likely, small.Likely)
	}
}

func TestCountedCallersReplaceTheGuessOfTheCallGraph(t *testing.T) {
	for name, tt := range map[string]struct {
		order coverage.Service
		gaps  []coverage.Gap
		want  bool
	}{
		"an entry":         {order: coverage.Service{IsExamined: true}},
		"not yet examined": {want: true},
		"weighted callers": {order: coverage.Service{IsExamined: true, HasWeightedCallers: true}, want: true},
		"unknown callers":  {order: coverage.Service{IsExamined: true}, gaps: []coverage.Gap{{Kind: census.PlainCallers}}, want: true},
	} {
		e := newShop([4]float64{10, 10, 10, 10})
		e.Reports = e.Reports[:4] // no reporting service calls order
		e.Coverage = coverage.Coverage{Services: []coverage.Service{tt.order, {IsExamined: true}}, Gaps: tt.gaps}
		if got := e.mayHavePlainCallers(); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

func TestForecastSpeaksOnlyOfChangedServices(t *testing.T) {
	const head = "{apiVersion: bluegreen/v1, channel: checkout, release: r, first: blue, ramp: {steps: [50], hold: auto}, deploy: {command: x, %s}}"
	for _, deploy := range []string{"services: [payment]", "versions: {payment: v2}", "versions: {order: v1, payment: v2}"} {
		e := newShop([4]float64{0, 0, 1, 1})
		for i := range e.Reports {
			e.Reports[i].Identity.Version = "v1"
		}
		e.Reports[0].Messages = sdk.Messages{Epoch: 1, Consumers: make([]sdk.Consumer, 1)}
		f := mustLook(t, fmt.Sprintf(head, deploy), e)
		risks := slices.DeleteFunc(f.Risks, func(r Risk) bool { return r.Field != "ramp" })
		if !strings.Contains(f.Detects.String(), "in payment") || strings.Contains(f.Detects.String(), "order") || len(risks) > 0 {
			t.Errorf("%s: got %q and the risks %q, want only what the ramp detects in payment", deploy, f.Detects, risks)
		}
	}
}

func TestWorkBeginsAtAStepThatIsNotSkipped(t *testing.T) {
	e := newShop([4]float64{5, 5, 5, 5})
	e.Reports[2].Sections[inventory.Section][0] = []byte(`{"groups": {"books": {"topics": {"t": {"colors": true}}}}}`)
	f := mustLook(t, "{apiVersion: bluegreen/v1, channel: checkout, release: r, first: blue, deploy: {command: x}, ramp: {startRate: 1, steps: doubling, hold: auto}}", e)
	if want := "the messages of its requests from step 9;"; !strings.Contains(fmt.Sprint(f.Work), want) {
		t.Errorf("got %q, want %q", f.Work, want)
	}
}

// The service has 20 requests a second. Green had all of them in the rollback, while blue got new processes.
func TestForecastCountsRequestsOnceAfterARelease(t *testing.T) {
	for name, tt := range map[string]struct {
		blue, green       float64
		blueAge, greenAge time.Duration // of the reports, after the last publish
		isAborted         bool
	}{
		"blue still measures":    {green: 20},
		"only blue has measured": {blue: 10, green: 20, blueAge: time.Minute},
		"blue has a partial one": {blue: 3, green: 20, blueAge: time.Minute},
		"both have measured":     {blue: 10, green: 10, blueAge: time.Hour, greenAge: time.Hour},
		"a long balancing":       {blue: 10, green: 10},
		"blue is drained":        {blue: 10, green: 20, isAborted: true},
	} {
		e := newShop([4]float64{tt.blue, tt.green})
		ch := e.Channel()
		ch.Release.ID, ch.Publish.At = "r1", e.Now
		e.Reports[0].At, e.Reports[1].At = e.Now.Add(tt.blueAge), e.Now.Add(tt.greenAge)
		if tt.isAborted {
			ch.State, ch.Stage = sdk.Active, sdk.Both(sdk.Full).With(sdk.Blue, sdk.Out)
		}
		if got, _ := estimateTraffic(e); got.Traffic["order"] != 20 {
			t.Errorf("%s: got %g requests a second, want 20", name, got.Traffic["order"])
		}
	}
}
