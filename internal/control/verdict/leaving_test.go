package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// leavingCase describes requests that go from the gateway through order to payment. The numbers are parts of them.
type leavingCase struct {
	impatient float64 // on both colours
	// These apply to the new code of payment. A late answer reaches order, because nothing cancels its call.
	hangs, isLate, fails, cuts, cutsMidway, losesHedge float64
	// dropsOptional is the part of its calls that order cancels on the new colour, while its own client waits.
	dropsOptional float64
	// failsIfCanceled means that payment answers such a cancellation with an error.
	failsIfCanceled bool
	// callsBank means that payment calls a further service.
	callsBank             bool
	unchanged, bystanders []string
	// lacksMidway means that the processes of the old code count deliveries, but no answers that are cut midway.
	lacksMidway bool
	// isGRPC means that the adapter counts a cancelled attempt as a success, before its correction.
	isGRPC bool
	expect []string
	want   string
	// wantNote is a part of a note.
	wantNote string

	hasFailedPlainly bool // in any verdict
}

func (c *leavingCase) send(s *shop, color sdk.Color, seed uint32) {
	happens := func(part float64) bool { return color == blue && s.trueWithProbability(part) }
	gateway, order, payment := s.RandomProcess("gateway", sdk.Neutral), s.RandomProcess("order", color), s.RandomProcess("payment", color)
	isCanceled := s.trueWithProbability(c.impatient) || happens(c.hangs)
	hasFailed := !isCanceled && happens(c.fails)
	cancel := func(caller *fleetsim.Process, callee string, isBlamed bool) {
		r := outcome.Request{Kind: outcome.Attempt, Color: outcome.Color(color), Name: callee, Seed: seed, HasFailed: !c.isGRPC}
		caller.Counts().CountCanceledAttempt(&r, isBlamed)
	}
	if happens(c.losesHedge) {
		cancel(order, "payment", false)
	}
	if c.callsBank {
		payment.Count(outcome.Attempt, "bank", color, seed, false, 0)
		s.RandomProcess("bank", color).Count(outcome.Call, "Book", color, seed, false, normalLatency)
	}
	isDropped := c.dropsOptional > 0 && !hasFailed && happens(c.dropsOptional)
	switch {
	case isCanceled:
		cancel(order, "payment", true)
		cancel(gateway, "order", true)
	case isDropped:
		cancel(order, "payment", true)
		gateway.Count(outcome.Attempt, "order", color, seed, false, 0)
	default:
		order.Count(outcome.Attempt, "payment", color, seed, hasFailed, 0)
		gateway.Count(outcome.Attempt, "order", color, seed, hasFailed, 0)
	}
	switch {
	case happens(c.cuts):
		payment.Count(outcome.Call.Cut(), "Charge", color, seed, true, normalLatency)
	case happens(c.cutsMidway):
		payment.Count(outcome.Call.Midway(), "Charge", color, seed, true, normalLatency)
	default:
		payment.Count(outcome.Call, "Charge", color, seed, hasFailed || isDropped && c.failsIfCanceled, normalLatency)
	}
	order.Count(outcome.Call, "Place", color, seed, hasFailed, normalLatency)
	gateway.Count(outcome.Entry, "", color, seed, hasFailed, normalLatency)
	if isCanceled || happens(c.isLate) {
		gateway.Counts().CountLeft(outcome.Color(color), seed)
	}
}

// judge returns the first verdict against the new code, or that after five minutes at equal shares.
func (c *leavingCase) judge(seed uint64) (h *Health) {
	s := newShop(seed)
	if c.callsBank {
		s.Fleet = fleetsim.New(seed, s.Now, 2, "order", "payment", "bank")
	}
	s.healthSettings, s.unchanged, s.bystanders = &plan.Health{Expect: c.expect}, c.unchanged, c.bystanders
	for _, p := range s.Processes {
		p.LacksMidway = c.lacksMidway && p.Color == green
	}
	s.SetBlueShare(50)
	for second := range 300 {
		if s.SimulateSecond(20, func(color sdk.Color, seed uint32) { c.send(s, color, seed) }); second%10 == 9 {
			h = s.healthVerdict()
			if c.hasFailedPlainly = c.hasFailedPlainly || h.FailsPlainly; h.State == Worse {
				break
			}
		}
	}
	return h
}

