package run

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run/internal/record"
)

func TestStepTimesAreSplitByCause(t *testing.T) {
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	rec := &Record{}
	log := func(after time.Duration, in Input, step string, status Status) {
		at = at.Add(after)
		rec.Log = append(rec.Log, Change{At: at, Input: in, Step: step, Status: status})
	}
	log(0, record.Begin, "activate", Running)
	log(2*time.Second, Done, "activate", Running)
	log(time.Minute, Done, "code on blue", Running)
	log(3*time.Second, Done, "share blue=1 green=99", Holding)
	log(time.Hour, Elapsed, "share blue=1 green=99", Running)
	log(time.Second, Fail, "close green", Failed)
	log(5*time.Minute, Retry, "close green", Running)
	log(4*time.Second, Done, "close green", Completed)
	want := []StepTime{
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
