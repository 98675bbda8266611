package mqfilter_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
)

// The kinds of subscribers that are compared. The first of each list is the reference.
var (
	remotingSubscriberKinds = []string{kindPlain, kindLocksAndFilter, kindFilterOnly, kindLocksOnly, kindNoLocksNoFilter}
	grpcSubscriberKinds     = []string{kindPlainGRPC, kindGRPC}
)

// loadScenario is a way in which messages arrive.
type loadScenario struct {
	name              string
	isChannelIdle     bool // no release is running, so messages have no colour
	startsWithBacklog bool // all messages are sent before the subscriber starts; the result includes its start
}

// testCPUCostPerMessage measures the CPU time that a subscriber needs for a message. Each
// subscriber runs in a separate process on the same broker, one kind after the other in each round.
// Only the long form has enough messages to measure the time. The sample checks that each kind of
// subscriber receives all its messages and does not fetch too many.
func testCPUCostPerMessage(t *testing.T, s *rocketmq.Server) {
	all := []loadScenario{{"idle-singly", true, false}, {"release-singly", false, false}, {"idle-backlog", true, true}, {"release-backlog", false, true}}
	for _, sc := range all[:soak.Pick(2, 4)] {
		t.Run(sc.name, func(t *testing.T) { compareSubscriberKinds(t, s, sc, remotingSubscriberKinds) })
		if soak.On() {
			sc.name = "proxy-" + sc.name
			t.Run(sc.name, func(t *testing.T) { compareSubscriberKinds(t, s, sc, grpcSubscriberKinds) })
		}
	}
}

// compareSubscriberKinds measures each kind in each round, in a different order each time.
func compareSubscriberKinds(t *testing.T, s *rocketmq.Server, sc loadScenario, arms []string) {
	t.Helper()
	own, broker, fetched := map[string][]float64{}, map[string][]float64{}, map[string][]float64{}
	for round := range soak.Pick(1, 5) {
		for i := range arms {
			kind, before := arms[(i+round)%len(arms)], processCPUTicks(s.Broker().PID())
			got := measureSubscriber(t, s, fmt.Sprintf("%s-%d-%d", sc.name, round, i), kind, sc)
			own[kind] = append(own[kind], float64(got.CPU.Microseconds())/float64(got.Handled))
			broker[kind] = append(broker[kind], processCPUTicks(s.Broker().PID())-before)
			fetched[kind] = append(fetched[kind], float64(got.Fetched)/float64(got.Handled))
		}
	}
	for _, kind := range arms {
		t.Logf("%-20s %s µs of CPU a message, %s times plain; the broker, with the sends, %s times; fetched %.2f for each handled", kind,
			formatMedianAndRange(own[kind]), formatMedianAndRange(elementwiseRatios(own[kind], own[arms[0]])), formatMedianAndRange(elementwiseRatios(broker[kind], broker[arms[0]])), median(fetched[kind]))
		if got, want := median(fetched[kind]), (subscriberConfig{Kind: kind, Idle: sc.isChannelIdle}).expectedFetchesPerMessage(); math.Abs(got-float64(want)) > 0.05 {
			t.Errorf("%s: %.3f messages are fetched for each that is handled, want %v", kind, got, want)
		}
	}
}

func elementwiseRatios(a, b []float64) (all []float64) {
	for i := range a {
		all = append(all, a[i]/b[i])
	}
	return all
}

// processCPUTicks returns the CPU time of a process in clock ticks, or NaN if /proc does not have it.
func processCPUTicks(pid int) float64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return math.NaN()
	}
	var user, system float64
	_, _ = fmt.Sscan(strings.Join(strings.Fields(string(text))[13:], " "), &user, &system)
	return user + system
}

// profileDirEnv is the environment variable with the directory for CPU profiles of the subscribers.
const profileDirEnv = "BLUEGREEN_FILTER_PROFILES"

// cpuProfilePath returns the path for a CPU profile, or "" if none is required.
func cpuProfilePath(name, kind string) string {
	if dir := os.Getenv(profileDirEnv); dir != "" {
		return dir + "/" + name + "-" + kind
	}
	return ""
}

