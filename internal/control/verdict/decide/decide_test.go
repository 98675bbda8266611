package decide

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newSignal(level compare.Level, harm compare.Harm, cause compare.Cause, consent compare.Consent, b basis) compare.Signal {
	s := compare.Signal{Level: level, Harm: harm, IsAgainstPast: b != present, FollowsShare: b != otherPast}
	s.Cause, s.Consent, s.Origin = cause, consent, compare.Release
	return s
}

func TestTableForAllSignals(t *testing.T) {
	used := map[int]bool{}
	for harm := compare.Breakage; harm <= compare.Unrelated; harm *= 2 {
		for cause := compare.Code; cause <= compare.Local; cause *= 2 {
			for consent := compare.Undeclared; consent <= compare.Intended; consent *= 2 {
				for b := present; b <= otherPast; b *= 2 {
					for level := compare.Weak; level <= compare.Proven; level++ {
						s := newSignal(level, harm, cause, consent, b)
						for ; s.Origin <= compare.Neighbor; s.Origin *= 2 {
							used[slices.IndexFunc(table, func(r rule) bool { return r.matches(&s, b) })] = true
							checkInvariants(t, s)
						}
					}
				}
			}
		}
	}
	for i, r := range table {
		if !used[i] {
			t.Errorf("earlier rows hide %+v", r)
		}
	}
}

func checkInvariants(t *testing.T, s compare.Signal) {
	t.Helper()
	weaker := s
	weaker.Level--
	state, retest := applyTable(&s, true)
	weakerState, _ := applyTable(&weaker, true)
	_, retestWithoutRunner := applyTable(&s, false)
	for name, holds := range map[string]bool{
		"only weak signals are ignored":            (state == compare.Ignored) == (s.Level == compare.Weak),
		"a conviction needs proof":                 state != compare.Worse || s.Level == compare.Proven,
		"another cause prevents a conviction":      state != compare.Worse || s.Cause == compare.Code,
		"a bystander convicts no code":             state != compare.Worse || s.Origin != compare.Bystander,
		"a neighbour asks no question":             state != compare.Different || s.Origin != compare.Neighbor,
		"only a neighbour's breakage stops a step": state <= compare.Note || s.Origin != compare.Neighbor || s.Harm == compare.Breakage && s.Level >= compare.Likely,
		"no question is repeated":                  state != compare.Different || s.Consent == compare.Undeclared,
		"only the past needs a retest":             retest == 0 || s.IsAgainstPast,
		"a retest needs a runner":                  retestWithoutRunner == 0,
		"more evidence never lowers the state":     weakerState <= state,
	} {
		if !holds {
			t.Errorf("%s: got the state %d for %+v", name, state, s)
		}
	}
}

func TestRetestForFailuresComesBeforeThatForSlowness(t *testing.T) {
	slow := newSignal(compare.Likely, compare.Slowness, compare.Code, compare.Undeclared, retestablePast)
	failing := newSignal(compare.Plain, compare.Breakage, compare.Code, compare.Undeclared, retestablePast)
	for want, signals := range map[finding.Symptom][]compare.Signal{finding.Slowness: {slow}, finding.Failures: {slow, failing, slow}} {
		if got := Decide(&aggregate.Fleet{Channel: &sdk.Channel{}}, signals, true).Retest; got != want {
			t.Errorf("got the symptom %d, want %d", got, want)
		}
	}
}

func TestGatewayWithUnknownCallsIsNotTheCause(t *testing.T) {
	gateway := newSignal(compare.Proven, compare.Breakage, compare.Code, compare.Undeclared, present)
	order := newSignal(compare.Suspect, compare.Breakage, compare.Code, compare.Undeclared, present)
	gateway.Service, gateway.Strength, order.Service, order.Strength = "gateway", 8.6, "order", 8.3
	found := Decide(&aggregate.Fleet{Channel: &sdk.Channel{Services: []string{"order"}}}, []compare.Signal{gateway, order}, true).Findings
	if len(found) != 2 || found[0].Service != "order" || !found[1].IsPassedOn {
		t.Errorf("got %+v, want order as the cause, and the gateway as its caller", found)
	}
}
