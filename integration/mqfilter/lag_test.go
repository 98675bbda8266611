package mqfilter_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
)

// inRequest is the number of messages in each request. It is large, so that the producer and the
// broker leave enough CPU time for the subscriber.
const inRequest = 30

// handlerWork is the work of the handler, about 0.1 ms. With an empty handler, 60 % of a core would
// correspond to more than 20,000 messages per second, which a broker on the same two cores cannot
// send.
const handlerWork = 1000

// TestLag sends messages to each kind of subscriber at a rate that uses 60 % of a core in a plain
// consumer, and measures the number of waiting messages. It checks no limits.
func TestLag(t *testing.T) {
	if !soak.On() {
		t.Skipf("of the long form, %s=1: needs minutes of a quiet machine", soak.Env)
	}
	s := rocketmq.Shared(t)
	const goal = 0.6
	rate := 4000
	for try := range 5 {
		l := measureLag(t, s, fmt.Sprint("probe", try), plain, rate, 6*time.Second)
		t.Logf("probe: %v", l)
		if l.share > goal-0.04 && l.share < goal+0.04 || l.achieved < 0.9*float64(rate) {
			break
		}
		rate = int(float64(rate) * min(2, max(0.5, goal/l.share)))
	}
	for round := range 2 {
		for i := range remotingArms {
			kind := remotingArms[(i+round)%len(remotingArms)]
			t.Logf("%v", measureLag(t, s, fmt.Sprintf("lag-%d-%d", round, i), kind, rate, 30*time.Second))
		}
	}
}

// lag is the result of one measurement.
type lag struct {
	kind         string
	rate         int
	achieved     float64 // messages sent per second
	share        float64 // fraction of a core
	perMessage   time.Duration
	fetched      float64       // number of fetched messages for each handled one
	middle, most int64         // waiting messages after half of the time, and their maximum
	end          int64         // waiting messages when the last message was sent
	done         time.Duration // time from then until no message was waiting
}

func (l lag) String() string {
	return fmt.Sprintf("%-22s offered %d/s, sent %.0f/s: %.0f %% of a core, %v a message, fetched %.2f for each; waiting: %d after half of the time, %d at most, %d at the end, none %v after it",
		l.kind, l.rate, l.achieved, 100*l.share, l.perMessage.Round(100*time.Nanosecond), l.fetched, l.middle, l.most, l.end, l.done.Round(10*time.Millisecond))
}

func measureLag(t *testing.T, s *rocketmq.Server, name, kind string, rate int, length time.Duration) lag {
	t.Helper()
	w := newTestSubscription(t, s, name)
	h := w.history(3)
	doc, err := h.Document()
	do(t, err)
	c := startSubscriber(t, spec{Kind: kind, NameServer: w.names[0], Sub: w.sub, History: doc, Work: handlerWork})
	defer c.stop()
	warm, n := 10*inRequest, int(length.Seconds()*float64(rate))
	w.offer(h, warm, rate, inRequest)
	before, begin := c.await(int64(warm)), time.Now()
	l := lag{kind: kind, rate: rate}
	var sent atomic.Int64
	offered := w.offering(h, n, rate, &sent)
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for over := false; !over; {
		select {
		case <-tick.C:
		case <-offered:
			over = true
		}
		at := sent.Load()
		waiting := at - (c.now().Handled - before.Handled)
		l.most, l.end = max(l.most, waiting), waiting
		if time.Since(begin) < length/2 {
			l.middle = waiting
		}
	}
	ended := time.Now()
	l.achieved = float64(n) / ended.Sub(begin).Seconds()
	at := c.await(int64(warm + n))
	l.done = time.Since(ended)
	took := at.CPU - before.CPU
	l.share = took.Seconds() / time.Since(begin).Seconds()
	l.perMessage = took / time.Duration(at.Handled-before.Handled)
	l.fetched = float64(at.Fetched-before.Fetched) / float64(at.Handled-before.Handled)
	return l
}

// offering sends messages in the background. The channel is closed when all are sent.
func (w *testSubscription) offering(h *mq.History, n, rate int, sent *atomic.Int64) <-chan struct{} {
	w.t.Helper()
	over := make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() {
		defer close(over)
		w.offerCounting(h, n, rate, inRequest, sent)
	})
	w.t.Cleanup(all.Wait)
	return over
}