// measureSubscriber sends messages to one subscriber.
func measureSubscriber(t *testing.T, s *rocketmq.Server, name, kind string, sc loadScenario) subscriberCounters {
	t.Helper()
	backlog, single, rate := 60_000, 6000, 2000
	if slices.Contains(grpcSubscriberKinds, kind) { // the plain consumer needs a request for each confirmation
		backlog, single, rate = 6000, 1500, 500
	}
	_, proxy := s.Proxy()
	w := newTestSubscription(t, s, name)
	h := w.newHistory(3)
	doc, err := h.Document()
	mustSucceed(t, err)
	if w.isChannelIdle = sc.isChannelIdle; sc.startsWithBacklog {
		w.sendAtRate(h, backlog, backlog, messagesPerRequest)
	}
	c := startSubscriber(t, subscriberConfig{Kind: kind, Idle: sc.isChannelIdle, NameServer: w.nameServers[0], Proxy: proxy, Sub: w.subscription, History: doc, Profile: cpuProfilePath(name, kind)})
	defer c.stop()
	if sc.startsWithBacklog {
		return c.awaitHandledCount(int64(backlog))
	}
	warm, n := soak.Pick(0, 300), soak.Pick(120, single)
	w.sendAtRate(h, warm, rate, 1)
	before := c.awaitHandledCount(int64(warm))
	w.sendAtRate(h, n, rate, 1)
	at := c.awaitHandledCount(int64(warm + n))
	return subscriberCounters{Handled: at.Handled - before.Handled, Fetched: at.Fetched - before.Fetched, CPU: at.CPU - before.CPU}
}

// concurrentSenders is the number of concurrent senders.
const concurrentSenders = 4

// sendAtRate sends n messages at a rate per second, in requests of batch messages, and returns when all
// are sent.
func (w *testSubscription) sendAtRate(h *mq.History, n, rate, batch int) {
	w.t.Helper()
	w.sendAtRateAndCount(h, n, rate, batch, &atomic.Int64{})
}

func (w *testSubscription) sendAtRateAndCount(h *mq.History, n, rate, batch int, done *atomic.Int64) {
	w.t.Helper()
	var sent atomic.Int64
	var all sync.WaitGroup
	errs := make(chan error, concurrentSenders)
	begin := time.Now()
	for range concurrentSenders {
		all.Go(func() {
			for {
				i := int(sent.Add(int64(batch))) - batch
				if i >= n {
					return
				}
				due := time.NewTimer(time.Until(begin.Add(time.Duration(i) * time.Second / time.Duration(rate))))
				<-due.C
				if err := sendBatch(w.t.Context(), w.producer, w.newMessageBatch(h, i, min(batch, n-i))); err != nil {
					errs <- err
					return
				}
				done.Add(int64(min(batch, n-i)))
			}
		})
	}
	all.Wait()
	close(errs)
	mustSucceed(w.t, <-errs)
}

// sendBatch sends messages in one request. It retries with pauses: while one sender stores the
// first route of a topic, the client tells concurrent senders that there is none.
func sendBatch(ctx context.Context, p client.Producer, msgs []*primitive.Message) error {
	ctx, cancel := context.WithTimeout(ctx, eventually.Limit)
	defer cancel()
	for {
		if _, err := p.SendSync(ctx, msgs...); err == nil || !pause.For(ctx, 50*time.Millisecond) {
			return err
		}
	}
}

var messageBody = string(make([]byte, 100))

// newMessageBatch returns messages of all three owners in turn, or of the base group if no release
// runs.
func (w *testSubscription) newMessageBatch(h *mq.History, from, n int) []*primitive.Message {
	msgs := make([]*primitive.Message, n)
	for i := range msgs {
		text := []string{"", "#4711~" + channelName + ":b:17", "#4711~" + channelName + ":g:17"}[(from+i)%3]
		epoch := ""
		if w.isChannelIdle {
			text = ""
		} else if text != "" {
			epoch = h.Stamp("").Property()
		}
		msgs[i] = w.newMessage(messageBody, epoch, text, "")
	}
	return msgs
}

func median(all []float64) float64 {
	s := slices.Sorted(slices.Values(all))
	return s[len(s)/2]
}

// formatMedianAndRange returns the median, the minimum and the maximum.
func formatMedianAndRange(all []float64) string {
	return fmt.Sprintf("%.2f (%.2f … %.2f)", median(all), slices.Min(all), slices.Max(all))
}
