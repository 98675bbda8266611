package sdk

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// recordingReporter is a Reporter that stores all reports.
type recordingReporter struct {
	mu          sync.Mutex
	reports     []Report
	reportTimes []time.Time
	err         error
	onClose     func()
}

func (c *recordingReporter) Report(_ context.Context, r Report) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	c.reports, c.reportTimes = append(c.reports, r), append(c.reportTimes, time.Now())
	return nil
}

func (c *recordingReporter) Close(context.Context) error {
	if c.onClose != nil {
		c.onClose()
	}
	return nil
}

func (c *recordingReporter) setError(err error) { c.mu.Lock(); defer c.mu.Unlock(); c.err = err }

func (c *recordingReporter) reportCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.reports)
}

func (c *recordingReporter) last(t *testing.T) (Report, ChannelReport) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.reports) == 0 {
		t.Fatal("no report")
	}
	r := c.reports[len(c.reports)-1]
	of, _ := r.Of("shop")
	return r, of
}

// blockingPart is a part whose Behind result is set by the test.
type blockingPart struct {
	mu       sync.Mutex
	blockers []Blocker
}

func (p *blockingPart) set(c *Client, blind ...string) {
	p.mu.Lock()
	p.blockers = nil
	for _, text := range blind {
		p.blockers = append(p.blockers, message.Text(text))
	}
	p.mu.Unlock()
	c.Recheck()
}

func (p *blockingPart) Behind(*Channel) []Blocker {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.blockers
}

// withReportingClient runs f with a client that has one part and has sent its first report.
func withReportingClient(t *testing.T, jitter time.Duration, f func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel(withRevision(5)))
		r, p := &recordingReporter{}, &blockingPart{}
		c := w.start(WithReporter(r), WithJitter(func(time.Duration) time.Duration { return jitter }))
		defer w.stop()
		c.AddPart("rpc", p)
		time.Sleep(2*jitter + 1)
		synctest.Wait()
		f(t, w, r, p)
	})
}

func (w *testClient) wantReportCount(r *recordingReporter, before, want int) {
	w.t.Helper()
	synctest.Wait()
	if got := r.reportCount() - before; got != want {
		w.t.Errorf("%d reports, want %d", got, want)
	}
}

func TestReportContent(t *testing.T) {
	withReportingClient(t, time.Second, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		w.wantReportCount(r, 0, 1)
		got, shop := r.last(t)
		if got.Seq != 1 || got.Origin != FromSource || got.Index != 1 || got.Identity.Boot == "" || got.Identity.Service != "order" || !slices.Equal(got.Caps, []string{"rpc"}) {
			t.Errorf("report %+v", got)
		}
		want := ChannelReport{Channel: "shop", Revision: 5, Converged: 5, Hash: hashDocument(document(t, channel(withRevision(5))))}
		if shop.Hash != want.Hash || shop.Converged != 5 || shop.Revision != 5 || shop.Blind != nil {
			t.Errorf("channel report %+v, want %+v", shop, want)
		}
		if stats := w.client.Stats(); stats.Reports != 1 || stats.ReportErrors != 0 {
			t.Errorf("stats %+v, want 1 report", stats)
		}
	})
}

func TestNoReportBeforeTheRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newTestClient(t, channel()), &recordingReporter{}
		w.source.SetError(errDown)
		c := w.start(WithReporter(r))
		defer w.stop()
		c.AddPart("rpc", &blockingPart{})
		time.Sleep(20 * time.Second)
		w.wantReportCount(r, 0, 0)
		time.Sleep(10 * time.Second)
		w.wantReportCount(r, 0, 1)
		if got, _ := r.last(t); got.Origin != Assumed {
			t.Errorf("origin %v, want assumed", got.Origin)
		}
	})
}

// The load of a process is reported once per revision.
func TestNoReportWithoutAChange(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		before := r.reportCount()
		count := w.client.Activity().Counter("shop")
		for range 3600 {
			w.client.Recheck()
			count.Begin(Blue) // not closing: control does not wait for this
			count.End(Blue)
			time.Sleep(time.Second)
		}
		w.wantReportCount(r, before, 1)
		if _, shop := r.last(t); shop.Load.Revision != shop.Revision || shop.Load.Started.Blue < 0.7 || shop.Load.Started.Blue > 1.3 {
			t.Errorf("told %+v, want one request per second", shop.Load)
		}
	})
}

