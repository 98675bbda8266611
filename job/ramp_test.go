package job

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// publishRamp gives blue a stage and a percentage, which the job follows. A registered colour is on standby.
func (w *testService) publishRamp(stage sdk.Stage, percent int) {
	w.t.Helper()
	ch := w.channel(stage, sdk.Full)
	ch.Share, ch.WorkRamp = sdk.PerColor[int]{Blue: percent, Green: 100 - percent}, &sdk.WorkRamp{Color: sdk.Blue, Jobs: []string{"order/settle"}}
	if stage == sdk.Registered {
		ch.Standby = sdk.Blue
	}
	doc, err := ch.Document()
	if err != nil {
		w.t.Fatal(err)
	}
	w.source.Put(sdk.ChannelDataID("shop"), doc)
	synctest.Wait()
}

func (w *testService) expectNextMinute(blue, green int, before func()) {
	w.t.Helper()
	from := time.Now()
	before()
	time.Sleep(time.Minute)
	if b, g := len(w.startedRuns(from, sdk.Blue)), len(w.startedRuns(from, sdk.Green)); b != blue || g != green {
		w.t.Errorf("got %d runs on blue and %d on green, want %d and %d", b, g, blue, green)
	}
}

func TestShardsFollowTheShare(t *testing.T) {
	withCluster(t, 8, func(_ *testing.T, w *testService) {
		w.expectNextMinute(0, 8, func() { w.publishRamp(sdk.Registered, 0) })
		w.expectNextMinute(1, 7, func() { w.publishRamp(sdk.Consuming, 1) })
		w.expectNextMinute(4, 4, func() { w.publishRamp(sdk.Consuming, 50) })
		w.expectNextMinute(8, 0, func() { w.publishRamp(sdk.Consuming, 100) })
		w.expectNextMinute(8, 0, func() { w.publishRamp(sdk.Full, 100) })
		w.expectNextMinute(0, 8, func() { w.kill(w.processes["b1"]); w.kill(w.processes["b2"]) })
	})
}

func TestNewDefinitionAppliesDuringAcceptance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.publishRamp(sdk.Consuming, 50)
		w.start("g1", sdk.Green, everyMinute, 2)
		w.start("b1", sdk.Blue, everyMinute, 3)
		time.Sleep(55 * time.Second)
		w.expectNextMinute(0, 2, func() {})
		w.expectNextMinute(3, 0, func() { w.publishRamp(sdk.Full, 100) })
		w.expectNextMinute(0, 2, func() { w.publishRamp(sdk.Out, 0) })
		w.stopAndVerify()
	})
}

func TestRunOnOneColor(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, w *testService) {
		request := func() {
			if err := NewAdmin(w.processes["g1"].faultyConn, "order").Run(t.Context(), "settle", Note{At: time.Now(), Lane: LaneOfColor(sdk.Blue)}); err != nil {
				t.Fatal(err)
			}
		}
		w.publishRamp(sdk.Registered, 0)
		w.expectNextMinute(2, 2, request)
		w.publishStages(sdk.Registered, sdk.Full) // a drain
		w.expectNextMinute(0, 2, request)
	})
}
