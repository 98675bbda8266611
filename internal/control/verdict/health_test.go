package verdict

import (
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	blue, green   = sdk.Blue, sdk.Green
	normalLatency = 20 * time.Millisecond
)

// shop is a fleet in which each request goes from the gateway through order to a method of payment.
type shop struct {
	*fleetsim.Fleet
	requestsPerSecond float64
	healthSettings    *plan.Health
	unchanged         []string
	bystanders        []string
	// paymentResult returns the result of an attempt; nil: success after normalLatency.
	paymentResult        func(color sdk.Color, method string) (hasFailed bool, took time.Duration)
	newPaymentHangs      bool              // the new code of payment never answers, and so counts nothing
	orderRetriesFailures bool              // order hides each failure by a second attempt
	sickPayment          *fleetsim.Process // fails all calls
	onEachSecond         func()            // runs once a second
	shares               reference.Timeline
	forgetsShares        bool // the verdict knows only the present share
}

func newShop(seed uint64) *shop {
	return &shop{Fleet: fleetsim.New(seed, time.Unix(1_800_000_000, 0), 2, "order", "payment"), requestsPerSecond: 40}
}

func (s *shop) trueWithProbability(p float64) bool { return s.Rand.Float64() < p }

func (s *shop) sendRequest(color sdk.Color, seed uint32) {
	method, hasFailed, took := "Charge", false, normalLatency
	if s.trueWithProbability(0.2) {
		method = "Refund"
	}
	if s.paymentResult != nil {
		hasFailed, took = s.paymentResult(color, method)
	}
	took = time.Duration(float64(took) * math.Exp(0.3*s.Rand.NormFloat64()))
	if s.newPaymentHangs && color == blue {
		hasFailed = true
	} else {
		p := s.RandomProcess("payment", color)
		hasFailed = hasFailed || p == s.sickPayment
		p.Count(outcome.Call, method, color, seed, hasFailed, took)
	}
	order, gateway := s.RandomProcess("order", color), s.RandomProcess("gateway", sdk.Neutral)
	order.Count(outcome.Attempt, "payment", color, seed, hasFailed, 0)
	hasFailed = hasFailed && !s.orderRetriesFailures
	order.Count(outcome.Call, "Place", color, seed, hasFailed, took+time.Millisecond)
	gateway.Count(outcome.Attempt, "order", color, seed, hasFailed, 0)
	gateway.Count(outcome.Entry, "", color, seed, hasFailed, took+2*time.Millisecond)
}

func (s *shop) healthVerdict() *Health {
	if !s.forgetsShares {
		s.shares = s.shares.With(s.Channel)
	}
	return Judge(Trial{Channel: s.Channel, Settings: s.healthSettings, Reports: s.Reports(), Now: s.Now, Unchanged: s.unchanged, Bystanders: s.bystanders, shares: s.shares})
}

// simulateTraffic returns the first verdict against the new code, or the last verdict.
func (s *shop) simulateTraffic(d time.Duration) (h *Health) {
	for second := range int(d.Seconds()) {
		if s.onEachSecond != nil {
			s.onEachSecond()
		}
		if s.SimulateSecond(s.requestsPerSecond, s.sendRequest); second%5 == 4 {
			if h = s.healthVerdict(); h != nil && h.State == Worse {
				break
			}
		}
	}
	return h
}

// simulateRelease runs a minute of the old code alone, and then each share for two minutes.
func (s *shop) simulateRelease(percents ...int) (h *Health) {
	s.simulateTraffic(time.Minute)
	for _, percent := range percents {
		s.SetBlueShare(percent)
		if h = s.simulateTraffic(2 * time.Minute); h.State == Worse {
			break
		}
	}
	return h
}

func (s *shop) setNewCodeFailureRate(part float64) {
	s.paymentResult = func(c sdk.Color, _ string) (bool, time.Duration) {
		return c == blue && s.trueWithProbability(part), normalLatency
	}
}

