package faults_test

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testCallerCrash kills a caller with in-flight requests. The providers must finish counting these
// requests. The operator must report the caller as missing until it is declared dead.
func (w *testCluster) testCallerCrash(t *testing.T) {
	w.publishShare(t, 1, 1)
	m := w.takeSnapshot()
	n := w.spawnSDKCaller("kiosk")
	n.AwaitReady()
	boot := n.State().Identity.Boot
	w.awaitProcessReport(t, boot)
	n.Stream("x.order", "@wait(20000)", 4)
	under := func() (sum int64) {
		for _, c := range sdk.Colors {
			for _, o := range w.orderProcesses.Of(c) {
				s := o.State()
				r, _ := s.Of(channelName)
				sum += r.InFlight.Blue + r.InFlight.Green
			}
		}
		return sum
	}
	eventually.True(t, "its requests are under way", func() bool { return under() >= 4 })
	n.Kill()
	from, began := w.eventCount(), time.Now()
	wait := runInBackground(func() error { return w.publishShareWithTimeout(5*time.Second, 1, 2) })
	eventually.True(t, "the operator misses it", func() bool { return w.hasMatchingEvent(from, matchBlocker(fleet.KindMissing, "kiosk")) })
	w.logf("a caller dies: missed after %.1f s", time.Since(began).Seconds())
	if err := wait(); err == nil {
		t.Error("the operator went on without it, want it to wait")
	}
	w.store = w.store.With(store.WithDead(boot))
	w.awaitOperatorSeesConvergence(t)
	got := w.resultsSinceSnapshot(m)
	w.logf("a caller dies: %s", &got)
	got.checkNoFailuresOrCrossings(t)
	got.checkWriteLimit(t, 2)
}

// awaitProcessReport waits until the operator has received a report of a process.
func (w *testCluster) awaitProcessReport(t *testing.T, boot string) {
	t.Helper()
	eventually.True(t, "the operator sees "+boot, func() bool {
		agents, err := w.store.Agents(t.Context())
		return err == nil && slices.ContainsFunc(agents, func(r sdk.Report) bool { return r.Identity.Boot == boot })
	})
	w.awaitOperatorSeesConvergence(t)
}

// testOperatorCrash kills the operator between the publishes of a close. Another operator, without any
// state of the first one, must continue until the certificate.
func (w *testCluster) testOperatorCrash(t *testing.T) {
	w.publishShare(t, 1, 1)
	m := w.takeSnapshot()
	raw, err := json.Marshal(operatorConfig{Address: w.operatorNacosAddr, Dir: t.TempDir(), Color: sdk.Blue})
	if err != nil {
		t.Fatal(err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p, err := proc.Start(proc.Config{Path: exe, Env: []string{operatorEnv + "=" + string(raw)}})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	line, err := p.WaitLine(ctx, "no new decisions")
	if err != nil {
		t.Fatal(err)
	}
	p.Kill()
	w.logf("the operator dies after: %s", line)
	other := w.newOperatorStore(t)
	doc, err := other.Document(t.Context(), channelName)
	if err != nil {
		t.Fatal(err)
	}
	if doc.Share.Blue != 0 || doc.Stage.Blue == sdk.Out {
		t.Fatalf("the document says %+v %+v, want a close that has begun", doc.Share, doc.Stage)
	}
	certificate, err := other.Close(t.Context(), channelName, sdk.Blue)
	if err != nil {
		t.Fatal(err)
	}
	if !certificate.Drained {
		t.Errorf("certificate %+v, want drained", certificate)
	}
	before, from := w.startedRequestsByProcess(), time.Now()
	quiet := w.takeSnapshot()
	w.awaitMoreCalls(t)
	w.checkDrainedColorIsIdle(t, sdk.Blue, before, from, w.resultsSinceSnapshot(quiet))
	if _, err := other.Open(t.Context(), channelName, sdk.Blue); err != nil {
		t.Fatal(err)
	}
	if _, err := other.Share(t.Context(), channelName, sdk.PerColor[int]{Blue: 1, Green: 1}); err != nil {
		t.Fatal(err)
	}
	got := w.resultsSinceSnapshot(m)
	w.logf("the operator dies: %s", &got)
	got.checkNoFailuresOrCrossings(t)
}
