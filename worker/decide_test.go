package worker

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLoopsFollowTheShare(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		s.startLoops("b1 b2 b3 g1 g2 g3", succeed)
		s.wantLoops(0, "b1 b2 b3 g1 g2 g3")
		for _, step := range []struct {
			stage   sdk.Stage
			percent int
			want    string
		}{
			{sdk.Out, 0, "g1 g2 g3"}, {sdk.Consuming, 0, "g1 g2 g3"}, {sdk.Consuming, 1, "b1 g1 g2 g3"}, {sdk.Consuming, 39, "b1 g1 g2 g3"},
			{sdk.Consuming, 40, "b1 b2 g1 g2 g3"}, {sdk.Consuming, 90, "b1 b2 b3 g1 g2 g3"}, {sdk.Consuming, 100, "b1 b2 b3"},
			{sdk.Full, 100, "b1 b2 b3"}, {sdk.Full, 90, "b1 b2 b3 g1 g2 g3"}, {sdk.Registered, 0, "g1 g2 g3"},
		} {
			s.publish(step.stage, step.percent, ramped)
			s.wantLoops(0, step.want)
			s.wantLoops(2*time.Minute, step.want)
		}
		s.publish(sdk.Consuming, 100)
		s.wantLoops(0, "g1 g2 g3")
		s.publish(sdk.Full, 50, func(ch *sdk.Channel) { ch.State, ch.Share = sdk.Idle, sdk.Both(1) })
		if members, _ := s.lists.Members(t.Context(), "worker.order.mail"); len(members) > 0 {
			t.Errorf("got the members %v after the release, want none", members)
		}
	})
}

func TestAddedWorkerBeginsWithTheFirstShare(t *testing.T) {
	withService(t, func(_ *testing.T, s *testService) {
		s.startLoops("b1 b2 b3 b4", succeed)
		for percent, want := range map[int]string{0: "", 1: "b1", 50: "b1 b2", 100: "b1 b2 b3 b4"} {
			s.publish(sdk.Consuming, percent, func(ch *sdk.Channel) {
				ch.Lacks = &sdk.PerColor[sdk.Lack]{Green: sdk.Lack{Groups: []string{"order/worker:mail"}}}
			})
			s.wantLoops(2*time.Minute, want)
		}
	})
}

func TestLoopsStandInForADeadColor(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		old := s.startLoops("b1 b2 g1", succeed)
		s.publish(sdk.Consuming, 10)
		sdktest.Shutdown(t, old.Client)
		s.wantLoops(40*time.Second, "")
		s.wantLoops(15*time.Second, "b1 b2")
		s.publish(sdk.Consuming, 0)
		s.wantLoops(0, "")
		s.publish(sdk.Consuming, 10)
		s.startLoops("g2", succeed)
		s.wantLoops(0, "g2")
	})
}

func TestOldLoopsReturnIfTheNewCodeDoesNoWork(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		var isBroken atomic.Bool
		s.startLoops("g1", succeed)
		blue := s.startLoops("b1", func(context.Context) error { return map[bool]error{true: errBroken}[isBroken.Load()] })
		s.publish(sdk.Full, 100, ramped)
		s.wantLoops(2*time.Minute, "b1")
		isBroken.Store(true)
		s.wantLoops(time.Minute, "b1 g1")
		isBroken.Store(false)
		s.wantLoops(11*time.Second, "b1")
		sdktest.Shutdown(t, blue.Client)
		s.wantLoops(0, "g1")
	})
}

func TestUnreadableMemberList(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		s.lists.isDown.Store(true)
		blue := s.startLoops("g1 b1 b2", succeed)
		s.publish(sdk.Consuming, 10, ramped)
		s.wantLoops(2*time.Minute, "g1")
		if _, got := blue.report(); got != "worker:mail has not joined its member list in Nacos" {
			t.Errorf("got the blockers %q, want the member list", got)
		}
		s.lists.isDown.Store(false)
		if s.wantLoops(time.Minute, "b1 g1"); !blue.Converged("shop") {
			t.Error("the process has not converged")
		}
		s.lists.isDown.Store(true)
		s.wantLoops(5*time.Minute, "b1 g1")
		s.publish(sdk.Consuming, 100, ramped)
		s.publish(sdk.Registered, 0, ramped, aborted)
		s.wantLoops(0, "g1")
	})
}

func TestProcessesOutsideARelease(t *testing.T) {
	for name, c := range map[string]struct {
		self            sdk.Identity
		origin          sdk.Origin
		loop, refreshes bool
	}{
		"idle":      {sdk.Identity{Color: sdk.Blue}, sdk.FromSource, true, true},
		"no rules":  {sdk.Identity{Color: sdk.Blue}, sdk.NotLoaded, false, false},
		"no colour": {sdk.Identity{}, sdk.NotLoaded, true, true},
		"lane":      {sdk.Identity{Lane: "f-1"}, sdk.FromSource, false, true},
	} {
		rules := sdk.NewRules(c.origin, sdk.Index{}, nil)
		if loop, refreshes := shouldRunLoop(rules, c.self, "worker:mail", peers{}), shouldRefresh(rules, c.self); loop != c.loop || refreshes != c.refreshes {
			t.Errorf("%s: got loop %t and refresh %t, want %t and %t", name, loop, refreshes, c.loop, c.refreshes)
		}
	}
}

func TestBarredProcessStopsItsLoop(t *testing.T) {
	withService(t, func(_ *testing.T, s *testService) {
		s.startLoops("g1 uncoloured", succeed)
		s.publish(sdk.Out, 0)
		s.wantLoops(time.Minute, "g1 uncoloured")
		s.publish(sdk.Out, 0, func(ch *sdk.Channel) { ch.Bar(sdk.Identity{Service: "order"}) })
		s.wantLoops(time.Minute, "g1")
		s.publish(sdk.Out, 0)
		s.wantLoops(time.Minute, "g1 uncoloured")
	})
}