func (s *shop) setPaymentLatencies(old, is time.Duration) {
	s.paymentResult = func(c sdk.Color, _ string) (bool, time.Duration) {
		return false, sdk.PerColor[time.Duration]{Blue: is, Green: old}.Of(c)
	}
}

// addBackgroundWork counts work on one colour of order once a second, while that colour has a share.
func (s *shop) addBackgroundWork(kind outcome.Kind, name string, color func() sdk.Color, fails sdk.PerColor[float64]) {
	s.onEachSecond = func() {
		if c := color(); c != sdk.Neutral {
			s.RandomProcess("order", c).Count(kind, name, c, s.Rand.Uint32(), s.trueWithProbability(fails.Of(c)), normalLatency)
		}
	}
}

// jobColor returns the colour that runs the jobs.
func (s *shop) jobColor() sdk.Color {
	if s.Channel.Share.Green == 0 {
		return blue
	}
	return green
}

func wantVerdict(t *testing.T, h *Health, pattern string) {
	t.Helper()
	if h == nil || !regexp.MustCompile("^"+strings.ReplaceAll(pattern, "#", `[\d,.]+`)+"$").MatchString(h.String()) {
		t.Errorf("got  %v\nwant %s", h, pattern)
	}
}

func TestHealthVerdictForEachScenario(t *testing.T) {
	const passedOn = "; failures propagated by the callers order, gateway"
	const healthy = "healthy after # requests on blue, for # of # changed services; # of # operations"
	for name, tt := range map[string]struct {
		change func(s *shop)
		shares []int
		want   string
	}{
		"it is extremely slow at a small share": {func(s *shop) { s.setPaymentLatencies(normalLatency, 2*time.Second) }, []int{4}, "worse: payment.* or longer .*"},
		"one host fails":                        {func(s *shop) { s.sickPayment = s.ProcessesOf("payment", blue)[0] }, []int{25}, `different: payment.* on green; only on host-\w+` + passedOn},
		"the same code":                         {func(*shop) {}, []int{10, 100}, healthy},
		"all methods fail": {
			func(s *shop) { s.setNewCodeFailureRate(0.5) }, []int{50}, "worse: payment: # of # calls failed on blue, 0 of # on green" + passedOn,
		},
		"one method fails": {func(s *shop) {
			s.paymentResult = func(c sdk.Color, m string) (bool, time.Duration) { return c == blue && m == "Refund", normalLatency }
		}, []int{10}, "worse: payment Refund: # of # calls failed on blue, 0 of # on green" + passedOn},
		"a retry hides the failures": {
			func(s *shop) { s.setNewCodeFailureRate(0.2); s.orderRetriesFailures = true }, []int{25}, `worse: payment ?\w*: # of # calls failed on blue, 0 of # on green`,
		},
		"it hangs": {func(s *shop) { s.newPaymentHangs = true }, []int{10}, "worse: payment: # of # incoming calls failed on blue, 0 of # on green" + passedOn},
		"it is slow": {
			func(s *shop) { s.setPaymentLatencies(normalLatency, 3*normalLatency) }, []int{25, 25},
			`worse: payment ?\w*: # of # timed calls took #ms or longer on blue, # of # on green` + passedOn,
		},
		"it is a little slower":     {func(s *shop) { s.setPaymentLatencies(normalLatency, normalLatency*5/4) }, []int{50, 100}, healthy},
		"it is slower, but fast":    {func(s *shop) { s.setPaymentLatencies(time.Millisecond/2, 2*time.Millisecond) }, []int{50, 100}, healthy},
		"it is better":              {func(s *shop) { s.setPaymentLatencies(5*normalLatency, normalLatency) }, []int{50, 100}, healthy},
		"it gets all at once":       {func(s *shop) { s.setNewCodeFailureRate(0.2) }, []int{100}, `different: payment ?\w*: # of # calls failed on blue, 0 of # on green earlier` + passedOn},
		"too few requests":          {func(s *shop) { s.requestsPerSecond = 2 }, []int{10}, "undecided after # requests on blue; 3 of 3 operations"},
		"no requests":               {func(s *shop) { s.requestsPerSecond = 0 }, []int{50}, "no evidence: there are no requests on blue and green to compare"},
		"users are assigned by key": {func(s *shop) { s.Channel.Key = "user" }, []int{50}, healthy + "; users are assigned by key, so the colours may get different kinds of requests"},
		"the old code fails 80 %, the new one always": {func(s *shop) {
			s.paymentResult = func(c sdk.Color, _ string) (bool, time.Duration) {
				return c == blue || s.trueWithProbability(0.8), normalLatency
			}
		}, []int{50}, `worse: payment ?\w*: # of # calls failed on blue, # of # on green.*`},
		"it fails only under the whole load": {func(s *shop) {
			s.paymentResult = func(c sdk.Color, _ string) (bool, time.Duration) {
				return s.jobColor() == blue && s.trueWithProbability(0.2), normalLatency
			}
		}, []int{10, 50, 100}, `different: payment ?\w*: # of # calls failed on blue, 0 of # on green earlier` + passedOn},
		"an outage begins on both and lasts while the new code has everything": {func(s *shop) {
			begin := s.Now.Add(100 * time.Second)
			s.paymentResult = func(sdk.Color, string) (bool, time.Duration) {
				return s.Now.After(begin) && s.trueWithProbability(0.3), normalLatency
			}
		}, []int{50, 100}, "(healthy|undecided) after .*"},
		"one process reports no counts": {
			func(s *shop) { s.ProcessesOf("payment", green)[0].HasNoCounts = true }, []int{50},
			"no evidence: processes of payment report no counts; they are missing, or their reports cannot be read",
		},
		"the callers see a service without counts fail": {func(s *shop) {
			for _, p := range append(s.ProcessesOf("payment", blue), s.ProcessesOf("payment", green)...) {
				p.HasNoCounts = true
			}
			s.setNewCodeFailureRate(0.3)
		}, []int{25}, "worse: payment: # of # incoming calls failed on blue, 0 of # on green" + passedOn},
		"one clock is 8 hours ahead": {
			func(s *shop) {
				s.ProcessesOf("payment", green)[0].ClockSkew = 8 * time.Hour
				s.setNewCodeFailureRate(0.3)
			}, []int{25}, "worse: payment.*",
		},
		"a consumer group fails": {func(s *shop) {
			s.addBackgroundWork(outcome.Message, "invoices", func() sdk.Color { return sdk.Colors[s.Rand.IntN(2)] }, sdk.PerColor[float64]{Blue: 0.9})
		}, []int{50, 50}, "worse: order invoices: # of # messages failed on blue, 0 of # on green"},
		"a job fails after it has moved": {
			func(s *shop) { s.addBackgroundWork(outcome.Job, "settle", s.jobColor, sdk.PerColor[float64]{Blue: 1}) }, []int{50, 100},
			"worse: order settle: # of # runs failed on blue, 0 of # on green earlier",
		},
		"a job fails as often as before": {
			func(s *shop) { s.addBackgroundWork(outcome.Job, "settle", s.jobColor, sdk.Both(0.3)) }, []int{50, 100}, "(healthy|undecided) after .*",
		},
		"a job that only the new code has": {func(s *shop) {
			s.addBackgroundWork(outcome.Job, "new", func() sdk.Color { return blue }, sdk.Both(0.05))
		}, []int{50, 100}, healthy},
		"a job that only the new code has fails": {func(s *shop) {
			s.addBackgroundWork(outcome.Job, "new", func() sdk.Color { return blue }, sdk.Both(0.5))
		}, []int{50, 100}, "worse: order new: # of # runs failed on blue; green has none to compare"},
		"the new code logs errors": {
			func(s *shop) { s.addBackgroundWork(outcome.Log, "", func() sdk.Color { return blue }, sdk.Both(1.0)) }, []int{50},
			"worse: order: # of # requests logged an error on blue, 0 of # on green",
		},
		"all processes log errors in the background": {func(s *shop) {
			s.addBackgroundWork(outcome.Log, "", func() sdk.Color { return sdk.Colors[s.Rand.IntN(2)] }, sdk.Both(1.0))
		}, []int{2, 10, 100}, healthy},
		"the plan tolerates it in the service, and so in its callers": {func(s *shop) {
			s.setPaymentLatencies(normalLatency, 3*normalLatency)
			s.healthSettings = &plan.Health{Services: map[string]plan.Tolerance{"payment": {LatencyRatio: 4}}}
		}, []int{50, 100}, healthy},
		"the plan tolerates it in another service": {func(s *shop) {
			s.setPaymentLatencies(normalLatency, 3*normalLatency)
			s.healthSettings = &plan.Health{Services: map[string]plan.Tolerance{"order": {LatencyRatio: 4}}}
		}, []int{50, 50}, "worse: payment.*"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(1)
			tt.change(s)
			wantVerdict(t, s.simulateRelease(tt.shares...), tt.want)
		})
	}
}

