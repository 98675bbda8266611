package verdict

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// neighborhood is a release of order, which answers without the results of its neighbour stock.
type neighborhood struct {
	*fleetsim.Fleet
	stock     *fleetsim.Process
	isBlocked bool // the ordered queue of stock
}

func newNeighborhood(seed uint64, references string) *neighborhood {
	n := &neighborhood{Fleet: fleetsim.New(seed, time.Unix(1_800_000_000, 0), 1, "order")}
	for _, color := range sdk.Colors {
		n.RandomProcess("order", color).Sections = map[string][]json.RawMessage{inventory.Section: {json.RawMessage(`{"references":["` + references + `"]}`)}}
	}
	n.stock = n.Start("stock", sdk.Neutral)
	return n
}

// call counts a call of stock that fails with a chance.
func (n *neighborhood) call(operation string, color sdk.Color, seed uint32, chance float64) {
	n.stock.HandleForSender(outcome.Request{Kind: outcome.Call, Color: outcome.Color(color), Name: operation, Seed: seed, HasFailed: n.Rand.Float64() < chance})
}

// send counts a message in an ordered queue, which the first failure blocks. Each further request stands for a retry.
func (n *neighborhood) send(color sdk.Color, seed uint32) {
	r := outcome.Request{Kind: outcome.Message, Color: outcome.Color(color), Name: outcome.MessageOperation("stock", "orders", true), Seed: seed}
	if r.IsRetry = n.isBlocked; r.IsRetry {
		r.Color = outcome.Color(blue)
	}
	n.isBlocked = n.isBlocked || color == blue
	r.HasFailed = n.isBlocked
	n.stock.HandleForSender(r)
}

// ramp returns the most severe verdict of a ramp, and the last one.
func (n *neighborhood) ramp(t *testing.T, work func(n *neighborhood, color sdk.Color, seed uint32)) (worst, last *Health) {
	var m Monitor
	for _, percent := range []int{0, 10, 25, 50} {
		if percent > 0 {
			n.SetBlueShare(percent)
		}
		for second := range 40 {
			n.SimulateSecond(20, func(color sdk.Color, seed uint32) {
				n.RandomProcess("order", color).Count(outcome.Call, "Place", color, seed, false, time.Millisecond)
				work(n, color, seed)
			})
			if second%5 != 0 || percent == 0 {
				continue
			}
			reports := n.Reports()
			isStock := func(r sdk.Report) bool { return r.Identity.Service == "stock" }
			at := slices.IndexFunc(reports, isStock)
			trial := Trial{Channel: n.Channel, New: blue, Neighbors: []sdk.Report{reports[at]}, Now: n.Now}
			trial.Reports = slices.Delete(reports, at, at+1)
			if last = m.Judge(t.Context(), trial, nil, nil); worst == nil || len(last.Findings) > 0 && (len(worst.Findings) == 0 || last.State == Worse) {
				worst = last
			}
			if last.State == Worse {
				return last, last
			}
		}
	}
	return worst, last
}

// failsOnBlue returns work in which calls fail with one chance for each colour.
func failsOnBlue(operation string, onBlue, onGreen float64) func(*neighborhood, sdk.Color, uint32) {
	return func(n *neighborhood, color sdk.Color, seed uint32) {
		n.call(operation, color, seed, sdk.PerColor[float64]{Blue: onBlue, Green: onGreen}.Of(color))
	}
}

func TestFailuresOfANeighborConvictTheNewCode(t *testing.T) {
	for seed := range uint64(10) {
		for _, chances := range [][2]float64{{1, 0}, {0.3, 0.01}, {0.8, 0.2}} {
			h, _ := newNeighborhood(seed, "stock").ramp(t, failsOnBlue("Reserve", chances[0], chances[1]))
			if h.State != Worse || !strings.HasPrefix(h.String(), "worse: stock Reserve, a neighbour of order: ") || h.Services["order"] != Worse {
				t.Errorf("seed %d, %v: got %q with the services %v, want a conviction that names both services", seed, chances, h, h.Services)
			}
		}
	}
}

// A process counts a failed request once, but each attempt may reach another process. Another seed has the same effect.
func TestRetriesOfCallsThatAlwaysFailConvictNoCode(t *testing.T) {
	for seed := range uint64(10) {
		n := newNeighborhood(seed, "stock")
		h, _ := n.ramp(t, func(n *neighborhood, color sdk.Color, seed uint32) {
			if isHard := n.Rand.IntN(12) == 0; !isHard {
				n.call("Reserve", color, seed, 0)
				return
			}
			for attempt := range (sdk.PerColor[uint32]{Blue: 5, Green: 1}).Of(color) {
				n.call("Reserve", color, seed+attempt, 1)
			}
		})
		if len(h.Findings) > 0 {
			t.Errorf("seed %d: got %q, want no finding", seed, h)
		}
	}
}