func TestReportShowsBlockersThenConvergence(t *testing.T) {
	withReportingClient(t, 2*time.Second, func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart) {
		p.set(w.client, "payment/green", "payment/blue", "payment/blue")
		before := r.reportCount()
		w.publish(channel(withRevision(6)))
		w.wantRevision(6)
		if w.client.Converged("shop") || w.client.HasConverged("shop") {
			t.Error("converged while a part is behind")
		}
		time.Sleep(2*time.Second - 1)
		w.wantReportCount(r, before, 0)
		time.Sleep(1)
		w.wantReportCount(r, before, 1)
		got, shop := r.last(t)
		if shop.Converged != 0 || shop.Revision != 6 || got.Index != 0 || !slices.Equal(message.Strings(shop.Blind), []string{"payment/blue", "payment/green"}) {
			t.Errorf("report %+v of index %d, want blind, sorted, each once", shop, got.Index)
		}
		p.set(w.client)
		synctest.Wait()
		if !w.client.Converged("shop") {
			t.Error("not converged after Recheck")
		}
		time.Sleep(2 * time.Second)
		w.wantReportCount(r, before, 2)
		if got, shop := r.last(t); shop.Converged != 6 || shop.Blind != nil || got.Index != 2 {
			t.Errorf("report %+v of index %d, want converged at 6, index 2", shop, got.Index)
		}
		p.set(w.client, "stock/blue") // an instance died: the process is no longer converged
		time.Sleep(2 * time.Second)
		w.wantReportCount(r, before, 3)
		if _, shop := r.last(t); shop.Converged != 0 {
			t.Errorf("report %+v, want not converged", shop)
		}
		if w.client.Converged("shop") || !w.client.HasConverged("shop") {
			t.Error("want converged at this revision once, and not now")
		}
		w.publish(channel(withRevision(7)))
		w.wantRevision(7)
		if w.client.HasConverged("shop") {
			t.Error("converged at a revision that it was never converged at")
		}
	})
}

// TestOnePublishCausesOneReport: if a process converges within the random delay, a revision causes one
// report, even if parts and documents change several times.
func TestOnePublishCausesOneReport(t *testing.T) {
	withReportingClient(t, 5*time.Second, func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart) {
		for rev := int64(6); rev < 16; rev++ {
			before, start := r.reportCount(), time.Now()
			p.set(w.client, "own registration", "payment/blue")
			w.put(channel(withRevision(rev)))
			time.Sleep(time.Second)
			w.index.Channels["shop"] = rev
			w.putIndex()
			p.set(w.client, "payment/blue")
			time.Sleep(time.Second)
			p.set(w.client)
			time.Sleep(time.Minute)
			w.wantReportCount(r, before, 1)
			if _, shop := r.last(t); shop.Converged != rev {
				t.Errorf("converged at %d, want %d", shop.Converged, rev)
			}
			if delay := r.reportTimes[len(r.reportTimes)-1].Sub(start); delay > 5*time.Second {
				t.Errorf("reported after %v, want within the jitter of 5s", delay)
			}
		}
	})
}

// TestShorterJitterReplacesPendingLongerDelay: a report may be waiting for the long random delay of the
// settings. A release that starts with a shorter delay does not wait for it.
func TestShorterJitterReplacesPendingLongerDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newTestClient(t, channel(makeIdle)), &recordingReporter{}
		w.start(WithReporter(r), WithJitter(func(bound time.Duration) time.Duration { return bound }))
		defer w.stop()
		synctest.Wait()
		time.Sleep(DefaultJitter / 10)
		published := time.Now()
		w.put(channel(withRevision(2), func(ch *Channel) { ch.Release.Jitter = Duration(time.Millisecond) }))
		time.Sleep(2 * time.Millisecond)
		w.wantReportCount(r, 0, 1)
		if _, shop := r.last(t); shop.Converged != 2 {
			t.Errorf("%v after the release began the report says revision %d, want 2", time.Since(published), shop.Converged)
		}
	})
}

