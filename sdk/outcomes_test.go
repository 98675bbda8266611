package sdk

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// TestOutcomesAreReportedSteadily: new outcomes cause a report at their pace, also if the load stays the
// same. The pace in the report is never exceeded, because readers wait for that long.
func TestOutcomesAreReportedSteadily(t *testing.T) {
	const jitter = 2 * time.Second
	withReportingClient(t, jitter, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		w.publish(channel(withRevision(6), func(ch *Channel) { ch.Release.Jitter = Duration(jitter) }))
		time.Sleep(time.Minute)
		before := r.reportCount()
		for i := range uint32(600) {
			w.client.process.Outcomes.Channel("shop").Count(outcome.Key{Color: outcome.Color(Blue)}, i, true, outcome.Untimed)
			time.Sleep(time.Second)
		}
		time.Sleep(time.Minute)
		_, shop := r.last(t)
		h, err := outcome.Parse(shop.Outcomes)
		if err != nil || len(h.Streams) != 1 {
			t.Fatalf("got %+v, %v", h, err)
		}
		failed := int64(0)
		for _, in := range h.Streams[0].Intervals {
			failed += in.Failed
		}
		if failed != 600 {
			t.Errorf("the last report has %d failures, want 600", failed)
		}
		for i := before + 1; i < r.reportCount(); i++ {
			if apart := r.reportTimes[i].Sub(r.reportTimes[i-1]); apart < outcomeReportInterval+loadReportJitterFactor*jitter || apart > h.MaxReportInterval {
				t.Errorf("reports %d and %d are %v apart; the pace is %v", i-1, i, apart, h.MaxReportInterval)
			}
		}
		before = r.reportCount()
		time.Sleep(time.Hour)
		w.wantReportCount(r, before, 0)
	})
}

// TestTrafficIsReportedRarely: between releases, only a rate that has changed much causes a report.
func TestTrafficIsReportedRarely(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		w.publish(channel(withRevision(6), func(ch *Channel) { ch.State, ch.Share, ch.Stage = Idle, Both(1), Both(Full) }))
		time.Sleep(time.Minute)
		for _, c := range []struct {
			rate, reports int
			want          float64
		}{{100, 1, 100}, {150, 0, 100}, {1000, 1, 1000}, {0, 1, 0}} {
			before := r.reportCount()
			for range 3600 {
				time.Sleep(time.Second / 2)
				w.client.process.Outcomes.ReceivedRequests.Add(int64(c.rate))
				time.Sleep(time.Second / 2)
			}
			w.wantReportCount(r, before, c.reports)
			if got, _ := r.last(t); got.Traffic != c.want {
				t.Errorf("at %d requests a second: reported %g, want %g", c.rate, got.Traffic, c.want)
			}
		}
	})
}