func TestMoreCallsExcuseNoNewFailures(t *testing.T) {
	for seed := range uint64(10) {
		h, _ := newNeighborhood(seed, "stock").ramp(t, func(n *neighborhood, color sdk.Color, seed uint32) {
			for range (sdk.PerColor[int]{Blue: 3, Green: 1}).Of(color) {
				failsOnBlue("Reserve", 0.3, 0.01)(n, color, seed)
			}
		})
		if h.State != Worse {
			t.Errorf("seed %d: got %q, want a conviction", seed, h)
		}
	}
}

func TestOtherDifferencesOfANeighborHoldNoStep(t *testing.T) {
	for name, tt := range map[string]struct {
		references string
		work       func(n *neighborhood, color sdk.Color, seed uint32)
		isNoted    bool
	}{
		"it is flaky":                  {"stock", failsOnBlue("Reserve", 0.2, 0.2), false},
		"it names no operation":        {"stock", failsOnBlue("", 1, 0), false},
		"the channel does not call it": {"pay", failsOnBlue("Reserve", 1, 0), false},
		"only the new code calls a flaky operation": {"stock", func(n *neighborhood, color sdk.Color, seed uint32) {
			if n.call("Reserve", color, seed, 0); color == blue {
				n.call("Suggest", color, seed, 0.5)
			}
		}, false},
		"a cache answers the easy calls": {"stock", func(n *neighborhood, color sdk.Color, seed uint32) {
			if isHard := seed%10 == 0; isHard {
				n.call("Reserve", color, seed, 1)
			} else if color != blue || seed%10 == 1 {
				n.call("Reserve", color, seed, 0)
			}
		}, true},
		"it rejects the calls": {"stock", func(n *neighborhood, color sdk.Color, seed uint32) {
			code := sdk.PerColor[string]{Blue: "400", Green: "200"}.Of(color)
			n.stock.HandleForSender(outcome.Request{Kind: outcome.Call, Color: outcome.Color(color), Name: "Reserve", Seed: seed, Code: code})
		}, true},
	} {
		for seed := range uint64(10) {
			worst, last := newNeighborhood(seed, tt.references).ramp(t, tt.work)
			if len(worst.Findings) > 0 || last.State != Healthy || tt.isNoted && !strings.Contains(last.String(), "note: stock Reserve, a neighbour of order") {
				t.Errorf("%s, seed %d: got %q and at last %q; want no finding, and a note: %t", name, seed, worst, last, tt.isNoted)
			}
		}
	}
}

// A gray rule sends a tenth of the users to blue. Their calls have always failed, or fail only with the new code.
func TestGrayRuleThatMovesFailuresConvictsNoCode(t *testing.T) {
	for _, hasAlwaysFailed := range []bool{true, false} {
		for seed := range uint64(10) {
			n := newNeighborhood(seed, "stock")
			n.Channel.Entry = []sdk.EntryRule{{Name: "large-tenants", Color: blue}}
			worst, _ := n.ramp(t, func(n *neighborhood, color sdk.Color, seed uint32) {
				switch isSelected := seed%10 == 0; {
				case !isSelected:
					n.call("Reserve", color, seed, 0)
				case n.Channel.Share.Blue > 0:
					n.call("Reserve", blue, seed, 1)
				case hasAlwaysFailed:
					n.call("Reserve", color, seed, 1)
				}
			})
			if hasAlwaysFailed && len(worst.Findings) > 0 || !hasAlwaysFailed && worst.State != Worse {
				t.Errorf("seed %d: got %q, want a conviction: %t", seed, worst, !hasAlwaysFailed)
			}
		}
	}
}

// One message can prove nothing, but the release must not complete while it blocks the queue.
func TestMessageOfTheNewCodeThatBlocksAQueueHoldsTheStep(t *testing.T) {
	for seed := range uint64(10) {
		_, last := newNeighborhood(seed, "stock").ramp(t, (*neighborhood).send)
		if last.State != Undecided || last.IsStepCleared || !strings.Contains(last.String(), "a neighbour of order: 1 of 1 messages failed for blue") {
			t.Errorf("seed %d: got %q, want a suspicion", seed, last)
		}
	}
}

func TestLateReportOfANeighborDoesNotConvictAFix(t *testing.T) {
	n := newNeighborhood(1, "stock")
	if h, _ := n.ramp(t, failsOnBlue("Reserve", 1, 0)); h.State != Worse {
		t.Fatalf("got %q, want a conviction of the first version", h)
	}
	n.Publish(func(ch *sdk.Channel) { ch.Share, ch.Stage.Blue = sdk.PerColor[int]{Green: 1}, sdk.Out })
	late := slices.DeleteFunc(n.Reports(), func(r sdk.Report) bool { return r.Identity.Service != "stock" })
	n.Kill(n.stock)
	n.SimulateSecond(0, nil)
	n.Publish(func(ch *sdk.Channel) { ch.Stage.Blue = sdk.Registered })
	if h := Judge(Trial{Channel: n.Channel, New: blue, Reports: n.Reports(), Neighbors: late, Now: n.Now}); len(h.Findings)+len(h.Notes) > 0 {
		t.Errorf("got %q, want nothing about the first version", h)
	}
}
