package job

import (
	"context"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func wantSections[T any](t *testing.T, client *sdk.Client, name string, want ...T) {
	t.Helper()
	if got, err := sdk.ReadSections[T](new(client.State()), name); err != nil || !reflect.DeepEqual(got, append([]T{}, want...)) {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func TestGateReportsRunsAndRefusalsWhileAColorIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		client := w.client("own", sdk.Blue)
		defer sdktest.Shutdown(t, client)
		run := NewGate(tracing.New(client), "report").Func(func(context.Context) error { time.Sleep(time.Second); return nil })
		synctest.Wait()
		want := inventory.GateHistory{Job: "report", Refused: 2, RefusalAges: []int64{0}, KnownAge: historyLength*2000 + 1000}
		for age := int64(historyLength+1) * 2000; age > 0; age -= 2000 {
			run()
			time.Sleep(time.Second)
			want.RunAges = append(want.RunAges, [2]int64{age, age - 1000})
		}
		wantSections[inventory.GateHistory](t, client, inventory.GateSection)
		w.publishStages(sdk.Consuming, sdk.Full)
		run()
		run()
		want.At, want.RunAges = time.Now().UnixMilli(), want.RunAges[1:]
		wantSections(t, client, inventory.GateSection, want)
	})
}

func TestJobReportsTheRunThatCannotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began := newTestService(t), time.Now().Unix()
		defer w.stopAndVerify()
		p := w.start("b1", sdk.Blue, everyMinute, 1)
		w.setRunDuration(100 * time.Second)
		time.Sleep(149 * time.Second)
		wantSections(t, p.client, inventory.JobProgressSection, inventory.JobProgress{Job: "settle", LongestRun: 89})
		w.setRunDuration(time.Second)
		time.Sleep(2 * time.Second)
		wantSections(t, p.client, inventory.JobProgressSection, inventory.JobProgress{Job: "settle", LongestRun: 91, DueAt: began + 120, RunningSince: began + 60})
		time.Sleep(time.Minute)
		wantSections(t, p.client, inventory.JobProgressSection, inventory.JobProgress{Job: "settle", LongestRun: 100})
		p.job.recordCoordinatorResult(sdk.ErrPermanent)
		wantSections(t, p.client, inventory.JobProgressSection, inventory.JobProgress{Job: "settle", LongestRun: 100, DueAt: began + 240})
	})
}

func TestNewCodeReportsItsFirstRunAtTheFullLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began := newTestService(t), time.Now().Unix()
		defer w.stopAndVerify()
		p := w.start("b1", sdk.Blue, everyMinute, 1)
		w.setRunDuration(40 * time.Second)
		wantNextRun := func(stable sdk.Color, greenShare int, want int64) {
			t.Helper()
			ch := w.channel(sdk.Full, sdk.Full)
			ch.Release.Stable, ch.Share.Green, ch.Publish.At = stable, greenShare, time.Now()
			doc, err := ch.Document()
			if err != nil {
				t.Fatal(err)
			}
			w.source.Put(sdk.ChannelDataID("shop"), doc)
			synctest.Wait()
			var got int64
			if all, _ := sdk.ReadSections[inventory.JobProgress](new(p.client.State()), inventory.JobProgressSection); len(all) > 0 {
				got = all[0].NextAt
			}
			if got != want {
				t.Errorf("old code on %s, share 1:%d: got the next run at %d, want %d", stable, greenShare, got, want)
			}
		}
		wantNextRun(sdk.Green, 1, 0)
		wantNextRun(sdk.Blue, 0, 0) // the load test
		wantNextRun(sdk.Green, 0, began+60)
		time.Sleep(70 * time.Second)
		wantNextRun(sdk.Green, 0, began+60) // that run is still active
		time.Sleep(40 * time.Second)
		wantNextRun(sdk.Green, 0, began+120)
	})
}