// TestVerdictBlamesLastServiceInCallChain: all three services see the same failures, and any of them may reach the
// threshold first.
func TestVerdictBlamesLastServiceInCallChain(t *testing.T) {
	for seed := range uint64(12) {
		s := newShop(seed)
		s.setNewCodeFailureRate(0.1)
		if h := s.simulateRelease(5, 25); h.State != Worse || h.Findings[0].Service != "payment" || h.Findings[0].IsPassedOn {
			t.Errorf("seed %d: got %v", seed, h)
		}
	}
}

// TestMissingReportsDoNotCauseAbort hides random processes during an outage behind both colours.
func TestMissingReportsDoNotCauseAbort(t *testing.T) {
	for seed := range uint64(4) {
		s := newShop(seed)
		begin := s.Now.Add(150 * time.Second)
		s.paymentResult = func(sdk.Color, string) (bool, time.Duration) {
			return s.Now.After(begin) && s.trueWithProbability(0.3), normalLatency
		}
		s.onEachSecond = func() {
			for _, p := range s.Processes {
				p.IsCutOff = s.Now.After(begin) && s.trueWithProbability(0.5)
			}
		}
		if h := s.simulateRelease(10, 50); h.State == Worse {
			t.Errorf("seed %d: got %v", seed, h)
		}
		for _, p := range s.Processes {
			p.IsCutOff = true
		}
		h := Judge(Trial{Channel: s.Channel, New: blue, Reports: s.Reports(), Now: s.Now})
		wantVerdict(t, h, "no evidence: processes of order, payment report no counts.*")
	}
}

