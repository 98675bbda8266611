package route

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// classify parses "service/color".
func classify(x string) view.Class {
	service, color, _ := strings.Cut(x, "/")
	c, _ := sdk.ParseColor(color)
	return view.Class{Service: service, Color: c}
}

// testProcess is a process with a list for each interface.
type testProcess struct {
	caller          sdk.Caller
	ch              *sdk.Channel
	lists           []*List[string]
	isListPartial   []bool
	registryDiffers bool // the registry differs from the list or is unavailable
}

func newTestProcess(caller string, stages string, lists ...string) *testProcess {
	who := classify(caller)
	s := &testProcess{caller: sdk.Caller{Service: who.Service, Color: who.Color}, ch: &sdk.Channel{
		Name: "checkout", State: sdk.Active, Services: []string{"gateway", "order"}, WhenEmpty: sdk.UseOther,
	}}
	s.setStages(stages)
	for range lists {
		s.lists, s.isListPartial = append(s.lists, &List[string]{}), append(s.isListPartial, false)
	}
	s.setInstanceLists(lists...)
	return s
}

// setStages sets stage and share of blue and green, as in "registered 0, full 1".
func (s *testProcess) setStages(stages string) {
	for i, text := range strings.Split(stages, ", ") {
		name, share, _ := strings.Cut(text, " ")
		var stage sdk.Stage
		_ = stage.UnmarshalText([]byte(name))
		s.ch.Stage = s.ch.Stage.With(sdk.Colors[i], stage)
		s.ch.Share = s.ch.Share.With(sdk.Colors[i], int(share[0]-'0'))
	}
}

func (s *testProcess) setInstanceLists(lists ...string) {
	for i, list := range lists {
		s.lists[i].Set(strings.Fields(list), classify)
	}
}

func (s *testProcess) blockers() string {
	blind, _ := Blind(s.ch, s.caller, s.lists, s.isListPartial, func(int, string, time.Time) bool { return !s.registryDiffers })
	return strings.Join(message.Strings(message.SortedSet(blind)), " ")
}

const (
	blueOpening         = "registered 0, full 1" // blue opens
	bothServing         = "consuming 1, full 1"
	greenWithoutShare   = "full 1, full 0" // green is about to close
	greenOnlyRegistered = "full 1, registered 0"
	greenOut            = "full 1, out 0"
)

// Lists lack a colour if only the new code or only the old code offers the interface.
func TestConvergenceWithInterfaceOfOnlyOneColor(t *testing.T) {
	for _, c := range []struct {
		name, caller, stages string
		lists                []string
		want, later          string // at once, and after a comparison with the registry
	}{
		{"new code calls a new interface", "gateway/blue", blueOpening, []string{"order/blue"}, "", ""},
		{"old code calls one that is dropped", "gateway/green", blueOpening, []string{"order/green"}, "", ""},
		{"new code calls one that is dropped", "gateway/blue", blueOpening, []string{"order/green", "order/blue"}, "order/blue", "order/blue"},
		{"a colour that is gone altogether", "gateway/blue", bothServing, []string{"order/green"}, "order/blue", "order/blue"},
		{"before its own colour closes, the other is looked for", "gateway/green", greenWithoutShare, []string{"order/green"}, "order/blue", ""},
		{"from outside, a new interface only", "shop/", blueOpening, []string{"order/blue"}, "order/green", ""},
		{"from outside, a new one besides", "shop/", blueOpening, []string{"order/blue order/green", "order/blue"}, "order/green", ""},
		{"from outside, one that is dropped besides", "shop/", blueOpening, []string{"order/blue order/green", "order/green"}, "order/blue", ""},
		{"from outside, blue may still be on its way", "shop/", blueOpening, []string{"order/green"}, "order/blue", "order/blue"},
		{"still listed", "shop/", greenOut, []string{"order/blue order/green"}, "order/green still listed", "order/green still listed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestProcess(c.caller, c.stages, c.lists...)
				s.registryDiffers = true
				if got := s.blockers(); got != c.want {
					t.Errorf("blind to %q at once, want %q", got, c.want)
				}
				time.Sleep(time.Hour)
				if got := s.blockers(); got != c.want {
					t.Errorf("blind to %q while the registry has something else, want %q", got, c.want)
				}
				s.registryDiffers = false
				if got := s.blockers(); got != c.later {
					t.Errorf("blind to %q in the end, want %q", got, c.later)
				}
			})
		})
	}
}

