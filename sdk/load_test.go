package sdk

import (
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestMeter(t *testing.T) {
	m := &loadMeter{}
	m.restart(counterSnapshot{starts: PerColor[int64]{Blue: 1000}})
	n := counterSnapshot{starts: PerColor[int64]{Blue: 1000}}
	samples := func(blue, green, inFlight, errs int64) {
		for range samplesPerBucket {
			n.starts.Blue += blue
			n.starts.Green += green
			n.errors.Green += errs
			n.inFlight = inFlight
			m.addSample(n, 2*time.Second, 7) // each sample comes after 2 s instead of 1 s
		}
	}
	samples(20, 10, 4, 0)
	if want := (Load{Revision: 7, Started: PerColor[float64]{Blue: 10, Green: 5}, Peak: 15, InFlight: 4, PeakInFlight: 4}); m.load != want {
		t.Errorf("got %+v, want %+v", m.load, want)
	}
	samples(0, 0, 0, 3)
	if want := (Load{Revision: 7, Started: PerColor[float64]{Blue: 5, Green: 2.5}, Peak: 15, InFlight: 2, PeakInFlight: 4, Errors: PerColor[int64]{Green: 15}}); m.load != want {
		t.Errorf("got %+v, want %+v", m.load, want)
	}
	for range logWindowBuckets {
		samples(0, 0, 0, 0)
	}
	if want := (Load{Revision: 7, Peak: 15, PeakInFlight: 4}); m.load != want {
		t.Errorf("later %+v, want %+v", m.load, want)
	}
}

// After a change of the rules, the load contains only values that were measured under the new
// revision. Logged errors are an exception.
func TestMeterRestartsWithNewRules(t *testing.T) {
	m, n := &loadMeter{}, counterSnapshot{}
	sample := func(revision, blue, green, drawn, errs int64) (full bool) {
		n.starts.Blue += blue
		n.starts.Green += green
		n.decidedByShare.Green += drawn
		n.errors.Blue += errs
		return m.addSample(n, time.Second, revision)
	}
	for range samplesPerBucket + 2 {
		sample(7, 100, 0, 50, 1)
	}
	if sample(8, 60, 40, 50, 1) { // the rules changed during this second
		t.Error("a bucket of two revisions")
	}
	for i := range samplesPerBucket {
		if full := sample(8, 10, 90, 50, 1); full != (i == samplesPerBucket-1) {
			t.Errorf("look %d: full %v", i, full)
		}
	}
	want := Load{
		Revision: 8, Started: PerColor[float64]{Blue: 10, Green: 90}, Drawn: PerColor[float64]{Green: 50}, Peak: 100,
		Errors: PerColor[int64]{Blue: 2*samplesPerBucket + 3},
	}
	if m.load != want {
		t.Errorf("got %+v, want %+v", m.load, want)
	}
}

// The mean load never exceeds the peak. The calculation of headroom requires this.
func TestPeakIsAtLeastTheMean(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		m, n, revision := &loadMeter{}, counterSnapshot{}, int64(1)
		m.restart(n)
		for range rapid.IntRange(1, 200).Draw(t, "looks") {
			n.starts.Blue += rapid.Int64Range(0, 1000).Draw(t, "blue")
			n.starts.Green += rapid.Int64Range(0, 1000).Draw(t, "green")
			n.inFlight = rapid.Int64Range(0, 100).Draw(t, "inFlight")
			revision += rapid.Int64Range(0, 20).Draw(t, "publishes") / 20
			m.addSample(n, time.Duration(rapid.IntRange(1, 3000).Draw(t, "ms"))*time.Millisecond, revision)
		}
		if l := m.load; l.Started.Blue+l.Started.Green > l.Peak*(1+1e-9) || l.InFlight > l.PeakInFlight*(1+1e-9) {
			t.Fatalf("%+v", l)
		}
	})
}

// A process that logs errors reports them about once a minute, and once more when they have
// stopped.
func TestErrorsAreReported(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		before, count := r.reportCount(), w.client.Activity().Counter("shop")
		count.LoggedError(Blue)
		time.Sleep(30 * time.Second)
		synctest.Wait()
		w.wantReportCount(r, before, 1)
		if _, shop := r.last(t); shop.Load.Errors != (PerColor[int64]{Blue: 1}) {
			t.Errorf("told %+v, want one error", shop.Load)
		}
		for range 600 {
			count.LoggedError(Green)
			time.Sleep(time.Second)
		}
		time.Sleep(5 * time.Minute)
		if n := r.reportCount() - before; n < 3 || n > 14 { // the same number of errors again causes no report
			t.Errorf("%d reports in ten minutes of errors", n)
		}
		if _, shop := r.last(t); shop.Load.Errors != (PerColor[int64]{}) {
			t.Errorf("told %+v at the end, want no errors", shop.Load)
		}
	})
}

