package main

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/job"
)

// The claim has no skipped trigger times, as if an older process had written it.
func TestFutureTriggerTimeIsReportedAsClockProblem(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		claim := "{token: 1, by: x, host: ahead, fire: " + time.Now().Add(8*time.Hour).UTC().Format(time.RFC3339) + "}"
		if err := w.coordinator.Publish(t.Context(), job.ItemDataID("order", "settle", 0), claim, ""); err != nil {
			t.Fatal(err)
		}
		w.startJob("boot0", "settle", job.Every(time.Minute), 1, 0)
		<-time.After(5 * time.Minute)
		const want = "check the clocks of ahead"
		if got := w.mustRun("job status order settle"); !strings.Contains(got, want) {
			t.Errorf("status: got %s, want %q in it", got, want)
		}
		if _, err := w.runJobCommand("run"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("run: got %v, want an error with %q", err, want)
		}
		if err := w.coordinator.Publish(t.Context(), job.ItemDataID("order", "settle", 0), "{token: 1, by: x}", claim); err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * time.Minute)
		if s := w.status("order", "settle"); s.Items[0].Token == 1 || len(s.Nobody) > 0 {
			t.Errorf("after the correction: got %+v, want a new run", s)
		}
	})
}