// TestNewCodeIsFoundWithoutAPlan follows a channel that is moved by hand.
func TestNewCodeIsFoundWithoutAPlan(t *testing.T) {
	s := newShop(1)
	if h := s.simulateTraffic(time.Minute); h != nil {
		t.Errorf("while blue is out: got %v, want no verdict", h)
	}
	s.SetBlueShare(50)
	wantVerdict(t, s.simulateTraffic(2*time.Minute), "healthy after # requests on blue, for 2 of 2 changed services; 3 of 3 operations")
	s.SetBlueShare(100)
	s.Publish(func(ch *sdk.Channel) { ch.Stage.Green = sdk.Out })
	s.simulateTraffic(time.Minute)
	s.Publish(func(ch *sdk.Channel) { ch.Stage.Green = sdk.Registered })
	if h := s.healthVerdict(); h != nil {
		t.Errorf("after both colours were deployed: got %v, want no verdict", h)
	}
}

func TestEachStepNeedsItsOwnHealthyRequests(t *testing.T) {
	s := newShop(1)
	if h := s.simulateRelease(25); !h.IsStepCleared {
		t.Errorf("after two minutes: got %+v", h)
	}
	s.SetBlueShare(50)
	if h := s.healthVerdict(); h.State != Healthy || h.IsStepCleared {
		t.Errorf("at the start of the next step: got %+v", h)
	}
}

