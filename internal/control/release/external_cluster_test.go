package release

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// mixedCluster adds the service stock to a testCluster. It has no SDK, two instances of each colour, and real guards.
type mixedCluster struct {
	*testCluster
	javaOptions

	registryMu sync.Mutex
	instances  map[string]guard.Instance // by address
	edits      map[string]guard.Edit
	guards     []*sdk.Client

	stockVersion string   // that a deployment installs; "": that of the release
	isStuck      bool     // deployments do not restart stock
	stockCalls   []string // the deployments of stock
	warnings     sync.Map
}

// javaOptions says how the instances and the guards of stock differ from the recommended set-up.
type javaOptions struct {
	lacksVersion, lacksTimestamp bool
	clockError                   time.Duration
	hasOldGuard                  bool // it reports no instances
}

const mixedRamp = "ramp: {steps: [1], hold: 0s}\n"

func mixedPlan(release, deployFields string) string {
	return fmt.Sprintf("apiVersion: bluegreen/v1\nchannel: checkout\nrelease: %s\nfirst: blue\ndeploy: {command: none, timeout: 3m, version: %[1]s%s}\n", release, deployFields) + withoutRamp
}

func withMixedCluster(t *testing.T, opts javaOptions, f func(t *testing.T, w *mixedCluster)) {
	t.Helper()
	withCluster(t, func(t *testing.T, c *testCluster) {
		w := &mixedCluster{testCluster: c, javaOptions: opts, instances: map[string]guard.Instance{}, edits: map[string]guard.Edit{}}
		for _, color := range sdk.Colors {
			w.restartStock(color, "v1", nil)
		}
		w.startGuards()
		if _, err := w.newStore().Configure(t.Context(), "checkout", store.Basics{Services: []string{"order", "stock"}}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		f(t, w)
	})
}

// List implements guard.Registry.
func (w *mixedCluster) List(context.Context, string, string) (list []guard.Instance, _ error) {
	w.registryMu.Lock()
	defer w.registryMu.Unlock()
	for address, i := range w.instances {
		if e, isEdited := w.edits[address]; isEdited {
			i.Enabled, i.Weight, i.Metadata = e.Enabled, e.Weight, maps.Clone(i.Metadata)
			maps.Copy(i.Metadata, e.Metadata)
		}
		list = append(list, i)
	}
	return list, nil
}

// Edit implements guard.Registry.
func (w *mixedCluster) Edit(_ context.Context, _, _ string, e guard.Edit) error {
	w.registryMu.Lock()
	defer w.registryMu.Unlock()
	w.edits[e.Address()] = e
	return nil
}

func (w *mixedCluster) startGuards() {
	for _, color := range sdk.Colors {
		w.bootCount++
		id := sdk.Identity{Service: "stock", Color: color, Version: sdk.Guarded, Host: "guard", Boot: fmt.Sprint("g", w.bootCount), Start: time.Now()}
		client := sdktest.NewClient(w.t, id, w.backend.Memory, sdk.WithReporter(w.backend.Reporter()))
		if w.hasOldGuard {
			client.AddPart("guard", sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return nil }))
		} else {
			guard.Start(client, w, guard.Config{Poll: testPollInterval})
		}
		w.guards = append(w.guards, client)
	}
}

func (w *mixedCluster) stopGuards() {
	for _, client := range w.guards {
		if err := client.Shutdown(context.Background()); err != nil {
			w.t.Error(err)
		}
	}
	w.guards = nil
}

// restartStock restarts the instances of a colour, or only those of a batch. The version "" stops them.
func (w *mixedCluster) restartStock(color sdk.Color, version string, batch []store.Restarting) {
	for n := range 2 {
		i := guard.Instance{IP: fmt.Sprintf("10.0.%d.%d", color, n), Port: 20880, Weight: 1, Enabled: true, Healthy: true}
		if len(batch) > 0 && !slices.ContainsFunc(batch, func(p store.Restarting) bool { return p.Address == i.Address() }) {
			continue
		}
		w.registryMu.Lock()
		delete(w.instances, i.Address())
		w.registryMu.Unlock()
		if version == "" {
			continue
		}
		i.Metadata = map[string]string{registry.KeyColor: color.String(), "code": version}
		if !w.lacksVersion {
			i.Metadata[registry.KeyVersion] = version
		}
		if !w.lacksTimestamp {
			i.Metadata["timestamp"] = fmt.Sprint(time.Now().Add(w.clockError).UnixMilli())
		}
		started := time.AfterFunc(20*time.Second, func() {
			w.registryMu.Lock()
			defer w.registryMu.Unlock()
			w.instances[i.Address()] = i
		})
		w.t.Cleanup(func() { started.Stop() })
	}
}

