package decide

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/gate/internal/aggregate"
	"github.com/bluegreen-go/bluegreen/control/gate/internal/compare"
	"github.com/bluegreen-go/bluegreen/control/gate/internal/explain"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newSignal(level compare.Level, harm compare.Harm, cause explain.Cause, consent explain.Consent, b basis) explain.Explained {
	s := compare.Signal{Level: level, Harm: harm, IsAgainstPast: b != present, FollowsShare: b != otherPast}
	return explain.Explained{Signal: s, Cause: cause, Consent: consent, Origin: explain.Release}
}

func TestTableForAllSignals(t *testing.T) {
	used := map[int]bool{}
	for harm := compare.Breakage; harm <= compare.Unrelated; harm *= 2 {
		for cause := explain.Code; cause <= explain.Local; cause *= 2 {
			for consent := explain.Undeclared; consent <= explain.Intended; consent *= 2 {
				for b := present; b <= otherPast; b *= 2 {
					for level := compare.Weak; level <= compare.Proven; level++ {
						s := newSignal(level, harm, cause, consent, b)
						for ; s.Origin <= explain.Bystander; s.Origin *= 2 {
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

func checkInvariants(t *testing.T, s explain.Explained) {
	t.Helper()
	f, weaker := applyTable(s, true), s
	weaker.Level--
	for name, holds := range map[string]bool{
		"only weak signals are ignored":        (f.State == Ignored) == (s.Level == compare.Weak),
		"a conviction needs proof":             f.State != Worse || s.Level == compare.Proven,
		"another cause prevents a conviction":  f.State != Worse || s.Cause == explain.Code,
		"a bystander convicts no code":         f.State != Worse || s.Origin == explain.Release,
		"no question is repeated":              f.State != Different || s.Consent == explain.Undeclared,
		"only the past needs a retest":         f.retestPercent == 0 || s.IsAgainstPast,
		"a retest needs a runner":              applyTable(s, false).retestPercent == 0,
		"more evidence never lowers the state": applyTable(weaker, true).State <= f.State,
	} {
		if !holds {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}

func TestRetestForFailuresComesBeforeThatForSlowness(t *testing.T) {
	slow := newSignal(compare.Likely, compare.Slowness, explain.Code, explain.Undeclared, retestablePast)
	failing := newSignal(compare.Plain, compare.Breakage, explain.Code, explain.Undeclared, retestablePast)
	for want, signals := range map[int][]explain.Explained{retest.ForSlowness: {slow}, retest.ForFailures: {slow, failing, slow}} {
		if got := Decide(&aggregate.Fleet{Channel: &sdk.Channel{}}, signals, true).RetestPercent; got != want {
			t.Errorf("got %d %%, want %d %%", got, want)
		}
	}
}

func TestGatewayWithUnknownCallsIsNotTheCause(t *testing.T) {
	gateway := newSignal(compare.Proven, compare.Breakage, explain.Code, explain.Undeclared, present)
	order := newSignal(compare.Suspect, compare.Breakage, explain.Code, explain.Undeclared, present)
	gateway.Service, gateway.Strength, order.Service, order.Strength = "gateway", 8.6, "order", 8.3
	found := Decide(&aggregate.Fleet{Channel: &sdk.Channel{Services: []string{"order"}}}, []explain.Explained{gateway, order}, true).Findings
	if len(found) != 2 || found[0].Service != "order" || !found[1].IsPassedOn {
		t.Errorf("got %+v, want order as the cause, and the gateway as its caller", found)
	}
}
