package pullloop_test

import (
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

// hangingHandler returns a handler that blocks on some messages until the test ends.
func hangingHandler(t *testing.T, hangs func(offset int64) bool) func(*primitive.MessageExt) pullloop.Result {
	return func(m *primitive.MessageExt) pullloop.Result {
		if hangs(m.QueueOffset) {
			<-t.Context().Done()
		}
		return pullloop.Result{}
	}
}

func TestPositionsSayWhyMessagesWait(t *testing.T) {
	for name, tt := range map[string]struct {
		hangs       func(offset int64) bool
		isSuspended bool
		state       progress.State
		next        int64
	}{
		"all are handled":         {func(int64) bool { return false }, false, progress.CaughtUp, 50},
		"all handlers hang":       {func(int64) bool { return true }, false, progress.Busy, 20},
		"two calls stop the pull": {func(offset int64) bool { return offset%30 == 0 }, false, progress.Reading, 32},
		"it is suspended":         {func(int64) bool { return false }, true, progress.Reading, 0},
	} {
		runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
			newProducer(t, s).sendN(50, 1)
			c := config(t, s, hangingHandler(t, tt.hangs))
			c.MaxOffsetSpan = 30
			if tt.isSuspended {
				c.ResumeSignal = func() <-chan struct{} { return make(chan struct{}) }
			}
			l := start(t, c)
			time.Sleep(10 * time.Second)
			if got := l.Positions()[remoting.Queue{Topic: topic, Broker: rocketmq.BrokerName}]; got.State != tt.state || got.Next != tt.next {
				t.Errorf("%s: got %+v, want the state %d at %d", name, got, tt.state, tt.next)
			}
		})
	}
}

func TestOnlyNewCodeGivesUpAQueueWithHungHandlers(t *testing.T) {
	for isOnTrial, want := range map[bool]int{true: 50, false: 0} {
		runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
			newProducer(t, s).sendN(50, 1)
			hung := config(t, s, hangingHandler(t, func(int64) bool { return true }))
			hung.IsOnTrial = func() bool { return isOnTrial }
			start(t, hung)
			time.Sleep(10 * time.Second)
			calls := newCallLog()
			start(t, config(t, s, calls.handler("next")))
			time.Sleep(25 * time.Second)
			early := calls.countDistinct()
			time.Sleep(15 * time.Second)
			if got := calls.countDistinct(); early != 0 || got != want {
				t.Errorf("on trial: %t: the next member got %d messages before the limit and %d after it, want 0 and %d", isOnTrial, early, got, want)
			}
		})
	}
}
