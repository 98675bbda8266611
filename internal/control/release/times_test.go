package release

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestStepTimesAreSplitByCause(t *testing.T) {
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	rec := &record.Record{}
	log := func(after time.Duration, in record.Input, step string, status record.Status) {
		at = at.Add(after)
		rec.Log = append(rec.Log, record.Change{At: at, Input: in, Step: step, Status: status})
	}
	log(0, record.Begin, "activate", record.Running)
	log(2*time.Second, record.Done, "activate", record.Running)
	log(time.Minute, record.Done, "code on blue", record.Running)
	log(3*time.Second, record.Done, "share blue=1 green=99", record.Holding)
	log(time.Hour, record.Elapsed, "share blue=1 green=99", record.Running)
	log(time.Second, record.Fail, "close green", record.Failed)
	log(5*time.Minute, record.Retry, "close green", record.Running)
	log(4*time.Second, record.Done, "close green", record.Completed)
	want := []record.StepTime{
		{Step: "activate", Processes: 2 * time.Second},
		{Step: "code on blue", Deployment: time.Minute},
		{Step: "share blue=1 green=99", Processes: 3 * time.Second, Hold: time.Hour},
		{Step: "close green", Processes: 5 * time.Second, People: 5 * time.Minute},
	}
	got := rec.Times()
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	sum := time.Duration(0)
	for _, s := range got {
		sum += s.Total()
	}
	if whole := at.Sub(rec.Log[0].At); sum != whole {
		t.Errorf("the steps took %s, the release %s", sum, whole)
	}
}