// TestChangingBlockersAreReportedOncePerMinute: the list of colours that a process is blind to may
// change with every push. This causes one report, and then at most one per minute.
func TestChangingBlockersAreReportedOncePerMinute(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart) {
		p.set(w.client, "0")
		synctest.Wait()
		before := r.reportCount()
		w.publish(channel(withRevision(6)))
		for i := range 600 {
			p.set(w.client, time.Duration(i).String())
			time.Sleep(time.Second)
		}
		synctest.Wait()
		if got := r.reportCount() - before; got < 5 || got > 11 {
			t.Errorf("%d reports in 10 minutes, want about one a minute", got)
		}
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if _, shop := r.last(t); !slices.Equal(message.Strings(shop.Blind), []string{"599ns"}) {
			t.Errorf("the last report says %v, want the last state", shop.Blind)
		}
		before = r.reportCount()
		p.set(w.client)
		w.wantReportCount(r, before, 1)
	})
}

// TestUnconvergedProcessReportsEachRevision: a process that cannot follow the rules still reports each
// revision that it has read.
func TestUnconvergedProcessReportsEachRevision(t *testing.T) {
	withReportingClient(t, time.Second, func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart) {
		p.set(w.client, "registry: overridden")
		time.Sleep(time.Minute)
		for rev := int64(6); rev < 9; rev++ {
			before := r.reportCount()
			w.publish(channel(withRevision(rev)))
			time.Sleep(10 * time.Second)
			w.wantReportCount(r, before, 1)
			if _, shop := r.last(t); shop.Revision != rev || !slices.Equal(message.Strings(shop.Blind), []string{"registry: overridden"}) {
				t.Errorf("the last report says %+v, want revision %d and what keeps it", shop, rev)
			}
		}
	})
}

// TestThreeReportsPerRevision: a revision causes a report when the process converges, when the
// in-flight requests reach 0, and when they rise again. Further changes of a closing colour cause
// none. The random delay is that of a very large fleet, which does not report its load in this time.
func TestThreeReportsPerRevision(t *testing.T) {
	closing := func(rev int64) *Channel {
		return channel(withRevision(rev), withShare(0, 1), withStage(Registered, Full), func(ch *Channel) { ch.Release.Jitter = Duration(time.Hour) })
	}
	withReportingClient(t, time.Second, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		count := w.client.Activity().Counter("shop")
		count.Begin(Blue)
		count.Begin(Green)
		before := r.reportCount()
		w.publish(closing(6))
		time.Sleep(time.Minute)
		w.wantReportCount(r, before, 1)
		_, shop := r.last(t)
		if shop.Converged != 6 || shop.InFlight != (PerColor[int64]{1, 1}) || shop.Starts != (PerColor[int64]{1, 1}) {
			t.Errorf("report %+v, want converged, 1 in flight and 1 started of each", shop)
		}
		count.End(Green) // not closing
		time.Sleep(time.Minute)
		w.wantReportCount(r, before, 1)
		count.End(Blue)
		time.Sleep(time.Minute)
		w.wantReportCount(r, before, 2)
		if _, shop := r.last(t); shop.InFlight.Blue != 0 || shop.Starts.Blue != 1 {
			t.Errorf("report %+v, want nothing in flight", shop)
		}
		count.Begin(Blue)
		time.Sleep(time.Minute)
		w.wantReportCount(r, before, 3)
		if _, shop := r.last(t); shop.Starts.Blue != 2 {
			t.Errorf("report %+v, want 2 starts", shop)
		}
		for range 100 {
			count.End(Blue)
			time.Sleep(5 * time.Second)
			count.Begin(Blue)
			time.Sleep(5 * time.Second)
		}
		count.End(Blue)
		w.wantReportCount(r, before, 3)
		w.publish(closing(7))
		time.Sleep(time.Minute)
		w.wantReportCount(r, before, 4)
		if _, shop := r.last(t); shop.Converged != 7 || shop.InFlight.Blue != 0 || shop.Starts.Blue != 102 {
			t.Errorf("report %+v, want a fresh count at the next revision", shop)
		}
	})
}

