package job

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// disconnectableSource is a source that can be disconnected, including its pushes.
type disconnectableSource struct {
	sdk.Source
	isDisconnected atomic.Bool
}

func (f *disconnectableSource) Load(ctx context.Context, id string) (string, error) {
	if f.isDisconnected.Load() {
		return "", errDisconnected
	}
	return f.Source.Load(ctx, id)
}

func (f *disconnectableSource) Watch(id string, changed func(string)) (func(), error) {
	return f.Source.Watch(id, func(doc string) {
		if !f.isDisconnected.Load() {
			changed(doc)
		}
	})
}

// TestProcessWithStaleRulesStartsNoRun checks a process that was disconnected while its colour was drained. It reaches
// the coordinator before it has received the new rules, and must not start a run.
func TestProcessWithStaleRulesStartsNoRun(t *testing.T) {
	for _, far := range []string{"a", "z"} {
		t.Run(far, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestService(t)
				rules := &disconnectableSource{Source: w.source}
				client := sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue, Boot: far, Host: far}, rules)
				p := &process{faultyConn: &faultyConn{fakeCoordinator: w.sharedCoordinator}, name: far, client: client, killed: make(chan struct{})}
				run := func(ctx context.Context, it Shard) error { return w.run(ctx, p, it) }
				var err error
				if p.job, err = New(tracing.New(client), "settle", Every(5*time.Second), 2, run, WithCoordinator(p.faultyConn)); err != nil {
					t.Fatal(err)
				}
				w.processes[far] = p
				w.start("m", sdk.Green, Every(5*time.Second), 2)
				time.Sleep(21 * time.Second)
				rules.isDisconnected.Store(true)
				p.setDisconnected(true)
				w.publishStages(sdk.Out, sdk.Full)
				time.Sleep(100 * time.Second)
				healed := time.Now()
				p.setDisconnected(false) // the coordinator is reachable again, the new rules arrive 17 s later
				time.Sleep(10 * time.Second)
				if s := p.job.Status(); s.State != Fenced || s.Reason != errOutdatedRules.Error() {
					t.Errorf("%s, while its rules are old: %s: %s, want the reason %q", far, s.State, s.Reason, errOutdatedRules)
				}
				time.Sleep(7 * time.Second)
				rules.isDisconnected.Store(false)
				client.Refresh("shop", 100)
				time.Sleep(20 * time.Second)
				for _, e := range w.log.Entries() {
					if e.At.After(healed) && !e.IsEnd && e.Process == far {
						t.Errorf("%s began %d at +%v", far, e.Shard, e.At.Sub(healed))
					}
				}
				w.stopAndVerify()
			})
		})
	}
}