func TestLoadsAreSummedPerServiceAndColor(t *testing.T) {
	s := newShop(1)
	s.healthSettings, s.requestsPerSecond = &plan.Health{Tolerance: plan.Tolerance{LatencyRatio: 100, FailureMargin: new(plan.Percent(5000))}}, 100
	s.paymentResult = func(c sdk.Color, _ string) (bool, time.Duration) {
		if s.trueWithProbability(0.05) {
			return false, time.Second
		}
		return c == blue && s.trueWithProbability(0.2), normalLatency
	}
	s.simulateRelease(25)
	lastMinute := func(service string, color sdk.Color, now time.Time) Load {
		traffic := ReadTraffic(s.Channel, s.Reports(), now)
		return traffic.services[service].sum(color, outcome.SlotOf(traffic.From), outcome.SlotOf(traffic.Until)).toLoad()
	}
	newCode, oldCode := lastMinute("payment", blue, s.Now), lastMinute("payment", green, s.Now)
	for name, c := range map[string]struct{ got, want float64 }{
		"rate of blue": {newCode.Rate, 25}, "rate of green": {oldCode.Rate, 75}, "whole requests": {lastMinute("", green, s.Now).Rate, 75},
		"failed": {newCode.Failed, 0.19}, "p50": {oldCode.P50.Seconds(), 0.022}, "p99": {oldCode.P99.Seconds(), 1.4},
	} {
		if math.Abs(c.got/c.want-1) > 0.2 {
			t.Errorf("%s: got %g, want about %g", name, c.got, c.want)
		}
	}
	if l := lastMinute("order", green, s.Now); l.Failed != 0 || !math.IsNaN(l.Logged) {
		t.Errorf("green of order: got %+v, want no failures, and unknown logs", l)
	}
	if l := lastMinute("order", green, s.Now.Add(100*time.Second)); l.Rate != 0 || l.P50 != 0 {
		t.Errorf("100 s after the last report: got %+v, want no requests", l)
	}
}

func TestLoadOfAProcessWithoutCountsIsUnknown(t *testing.T) {
	s := newShop(1)
	r := sdk.Report{Identity: s.ProcessesOf("order", blue)[0].Identity, At: s.Now, Channels: []sdk.ChannelReport{{
		Channel: "checkout", Load: sdk.Load{Started: sdk.PerColor[float64]{Blue: 10}},
	}}}
	if got := ReadTraffic(s.Channel, []sdk.Report{r}, s.Now).LoadAt("order", s.Now).Blue; !math.IsNaN(got.Rate) || !math.IsNaN(got.Failed) {
		t.Errorf("got %+v, want unknown figures", got)
	}
}

func TestDetectableFailureRateDependsOnRampAndTraffic(t *testing.T) {
	for _, tt := range []struct {
		ramp       string
		rate, want float64
	}{
		{"{steps: doubling, hold: 2m}", 100, 0.005}, // as in TestAbortRatesOfSimulatedReleases
		{"{steps: doubling, hold: auto}", 100, 0.01},
		{"{steps: doubling, hold: 2m}", 10_000, 0.005},
		{"{steps: [50], hold: 1m}", 5, 0.2},
		{"{steps: [1], hold: 1m}", 1, 0},
		{"{steps: doubling, hold: 0s}", 1000, 0},
		{"{steps: doubling, hold: auto}", 0, 0},
	} {
		p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: green\ndeploy: {manual: true}\nramp: " + tt.ramp)
		if err != nil {
			t.Fatal(err)
		}
		if got := Detectable(p, "order", tt.rate, 5); got != tt.want {
			t.Errorf("%s at %g requests a second: got %g, want %g", tt.ramp, tt.rate, got, tt.want)
		}
	}
}