// A colour that a list has lost counts as missing until the colour was out.
func TestLostInstancesBlockConvergence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestProcess("shop/", bothServing, "order/blue order/green")
		check := func(what, want string) {
			t.Helper()
			s.blockers()
			time.Sleep(time.Hour)
			if got := s.blockers(); got != want {
				t.Errorf("%s: blind to %q, want %q", what, got, want)
			}
		}
		check("all there", "")
		s.setInstanceLists("order/green")
		check("blue is lost", "order/blue")
		s.setStages("out 0, full 1")
		check("blue is out", "")
		s.setStages(blueOpening)
		check("blue is to come back", "order/blue")
		s.setStages(bothServing)
		check("blue has come back without the interface", "")
		s.setInstanceLists("order/blue order/green")
		s.setInstanceLists("order/green")
		check("blue had it, and lost it", "order/blue")
	})
}

// A caller that knows only a new interface does not need the old code while its colour closes. This
// includes the stage `registered` on the way out.
func TestDrainingColorIsNotRequiredForNewInterface(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestProcess("shop/", greenWithoutShare, "order/blue")
		s.blockers()
		time.Sleep(time.Hour)
		for _, step := range []struct{ stages, want string }{
			{greenWithoutShare, ""}, {greenOnlyRegistered, ""}, {greenOut, ""}, {greenOnlyRegistered, "order/green"}, // in the last step green opens again
		} {
			s.setStages(step.stages)
			for range 2 {
				if got := s.blockers(); got != step.want {
					t.Errorf("%s: blind to %q, want %q", step.stages, got, step.want)
				}
				time.Sleep(time.Hour)
			}
		}
	})
}

// A partial list may omit instances. It may lack a colour only if another list contains this
// colour.
func TestPartialListMayLackColorThatAnotherListHas(t *testing.T) {
	for _, c := range []struct{ caller, lists, want string }{
		{"shop/", "order/blue", "order/green"},
		{"shop/", "order/blue, order/blue order/green", ""},
		{"gateway/blue", "order/blue", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newTestProcess(c.caller, bothServing, strings.Split(c.lists, ", ")...)
			s.isListPartial[0] = true
			s.blockers()
			time.Sleep(time.Hour)
			if got := s.blockers(); got != c.want {
				t.Errorf("%s with %s: blind to %q, want %q", c.caller, c.lists, got, c.want)
			}
		})
	}
}

// While a colour opens, a list may lack it only as long as another list contains it.
func TestConvergenceEndsWhenNoListHasOpeningColor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestProcess("shop/", blueOpening, "order/blue order/green", "order/green")
		s.blockers()
		time.Sleep(time.Hour)
		if got := s.blockers(); got != "" {
			t.Errorf("blind to %q", got)
		}
		s.setInstanceLists("order/green", "order/green")
		s.blockers()
		s.setInstanceLists("order/blue order/green", "order/green")
		if got := s.blockers(); got != "order/blue" {
			t.Errorf("blind to %q when the colour is back, want order/blue", got)
		}
	})
}

// The interfaces of a process appear one after the other. The time limit of a list starts when the
// first of them appears.
func TestInterfacesGetGracePeriodToRegister(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestProcess("shop/", blueOpening, "order/green", "order/green")
		s.blockers()
		time.Sleep(time.Hour)
		s.setInstanceLists("order/blue order/green")
		for range 2 {
			if got := s.blockers(); got != "order/blue" {
				t.Fatalf("blind to %q, want order/blue", got)
			}
			time.Sleep(registrationGracePeriod - time.Nanosecond)
		}
		time.Sleep(time.Nanosecond)
		if got := s.blockers(); got != "" {
			t.Errorf("blind to %q in the end", got)
		}
	})
}
