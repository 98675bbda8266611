package world

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const deployHost = "deploy.invalid"

// The values of [Story.Deploy].
const (
	deployAtOnce    = "script"  // restarts one service after the other, and ends with its caller
	deploySlowly    = "slow"    // the same, with a long pause before each service
	deployEarly     = "early"   // returns at once; only a later deployment of the colour ends it
	deployInBatches = "batches" // restarts the processes that the runner names
	deployNothing   = "none"    // the release changes only the configuration
)

var (
	deployMethods = []string{deployAtOnce, deploySlowly, deployEarly, deployInBatches, deployNothing}
	deployPauses  = map[string]time.Duration{deploySlowly: 25 * time.Second, deployEarly: 8 * time.Second}
)

// deployer is a model of the system behind deploy.url.
type deployer struct {
	mustFail  atomic.Bool // the next deployment fails before its last service
	hasFailed atomic.Bool

	mu     sync.Mutex
	fence  int64
	cancel sdk.PerColor[context.CancelFunc] // ends the running deployment
}

// admit ends the previous deployment of the colour. It refuses an outdated one, as the manual asks.
func (d *deployer) admit(ctx context.Context, next *record.Deployment) (context.Context, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if next.Fence < d.fence {
		return nil, errors.New("the deployment is outdated")
	}
	if cancel := d.cancel.Of(next.Color); cancel != nil {
		cancel()
	}
	ctx, cancel := context.WithCancel(ctx)
	d.fence, d.cancel = next.Fence, d.cancel.With(next.Color, cancel)
	return ctx, nil
}

func (w *world) serveDeployment(out http.ResponseWriter, in *http.Request) error {
	d, ctx := &record.Deployment{}, in.Context()
	if err := errors.Join(ctx.Err(), json.NewDecoder(in.Body).Decode(d)); err != nil {
		return err
	}
	if w.office != nil {
		return w.office.deploy(ctx, d)
	}
	if w.hasNeighborhood() && d.Channel != channelName {
		return w.deployNeighbor(ctx, d)
	}
	if w.Deploy == deployEarly {
		ctx = w.ctx
	}
	ctx, err := w.deployer.admit(ctx, d)
	if err == nil {
		err = w.beginDeployment(ctx, d)
	}
	if err != nil {
		http.Error(out, err.Error(), http.StatusInternalServerError)
	}
	return context.Cause(in.Context())
}

func (w *world) beginDeployment(ctx context.Context, d *record.Deployment) error {
	w.judge.onDeployment(d.Color)
	w.checkServices(d)
	if w.Train > 0 {
		w.judge.checkRestarts(d)
	}
	if d.Restore {
		w.reach("restore-" + d.Color.String())
	} else {
		w.reach("deploy-" + d.Color.String())
	}
	if w.Deploy != deployEarly {
		return w.deploy(ctx, d)
	}
	w.tasks.Go(func() { _ = w.deploy(ctx, d) }) // the runner does not learn of an error
	return nil
}

func (w *world) deploy(ctx context.Context, d *record.Deployment) error {
	for i, service := range d.Services {
		if !pause.For(ctx, deployPauses[w.Deploy]+100*ms) {
			return ctx.Err()
		}
		if i == len(d.Services)-1 && w.deployer.mustFail.Swap(false) {
			w.deployer.hasFailed.Store(true)
			return errors.New("the disk is full")
		}
		version := d.Release
		if d.Restore || w.Train > 0 {
			version = w.codeOf(service, d.Versions[service])
		}
		if version == "" {
			w.judge.breaks(reversible, "the deployment does not name a version of %s", service)
			version = oldVersion
		}
		if stopping := w.install(group{service, d.Color}, version, d.Processes); w.Shop == nil { // a shop restarts side by side
			awaitExits(ctx, stopping)
		}
	}
	for _, service := range d.Remove {
		if ctx.Err() == nil {
			awaitExits(ctx, w.uninstall(group{service, d.Color}))
		}
	}
	return ctx.Err()
}

func awaitExits(ctx context.Context, stopping []*process) {
	for _, p := range stopping {
		select {
		case <-p.ctx.Done():
		case <-ctx.Done():
		}
	}
}

// uninstall removes the hosts of a group. It sends SIGTERM to their processes, and returns them.
func (w *world) uninstall(g group) (stopping []*process) {
	w.logf("REMOVE %v", g)
	for _, h := range w.fleet.find(g.String()) {
		h.isRemoved.Store(true)
		if p := h.process.Load(); p != nil {
			p.terminate()
			stopping = append(stopping, p)
		}
	}
	return stopping
}

// install puts a version on the hosts of a group. It sends SIGTERM to the processes of the batch, or to
// all, and returns them.
func (w *world) install(g group, version string, batch []store.Restarting) (stopping []*process) {
	w.logf("DEPLOY %s on %v", version, g)
	withLock(&w.fleet.mu, func() { w.fleet.templates[g] = version })
	if len(w.fleet.find(g.String())) == 0 { // the release adds the service
		for range w.Processes {
			w.addHost(g).recoveryLeft.Store(0)
		}
	}
	for _, h := range w.fleet.find(g.String()) {
		h.installed.Store(version)
		isNamed := len(batch) == 0 || slices.ContainsFunc(batch, func(r store.Restarting) bool { return r.Host == h.name || r.Host == h.ip })
		if p := h.process.Load(); p != nil && isNamed {
			p.terminate()
			stopping = append(stopping, p)
		}
	}
	return stopping
}
