package faults_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The records of order and payment in the registry.
const (
	orderService   = "providers:x.order::"
	paymentService = "providers:x.payment::"
)

// awaitRegistryRecord waits for the record of an order process in the registry and returns it.
func (w *testCluster) awaitRegistryRecord(t *testing.T, n *dubbotest.Node) (found nacos.Instance) {
	t.Helper()
	eventually.True(t, "Nacos has the record", func() bool {
		list, err := w.server.AdminList(t.Context(), registryGroup, orderService)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(list, func(i nacos.Instance) bool { return i.Port == n.Cfg.Port })
		if i >= 0 {
			found = list[i]
		}
		return i >= 0
	})
	return found
}

// editRegistryRecord changes a record like an edit in the Nacos console.
func (w *testCluster) editRegistryRecord(t *testing.T, n *dubbotest.Node, change func(*nacos.Instance)) {
	t.Helper()
	i := w.awaitRegistryRecord(t, n)
	change(&i)
	if err := w.server.AdminUpdate(t.Context(), registryGroup, orderService, i); err != nil {
		t.Fatal(err)
	}
}

// testConsoleEdits edits the record of a third green order process during a release. The process
// must detect the edit, the operator must wait and name the process, and callers with the SDK must
// still follow the share. The edit has priority until it is reverted, or until the process has been
// stopped for long enough.
func (w *testCluster) testConsoleEdits(t *testing.T) {
	w.publishShare(t, 1, 1)
	n := w.spawnProvider("order", sdk.Green)
	n.AwaitReady()
	w.extraOrderProcess = n
	w.awaitProcessesConverged(t)
	m := w.takeSnapshot()
	boot := n.State().Identity.Boot
	defer func() {
		w.extraOrderProcess = nil
		n.Stop()
		// No call of the operator runs while the process leaves, so the operator would treat it as
		// missing.
		w.store = w.store.With(store.WithDead(boot))
	}()

	w.editRegistryRecord(t, n, func(i *nacos.Instance) { i.Weight = 7 })
	w.awaitOverrideReported(t, n, boot, "weight is 7, not 100")
	w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 1})
	w.editRegistryRecord(t, n, func(i *nacos.Instance) { i.Weight = 100 })
	eventually.True(t, "the edit made undone is seen", func() bool { return hasConverged(n) })

	w.editRegistryRecord(t, n, func(i *nacos.Instance) { i.Enabled = false })
	w.awaitOverrideReported(t, n, boot, "the instance is enabled, but the registry does not list it")
	w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 1})

	// The rules give green the smaller share, so its weight in the registry would have to decrease.
	if err := w.publishShareWithTimeout(5*time.Second, 3, 1); err == nil {
		t.Error("the operator went on past an overridden record, want it to wait")
	}
	stays := w.awaitRegistryRecord(t, n)
	w.logf("console: at share 3:1 the edited record has weight %g, enabled=%t, metadata weight %q", stays.Weight, stays.Enabled, stays.Metadata["weight"])
	if stays.Enabled || stays.Weight != 100 {
		t.Errorf("record %+v, want what was edited to win", stays)
	}
	if got := stays.Metadata["weight"]; got != "100" {
		t.Errorf("metadata weight %q, want the 100 that the form had sent with the rest to win", got)
	}
	w.editRegistryRecord(t, n, func(i *nacos.Instance) { i.Enabled, i.Weight, i.Metadata["weight"] = true, 33, "33" })
	eventually.True(t, "the record is right", func() bool { return hasConverged(n) })
	w.awaitMoreCalls(t)
	got := w.resultsSinceSnapshot(m)
	w.logf("console: %s", &got)
	got.checkNoFailuresOrCrossings(t)
	// One write at the start, one to repair each of two edits, one for the share, and one to repair
	// that.
	got.checkWriteLimit(t, 5)
}

// awaitOverrideReported waits until the process reports the difference in its record and the
// operator names the process.
func (w *testCluster) awaitOverrideReported(t *testing.T, n *dubbotest.Node, boot, drift string) {
	t.Helper()
	from := time.Now()
	eventually.True(t, "the edit is noticed: "+drift, func() bool { return n.Naming().Records[0].Drift == drift })
	eventually.True(t, "the operator is told of it", func() bool {
		_, err := w.store.WaitConverged(t.Context(), channelName, time.Millisecond)
		wait, ok := errors.AsType[*store.WaitError](err)
		return ok && slices.ContainsFunc(wait.Holds, func(h fleet.Blocker) bool {
			return h.Kind == fleet.KindBlind && h.Boot == boot && strings.Contains(h.Detail.String(), "overridden")
		})
	})
	w.logf("console: %q noticed and named within %.1f s", drift, time.Since(from).Seconds())
}

// publishShareWithTimeout publishes a share and waits until the limit.
func (w *testCluster) publishShareWithTimeout(limit time.Duration, blue, green int) error {
	_, err := w.store.With(store.WithTimeout(limit)).Share(context.Background(), channelName, sdk.PerColor[int]{Blue: blue, Green: green})
	return err
}