// TestLoadIsReportedSteadily: while requests arrive, the process reports its load regularly. The
// interval grows with the random delay. Without requests, the process sends no reports.
func TestLoadIsReportedSteadily(t *testing.T) {
	for _, jitter := range []time.Duration{time.Millisecond, 71 * time.Second} {
		t.Run(jitter.String(), func(t *testing.T) {
			withReportingClient(t, jitter, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
				w.publish(channel(withRevision(6), func(ch *Channel) { ch.Release.Jitter = Duration(jitter) }))
				time.Sleep(5 * time.Minute)
				before, count := r.reportCount(), w.client.Activity().Counter("shop")
				for i := range 3600 {
					for range i % 60 {
						count.Begin(Blue)
						count.End(Blue)
					}
					time.Sleep(time.Second)
				}
				pace := loadReportInterval + loadReportJitterFactor*jitter
				slowest := pace + jitter + samplesPerBucket*sampleInterval
				if n, least, most := r.reportCount()-before, int(time.Hour/slowest), int(time.Hour/pace); n < least || n > most+1 {
					t.Errorf("%d reports in an hour, want %d to %d", n, least, most)
				}
				for i := before + 2; i < r.reportCount(); i++ { // the first one only says that there are requests
					if apart := r.reportTimes[i].Sub(r.reportTimes[i-1]); apart < pace || apart > slowest {
						t.Errorf("reports %d and %d are %v apart, want %v to %v", i-1, i, apart, pace, slowest)
					}
				}
				time.Sleep(rateWindowBuckets*samplesPerBucket*sampleInterval + 2*slowest)
				if _, shop := r.last(t); shop.Load.Started != (PerColor[float64]{}) {
					t.Errorf("the last report has %+v requests a second, want none", shop.Load.Started)
				}
				before = r.reportCount()
				time.Sleep(time.Hour)
				w.wantReportCount(r, before, 0)
			})
		})
	}
}

// TestLoadReportsStayBelowRegistryWriteLimit: the load reports of all processes need only a small part of the 200
// writes per second that the registry can process. Each case has the random delay that a release
// chooses for that number of processes.
func TestLoadReportsStayBelowRegistryWriteLimit(t *testing.T) {
	for processes, delay := range map[int]time.Duration{
		200: time.Millisecond, 201: 1100 * time.Millisecond, 1000: 6700 * time.Millisecond, 10_000: 71 * time.Second, 100_000: 12 * time.Minute,
	} {
		pace := rulesOf(channel(func(ch *Channel) { ch.Release.Jitter = Duration(delay) })).minLoadReportGap("order")
		if writes := float64(processes) / pace.Seconds(); writes > 30 {
			t.Errorf("%d processes report every %v: %.0f writes a second", processes, pace, writes)
		}
	}
}

// TestFailedRequestsAreCounted: a failed request counts for one minute, even if the rules change
// in this time.
func TestFailedRequestsAreCounted(t *testing.T) {
	m, c := &loadMeter{}, &Counter{}
	sample := func(revision int64, samples int) PerColor[int64] {
		for range samples {
			m.addSample(c.snapshot(), time.Second, revision)
		}
		return m.load.Failed
	}
	c.Failed(Green)
	c.Failed(Green)
	sample(1, 2)
	c.Failed(Blue)
	if got := sample(2, samplesPerBucket+1); got != (PerColor[int64]{Blue: 1, Green: 2}) {
		t.Errorf("failed %+v, want 1 and 2", got)
	}
	if got := sample(2, logWindowBuckets*samplesPerBucket); got != (PerColor[int64]{}) {
		t.Errorf("a minute later %+v, want none", got)
	}
}

// The time without an active channel does not reduce the measured rate of the first requests.
func TestIdleTimeDoesNotLowerMeasuredLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel(withRevision(5), makeIdle))
		w.start(WithReporter(&recordingReporter{}))
		defer w.stop()
		time.Sleep(time.Hour)
		w.publish(channel(withRevision(6)))
		w.wantRevision(6)
		for range 30 {
			time.Sleep(time.Second)
			for range 10 {
				w.client.Activity().Counter("shop").Begin(Green)
				w.client.Activity().Counter("shop").End(Green)
			}
		}
		now := w.client.State()
		shop, _ := now.Of("shop")
		if l := shop.Load; l.Revision != 6 || l.Started.Green < 9 || l.Started.Green > 13 || l.Peak > 13 {
			t.Errorf("got %+v, want 10 per second", l)
		}
	})
}