func TestClientsThatLeaveAreCompared(t *testing.T) {
	const (
		healthy = "healthy .*"
		hangs   = "worse: payment: callers cancelled # of # incoming calls before the answer on blue, # of # on green; .*callers order, gateway"
		fails   = `worse: payment ?\w*: # of # (incoming )?calls failed on blue, 0 of # on green.*`
	)
	for name, c := range map[string]leavingCase{
		"a service hangs":                     {hangs: 0.04, want: hangs},
		"a service hangs behind gRPC":         {hangs: 0.04, isGRPC: true, want: hangs},
		"answers come late":                   {isLate: 0.04, want: "worse: gateway: the clients of # of # requests left before the answer on blue, 0 of # on green"},
		"answers are cut":                     {cuts: 0.04, want: fails},
		"answers are cut midway":              {cutsMidway: 0.04, want: fails},
		"the old code cannot count those":     {cutsMidway: 0.1, lacksMidway: true, want: healthy},
		"but it counts other cut answers":     {cuts: 0.04, lacksMidway: true, want: fails},
		"impatient clients":                   {impatient: 0.1, want: healthy},
		"impatient clients hide no errors":    {impatient: 0.15, fails: 0.04, want: fails},
		"more hedges":                         {losesHedge: 0.3, want: healthy},
		"a declared longer poll":              {hangs: 0.2, expect: []string{"payment Canceled"}, want: healthy},
		"declared late answers":               {isLate: 0.2, expect: []string{"order left"}, want: healthy},
		"a declaration excuses no errors":     {fails: 0.04, expect: []string{"payment Canceled"}, want: fails},
		"nor a service that it does not name": {hangs: 0.2, expect: []string{"order left"}, want: "worse: payment: callers cancelled .*"},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(3) {
				wantVerdict(t, c.judge(seed), c.want)
			}
		})
	}
}

func TestCanceledCallsToUnchangedCodeAreOnlyANote(t *testing.T) {
	const (
		healthy  = "healthy .*"
		canceled = "payment: callers cancelled"
	)
	payment := []string{"payment"}
	for name, c := range map[string]leavingCase{
		"a faster caller":           {dropsOptional: 0.3, unchanged: payment, want: healthy, wantNote: canceled},
		"a faster caller of gRPC":   {dropsOptional: 0.3, unchanged: payment, isGRPC: true, want: healthy, wantNote: canceled},
		"the service has changed":   {dropsOptional: 0.3, unchanged: []string{"order"}, want: "worse: " + canceled + " .*"},
		"its callee has changed":    {dropsOptional: 0.3, unchanged: payment, callsBank: true, want: "worse: " + canceled + " .*"},
		"its callee is unchanged":   {dropsOptional: 0.3, unchanged: []string{"payment", "bank"}, callsBank: true, want: healthy, wantNote: canceled},
		"it answers with an error":  {dropsOptional: 0.3, unchanged: payment, failsIfCanceled: true, want: healthy, wantNote: canceled},
		"it also fails other calls": {dropsOptional: 0.3, unchanged: payment, fails: 0.04, want: "worse: .* failed on blue.*"},
		"it also cuts answers":      {dropsOptional: 0.04, unchanged: payment, cuts: 0.3, want: "worse: .* failed on blue.*"},
		"clients leave":             {hangs: 0.04, unchanged: payment, want: "worse: " + canceled + " .*"},
		"clients leave a bystander": {
			hangs: 0.2, unchanged: []string{"order", "payment"}, bystanders: []string{"order", "payment"}, want: "different: " + canceled + " .*",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := c.judge(1)
			wantVerdict(t, h, c.want)
			if c.wantNote != "" && !slices.ContainsFunc(h.Notes, func(f Finding) bool { return strings.Contains(f.String(), c.wantNote) }) {
				t.Errorf("got the notes %v, want one with %q", h.Notes, c.wantNote)
			}
		})
	}
}

func TestExcusedCancellationsMakeNoSuspicionPlain(t *testing.T) {
	c := leavingCase{dropsOptional: 0.5, failsIfCanceled: true, unchanged: []string{"payment"}, isLate: 0.03}
	if h := c.judge(1); h.State != Worse || c.hasFailedPlainly {
		t.Errorf("got %v; a tenth of the requests has seemed to fail: %t; want a small fault", h, c.hasFailedPlainly)
	}
}
