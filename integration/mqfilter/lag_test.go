package mqfilter_test

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/mq"
)

// messagesPerRequest is the number of messages in each request. It is large, so that the producer
// and the broker leave enough CPU time for the subscriber.
const messagesPerRequest = 30

// handlerHashRounds is the work of the handler, about 0.1 ms. With an empty handler, 60 % of a core
// would correspond to more than 20,000 messages per second, which a broker on the same two cores
// cannot send.
const handlerHashRounds = 1000

// BenchmarkLag measures the backlog of each kind of subscriber, at a rate of messages that takes
// 60 % of a core in a plain consumer. One iteration sends for 30 s; it needs a quiet machine.
//
//	go test -run '^$' -bench Lag -count 2 -timeout 30m ./mqfilter
func BenchmarkLag(b *testing.B) {
	s := rocketmq.Shared(b)
	rate := calibrateSendRate(b, s)
	for _, kind := range remotingSubscriberKinds {
		b.Run(kind, func(b *testing.B) {
			var l lagResult
			for b.Loop() {
				l = measureLag(b, s, kind, rate, 30*time.Second)
			}
			l.reportMetrics(b)
		})
	}
}

// calibrateSendRate returns the number of messages per second that takes 60 % of a core in a plain
// consumer, or the rate at which the producer falls behind.
func calibrateSendRate(b *testing.B, s *rocketmq.Server) int {
	const goal, tolerance = 0.6, 0.04
	rate := 4000
	for range 5 {
		l := measureLag(b, s, kindPlain, rate, 6*time.Second)
		if math.Abs(l.coreUtilization-goal) < tolerance || l.sendRate < 0.9*float64(rate) {
			break
		}
		rate = int(float64(rate) * min(2, max(0.5, goal/l.coreUtilization)))
	}
	return rate
}

// lagResult is the result of one measurement.
type lagResult struct {
	sendRate                    float64 // messages sent per second
	coreUtilization             float64 // fraction of a core
	cpuPerMessage               time.Duration
	fetchesPerMessage           float64       // number of fetched messages for each handled one
	halfTimeBacklog, maxBacklog int64         // waiting messages after half of the time, and their maximum
	finalBacklog                int64         // waiting messages when the last message was sent
	catchUpTime                 time.Duration // time from then until no message was waiting
}

func (l lagResult) reportMetrics(b *testing.B) {
	b.ReportMetric(0, "ns/op") // an iteration has a fixed length
	b.ReportMetric(l.sendRate, "msgs/s")
	b.ReportMetric(100*l.coreUtilization, "%core")
	b.ReportMetric(float64(l.cpuPerMessage), "cpu-ns/msg")
	b.ReportMetric(l.fetchesPerMessage, "fetches/msg")
	b.ReportMetric(float64(l.halfTimeBacklog), "half-time-backlog")
	b.ReportMetric(float64(l.maxBacklog), "max-backlog")
	b.ReportMetric(float64(l.finalBacklog), "final-backlog")
	b.ReportMetric(l.catchUpTime.Seconds(), "catch-up-s")
}

// lagMeasurementCount counts the measurements, so that each one has its own topic and groups.
var lagMeasurementCount atomic.Int64

func measureLag(t testing.TB, s *rocketmq.Server, kind string, rate int, length time.Duration) lagResult {
	t.Helper()
	w := newTestSubscription(t, s, fmt.Sprint("lag-", lagMeasurementCount.Add(1)))
	h := w.newHistory(3)
	doc, err := h.Document()
	mustSucceed(t, err)
	c := startSubscriber(t, subscriberConfig{Kind: kind, NameServer: w.nameServers[0], Sub: w.subscription, History: doc, Work: handlerHashRounds})
	defer c.stop()
	warm, n := 10*messagesPerRequest, int(length.Seconds()*float64(rate))
	w.sendAtRate(h, warm, rate, messagesPerRequest)
	before, begin := c.awaitHandledCount(int64(warm)), time.Now()
	var l lagResult
	var sent atomic.Int64
	offered := w.sendInBackground(h, n, rate, &sent)
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for over := false; !over; {
		select {
		case <-tick.C:
		case <-offered:
			over = true
		}
		at := sent.Load()
		waiting := at - (c.queryCounters().Handled - before.Handled)
		l.maxBacklog, l.finalBacklog = max(l.maxBacklog, waiting), waiting
		if time.Since(begin) < length/2 {
			l.halfTimeBacklog = waiting
		}
	}
	ended := time.Now()
	l.sendRate = float64(n) / ended.Sub(begin).Seconds()
	at := c.awaitHandledCount(int64(warm + n))
	l.catchUpTime = time.Since(ended)
	took := at.CPU - before.CPU
	l.coreUtilization = took.Seconds() / time.Since(begin).Seconds()
	l.cpuPerMessage = took / time.Duration(at.Handled-before.Handled)
	l.fetchesPerMessage = float64(at.Fetched-before.Fetched) / float64(at.Handled-before.Handled)
	return l
}

// sendInBackground sends messages in the background. The channel is closed when all are sent.
func (w *testSubscription) sendInBackground(h *mq.History, n, rate int, sent *atomic.Int64) <-chan struct{} {
	w.t.Helper()
	over := make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() {
		defer close(over)
		w.sendAtRateAndCount(h, n, rate, messagesPerRequest, sent)
	})
	w.t.Cleanup(all.Wait)
	return over
}
