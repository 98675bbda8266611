package faults_test

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// callerDies kills a caller with in-flight requests. The providers must finish counting these
// requests. The operator must report the caller as missing until it is declared dead.
func (w *testCluster) callerDies(t *testing.T) {
	w.share(t, 1, 1)
	m := w.mark()
	n := w.caller("kiosk")
	n.Ready()
	boot := n.State().Identity.Boot
	w.reported(t, boot)
	n.Stream("x.order", "@wait(20000)", 4)
	under := func() (sum int64) {
		for _, c := range sdk.Colors {
			for _, o := range w.order.Of(c) {
				s := o.State()
				r, _ := s.Of(channel)
				sum += r.InFlight.Blue + r.InFlight.Green
			}
		}
		return sum
	}
	eventually.True(t, "its requests are under way", func() bool { return under() >= 4 })
	n.Kill()
	from, began := w.now(), time.Now()
	wait := beside(func() error { return w.shareWithin(5*time.Second, 1, 2) })
	eventually.True(t, "the operator misses it", func() bool { return w.heard(from, held(store.Missing, "kiosk")) })
	w.logf("a caller dies: missed after %.1f s", time.Since(began).Seconds())
	if err := wait(); err == nil {
		t.Error("the operator went on without it, want it to wait")
	}
	w.store = w.store.With(store.WithDead(boot))
	w.converged(t)
	got := w.since(m)
	w.logf("a caller dies: %s", &got)
	got.wantWhole(t)
	got.wantWrites(t, 2)
}

// reported waits until the operator has received a report of a process.
func (w *testCluster) reported(t *testing.T, boot string) {
	t.Helper()
	eventually.True(t, "the operator sees "+boot, func() bool {
		agents, err := w.store.Agents(t.Context())
		return err == nil && slices.ContainsFunc(agents, func(r sdk.Report) bool { return r.Identity.Boot == boot })
	})
	w.converged(t)
}

// operatorDies kills the operator between the publishes of a close. Another operator, without any
// state of the first one, must continue until the certificate.
func (w *testCluster) operatorDies(t *testing.T) {
	w.share(t, 1, 1)
	m := w.mark()
	raw, err := json.Marshal(operation{Address: w.operators, Dir: t.TempDir(), Color: sdk.Blue})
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
	other := w.operator(t)
	doc, err := other.Document(t.Context(), channel)
	if err != nil {
		t.Fatal(err)
	}
	if doc.Share.Blue != 0 || doc.Stage.Blue == sdk.Out {
		t.Fatalf("the document says %+v %+v, want a close that has begun", doc.Share, doc.Stage)
	}
	certificate, err := other.Close(t.Context(), channel, sdk.Blue)
	if err != nil {
		t.Fatal(err)
	}
	if !certificate.Drained {
		t.Errorf("certificate %+v, want drained", certificate)
	}
	before, from := w.starts(), time.Now()
	quiet := w.mark()
	w.progress(t)
	w.silent(t, sdk.Blue, before, from, w.since(quiet))
	if _, err := other.Open(t.Context(), channel, sdk.Blue); err != nil {
		t.Fatal(err)
	}
	if _, err := other.Share(t.Context(), channel, sdk.PerColor[int]{Blue: 1, Green: 1}); err != nil {
		t.Fatal(err)
	}
	got := w.since(m)
	w.logf("the operator dies: %s", &got)
	got.wantWhole(t)
}
