package mqfilter_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
)

var arms = []string{plain, three, filtered, locked}

// testCost measures the CPU time that a subscriber needs for a message. Each subscriber runs in a
// separate process on the same broker, one kind after the other in each round. Only the long form
// has enough messages to measure the time. The sample checks that each kind of subscriber receives
// all its messages and does not fetch too many.
func testCost(t *testing.T, s *rocketmq.Server) {
	t.Run("as they come", func(t *testing.T) {
		compare(t, soak.Pick(1, 5), func(name, kind string) taken { return measure(t, s, name, kind, soak.Pick(600, 20_000), 2000) })
	})
	if soak.On() {
		t.Run("from a backlog", func(t *testing.T) {
			compare(t, 5, func(name, kind string) taken { return measureBacklog(t, s, "backlog-"+name, kind, 150_000) })
		})
	}
}

// compare measures each kind in each round, in a different order each time.
func compare(t *testing.T, rounds int, measure func(name, kind string) taken) {
	t.Helper()
	perMessage, fetched := map[string][]float64{}, map[string][]float64{}
	for round := range rounds {
		for i := range arms {
			kind := arms[(i+round)%len(arms)]
			got := measure(fmt.Sprintf("cost-%d-%d", round, i), kind)
			perMessage[kind] = append(perMessage[kind], float64(got.CPU.Microseconds())/float64(got.Handled))
			fetched[kind] = append(fetched[kind], float64(got.Fetched)/float64(got.Handled))
		}
	}
	for _, kind := range arms {
		var ratios []float64
		for i, v := range perMessage[kind] {
			ratios = append(ratios, v/perMessage[plain][i])
		}
		t.Logf("%-22s %s µs of CPU a message, %s times plain; fetched %s for each handled", kind,
			spread(perMessage[kind]), spread(ratios), spread(fetched[kind]))
	}
	// Messages are counted as fetched before they are handled, so some may still be in progress.
	for kind, want := range map[string]float64{three: 3, filtered: 1, locked: 1} {
		if got := median(fetched[kind]); math.Abs(got-want) > 0.05 {
			t.Errorf("%s: %.3f messages are fetched for each that is handled, want %v", kind, got, want)
		}
	}
}

// measureBacklog sends messages of all three owners in turn before the subscriber starts, so that
// it can fetch large batches. The result includes the start of the subscriber.
func measureBacklog(t *testing.T, s *rocketmq.Server, name, kind string, n int) taken {
	t.Helper()
	w := newTestSubscription(t, s, name)
	h := w.history(3)
	doc, err := h.Document()
	do(t, err)
	w.offer(h, n, 20_000, inRequest)
	c := startSubscriber(t, spec{Kind: kind, NameServer: w.names[0], Sub: w.sub, History: doc, Profile: profileOf(name, kind)})
	defer c.stop()
	return c.await(int64(n))
}

// profilesEnv is the environment variable with the directory for CPU profiles of the subscribers.
const profilesEnv = "BLUEGREEN_FILTER_PROFILES"

// profileOf returns the path for a CPU profile, or "" if none is required.
func profileOf(name, kind string) string {
	if dir := os.Getenv(profilesEnv); dir != "" {
		return dir + "/" + name + "-" + kind
	}
	return ""
}

// measure sends messages of all three owners in turn to one subscriber.
func measure(t *testing.T, s *rocketmq.Server, name, kind string, n, rate int) taken {
	t.Helper()
	w := newTestSubscription(t, s, name)
	h := w.history(3)
	doc, err := h.Document()
	do(t, err)
	c := startSubscriber(t, spec{Kind: kind, NameServer: w.names[0], Sub: w.sub, History: doc, Profile: profileOf(name, kind)})
	defer c.stop()
	warm := 300
	w.offer(h, warm, rate, 1)
	before := c.await(int64(warm))
	w.offer(h, n, rate, 1)
	at := c.await(int64(warm + n))
	return taken{Handled: at.Handled - before.Handled, Fetched: at.Fetched - before.Fetched, CPU: at.CPU - before.CPU}
}

// senders is the number of concurrent senders.
const senders = 4

// offer sends n messages at a rate per second, in requests of batch messages, and returns when all
// are sent.
func (w *testSubscription) offer(h *mq.History, n, rate, batch int) {
	w.t.Helper()
	w.offerCounting(h, n, rate, batch, &atomic.Int64{})
}

func (w *testSubscription) offerCounting(h *mq.History, n, rate, batch int, done *atomic.Int64) {
	w.t.Helper()
	var sent atomic.Int64
	var all sync.WaitGroup
	errs := make(chan error, senders)
	begin := time.Now()
	for range senders {
		all.Go(func() {
			for {
				i := int(sent.Add(int64(batch))) - batch
				if i >= n {
					return
				}
				due := time.NewTimer(time.Until(begin.Add(time.Duration(i) * time.Second / time.Duration(rate))))
				<-due.C
				if err := sendBatch(w.t.Context(), w.send, w.batch(h, i, min(batch, n-i))); err != nil {
					errs <- err
					return
				}
				done.Add(int64(min(batch, n-i)))
			}
		})
	}
	all.Wait()
	close(errs)
	do(w.t, <-errs)
}

func sendBatch(ctx context.Context, p client.Producer, msgs []*primitive.Message) (err error) {
	for range 3 {
		if _, err = p.SendSync(ctx, msgs...); err == nil {
			return nil
		}
	}
	return err
}

var body = string(make([]byte, 100))

// batch returns messages of all three owners in turn.
func (w *testSubscription) batch(h *mq.History, from, n int) []*primitive.Message {
	msgs := make([]*primitive.Message, n)
	for i := range msgs {
		text := []string{"", "#4711~" + channel + ":b:17", "#4711~" + channel + ":g:17"}[(from+i)%3]
		epoch := ""
		if text != "" {
			epoch = h.Stamp("").Property()
		}
		msgs[i] = w.message(body, epoch, text, "")
	}
	return msgs
}

func median(all []float64) float64 {
	s := slices.Sorted(slices.Values(all))
	return s[len(s)/2]
}

// spread returns the median, the minimum and the maximum.
func spread(all []float64) string {
	return fmt.Sprintf("%.2f (%.2f … %.2f)", median(all), slices.Min(all), slices.Max(all))
}