// Deploy implements Deployer. It returns before stock has started.
func (w *mixedCluster) Deploy(_ context.Context, d record.Deployment) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, service := range d.Services {
		version := d.Release
		if d.Restore {
			version = d.Versions[service]
		}
		isInBatch := slices.ContainsFunc(d.Processes, func(p store.Restarting) bool { return p.Service == service })
		if len(d.Processes) > 0 && !isInBatch {
			continue
		}
		if service == "stock" {
			w.deployStock(d, version)
			continue
		}
		if err := w.clients[service+"/"+d.Color.String()].Shutdown(context.Background()); err != nil {
			return err
		}
		w.startProcess(service, d.Color, version)
	}
	return nil
}

func (w *mixedCluster) deployStock(d record.Deployment, version string) {
	call := d.Color.String() + " " + version
	for _, p := range d.Processes {
		if p.Service == "stock" {
			call += " " + strings.TrimSuffix(p.String(), " "+p.Boot)
		}
	}
	w.stockCalls = append(w.stockCalls, call)
	if w.stockVersion != "" {
		version = w.stockVersion
	}
	if !w.isStuck {
		w.restartStock(d.Color, version, d.Processes)
	}
}

// newMixedRunner returns a new runner that deploys stock too.
func (w *mixedCluster) newMixedRunner(storeOptions []store.Option, opts ...Option) *Runner {
	s := w.newStore().With(storeOptions...).With(store.WithObserver(func(e store.Event) { w.warnings.Store(e.String(), true) }))
	return NewRunner(s, append(opts, WithAuthor("ann"), WithDeployer(w), WithPoll(testPollInterval), WithFailFast(true))...)
}

// release begins a plan, and runs it until it has the status.
func (w *mixedCluster) release(text string, status record.Status, storeOptions ...store.Option) *record.Record {
	w.t.Helper()
	w.backend.publishedStates, w.stockCalls = nil, nil
	if _, err := w.newMixedRunner(storeOptions).Begin(w.t.Context(), text); err != nil {
		w.t.Fatal(err)
	}
	return w.runUntil(status, storeOptions...)
}

func (w *mixedCluster) runUntil(status record.Status, storeOptions ...store.Option) *record.Record {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	before, _ := w.newRunner().Get(ctx, "checkout")
	_, _ = w.newMixedRunner(storeOptions, WithObserver(func(c record.Change) {
		if c.Revision > before.Revision && c.Status == record.Waiting {
			cancel()
		}
	})).Run(ctx, "checkout")
	rec, err := w.newRunner().Get(w.t.Context(), "checkout")
	if err != nil || rec.State.Status != status {
		w.t.Fatalf("got %v, %+v at %q; want it %s", err, rec.State, rec.Step(), status)
	}
	return rec
}

func (w *mixedCluster) rollBack() {
	w.t.Helper()
	w.stockCalls = nil
	if _, err := w.newRunner().Submit(w.t.Context(), "checkout", record.Rollback, ""); err != nil {
		w.t.Fatal(err)
	}
	w.runUntil(record.GivenUp)
}

// wantStock checks the deployments of stock, and the code of all its instances.
func (w *mixedCluster) wantStock(calls, code string) {
	w.t.Helper()
	if got := strings.Join(w.stockCalls, ", "); got != calls {
		w.t.Errorf("got the deployments %q, want %q", got, calls)
	}
	list, _ := w.List(w.t.Context(), "", "")
	if len(list) != 4 || slices.ContainsFunc(list, func(i guard.Instance) bool { return i.Metadata["code"] != code || !i.Enabled }) {
		w.t.Errorf("got the instances %+v, want 4 enabled ones with %s", list, code)
	}
}

func (w *mixedCluster) hasRamped() bool { return strings.Contains(w.formatPublishedStates(), "1:99") }

func (w *mixedCluster) hasWarned(text string) (found bool) {
	for event := range w.warnings.Range {
		found = found || strings.Contains(fmt.Sprint(event), text)
	}
	return found
}