// TestRequestOnDrainedColorIsReported: a request that starts on a drained colour is reported, even if it ends
// before the report is sent.
func TestRequestOnDrainedColorIsReported(t *testing.T) {
	withReportingClient(t, time.Second, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		w.publish(channel(withRevision(6), withShare(0, 1), withStage(Out, Full)))
		time.Sleep(time.Minute)
		before := r.reportCount()
		count := w.client.Activity().Counter("shop")
		count.Begin(Blue)
		count.End(Blue)
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 1)
		if _, shop := r.last(t); shop.Starts.Blue != 1 || shop.InFlight.Blue != 0 {
			t.Errorf("report %+v, want one start", shop)
		}
	})
}

func TestReporterErrorsAreRetried(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart) {
		r.setError(errors.New("down"))
		before := r.reportCount()
		p.set(w.client, "payment/blue")
		w.publish(channel(withRevision(6)))
		time.Sleep(10 * time.Second)
		w.wantReportCount(r, before, 0)
		if got := w.client.Stats().ReportErrors; got < 5 || got > 12 {
			t.Errorf("%d errors in 10s, want about one a second", got)
		}
		r.setError(nil)
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 1)
		got, shop := r.last(t)
		if !slices.Equal(message.Strings(shop.Blind), []string{"payment/blue"}) || got.Seq != int64(before)+1 {
			t.Errorf("report %d: %+v, want the next number and blind", got.Seq, shop)
		}
	})
}

func TestTwoPartsAndOneThatPanics(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, p *blockingPart) {
		broken := true
		var mu sync.Mutex
		w.client.AddPart("mq", PartFunc(func(ch *Channel) []Blocker {
			mu.Lock()
			defer mu.Unlock()
			if broken {
				panic("on purpose")
			}
			return nil
		}))
		p.set(w.client, "payment/blue")
		synctest.Wait()
		got, shop := r.last(t)
		if want := []string{"mq: panicked", "payment/blue"}; !slices.Equal(message.Strings(shop.Blind), want) || !slices.Equal(got.Caps, []string{"rpc", "mq"}) {
			t.Errorf("blind %v, caps %v, want %v", shop.Blind, got.Caps, want)
		}
		if w.client.Stats().Panics == 0 {
			t.Error("the panic was not counted")
		}
		mu.Lock()
		broken = false
		mu.Unlock()
		p.set(w.client)
		synctest.Wait()
		if _, shop := r.last(t); shop.Converged != 5 || !w.client.Converged("shop") {
			t.Errorf("report %+v, want converged", shop)
		}
	})
}

// TestIndexIsFollowedOnlyWithAllChannels: the report names an index revision only if the process
// follows every channel at the revision in that index.
func TestIndexIsFollowedOnlyWithAllChannels(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		w.index.Channels["shop"] = 6
		w.source.Put(ChannelDataID("shop"), "broken: [")
		w.putIndex()
		synctest.Wait()
		got, shop := r.last(t)
		if got.Index > 1 || shop.Converged != 5 || len(got.Problems) != 1 {
			t.Errorf("report of index %d, converged %d, problems %v; want less than 2, 5, one", got.Index, shop.Converged, got.Problems)
		}
		w.put(channel(withRevision(6)))
		synctest.Wait()
		if got, shop := r.last(t); got.Index != 2 || shop.Converged != 6 || len(got.Problems) != 0 {
			t.Errorf("report of index %d, converged %d, problems %v; want 2, 6, none", got.Index, shop.Converged, got.Problems)
		}
	})
}

// TestAddedAdapterIsReported: an adapter that is added later causes a report.
func TestAddedAdapterIsReported(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		before := r.reportCount()
		w.client.AddPart("job", PartFunc(func(*Channel) []Blocker { return nil }))
		w.wantReportCount(r, before, 1)
		if got, _ := r.last(t); !slices.Equal(got.Caps, []string{"rpc", "job"}) {
			t.Errorf("caps %v, want rpc and job", got.Caps)
		}
	})
}

func TestFinalReportSkipsRandomDelay(t *testing.T) {
	withReportingClient(t, 5*time.Second, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		before, began := r.reportCount(), time.Now()
		leaving := false
		r.onClose = func() { got, _ := r.last(t); leaving = got.Leaving }
		w.stop()
		w.wantReportCount(r, before, 1)
		if !leaving || time.Since(began) > time.Millisecond {
			t.Errorf("said goodbye: %t, after %s; want at once, before the report is withdrawn", leaving, time.Since(began))
		}
	})
}
