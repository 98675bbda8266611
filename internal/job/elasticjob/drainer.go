package elasticjob

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Drainer enables and disables the servers of ElasticJob according to the traffic rules. Its
// methods may be called concurrently.
//
// It keeps no essential state in memory. It can therefore be killed and started again at any time,
// and two Drainers can run at the same time.
type Drainer struct {
	cfg            *Config
	log            *slog.Logger
	tree           *jobTree
	conn           *zkConnection // nil in tests
	ctx            context.Context
	cancel         context.CancelFunc
	wg             sync.WaitGroup
	refreshJobList wake.Signal // signals that the list of jobs must be read

	mu                  sync.Mutex
	followers           sdk.PerColor[*colorFollower]
	reconcilers         map[string]*reconciler
	deletedJobRunCounts sdk.PerColor[int64] // starts of jobs that no longer exist
	hasListedJobs       bool                // the namespace has been read at least once
	err                 error               // why the last read of the namespace failed
	isUnreachable       bool                // ZooKeeper has not responded within the session timeout
	unreachableTimer    *time.Timer
}

// Open connects to ZooKeeper. It waits until ctx ends or the session timeout expires. A Drainer
// changes nothing until [Drainer.Follow] is called. If the namespace does not exist, the error
// lists the existing ones.
func Open(ctx context.Context, cfg Config) (*Drainer, error) {
	full, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	d := newDrainer(full)
	if d.conn, err = dialTree(ctx, full, d.tree); err != nil {
		return nil, err
	}
	d.start()
	return d, nil
}

// dialTree connects a tree and checks that the namespace exists.
func dialTree(ctx context.Context, cfg *Config, t *jobTree) (*zkConnection, error) {
	l, err := connect(ctx, cfg, t.handleEvent)
	if err != nil {
		return nil, err
	}
	t.conn = l
	if _, err = t.listJobs(); err == nil {
		return l, nil
	}
	if errors.Is(err, zk.ErrNoNode) {
		err = fmt.Errorf("%w; existing namespaces: %s", errNoNamespace, t.namespaces())
	}
	return nil, errors.Join(fmt.Errorf("elasticjob: namespace %q: %w", cfg.Namespace, err), l.close(context.WithoutCancel(ctx)))
}

func newDrainer(cfg *Config) *Drainer {
	d := &Drainer{cfg: cfg, log: cfg.Logger, refreshJobList: wake.NewSignal(), reconcilers: map[string]*reconciler{}}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.tree = newTree(cfg, d.wakeReconcilers)
	return d
}

func (d *Drainer) start() {
	d.unreachableTimer = time.AfterFunc(d.cfg.SessionTimeout, d.markUnreachable)
	d.wg.Go(d.run)
}

// Close stops the Drainer and waits for its goroutines, until ctx ends. The servers keep their
// state; use [Release] to enable them. Shut down the clients first, so that their last reports are
// correct.
func (d *Drainer) Close(ctx context.Context) error {
	d.cancel()
	d.unreachableTimer.Stop()
	for _, c := range sdk.Colors {
		d.mu.Lock()
		f := d.followers.Of(c)
		d.mu.Unlock()
		d.unfollow(f)
	}
	var err error
	if d.conn != nil {
		err = d.conn.close(ctx) // this ends all calls that wait for a response
	}
	ended := make(chan struct{})
	go func() { d.wg.Wait(); close(ended) }()
	select {
	case <-ended:
		return err
	case <-ctx.Done():
		return errors.Join(err, fmt.Errorf("elasticjob: close: %w", context.Cause(ctx)))
	}
}

// run runs a reconciler for each job of the namespace.
func (d *Drainer) run() {
	for d.ctx.Err() == nil {
		names, err := d.tree.listJobs()
		if d.ctx.Err() != nil {
			return
		}
		d.syncReconcilers(names, err)
		pause.Until(d.ctx, d.refreshJobList, d.cfg.Poll)
	}
}

// syncReconcilers starts reconcilers for new jobs and stops those of deleted jobs.
func (d *Drainer) syncReconcilers(names []string, err error) {
	said := err == nil || errors.Is(err, zk.ErrNoNode) || isPermanent(err)
	if !said {
		return // a lost connection may return before the session timeout
	}
	d.markReachable()
	d.mu.Lock()
	defer d.mu.Unlock()
	if err != nil {
		if d.err == nil {
			d.log.Warn("bluegreen: cannot read the ElasticJob namespace", "namespace", d.cfg.Namespace, "error", err)
			d.refreshReports()
		}
		d.err = fmt.Errorf("namespace %q: %w", d.cfg.Namespace, err)
		return
	}
	there := map[string]bool{}
	changed := !d.hasListedJobs || d.err != nil
	d.err = nil
	for _, name := range names {
		if !d.cfg.selectsJob(name) {
			continue
		}
		there[name] = true
		if d.reconcilers[name] == nil {
			d.reconcilers[name] = d.startReconciler(name)
			changed = true
		}
	}
	for name, k := range d.reconcilers {
		if !there[name] {
			for _, c := range sdk.Colors {
				d.deletedJobRunCounts = d.deletedJobRunCounts.With(c, d.deletedJobRunCounts.Of(c)+k.lastEvaluation.Status.Of(c).Starts)
			}
			k.cancel()
			delete(d.reconcilers, name)
			changed = true
		}
	}
	d.hasListedJobs = true
	if changed {
		d.refreshReports()
	}
}

// wakeReconcilers triggers a reconciliation after a change in ZooKeeper or in the rules. An empty job stands
// for all jobs.
func (d *Drainer) wakeReconcilers(job string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if job == "" {
		d.refreshJobList.Notify()
		for _, k := range d.reconcilers {
			k.wake.Notify()
		}
	} else if k := d.reconcilers[job]; k != nil {
		k.wake.Notify()
	}
}

// markReachable records a response from ZooKeeper.
func (d *Drainer) markReachable() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unreachableTimer.Reset(d.cfg.SessionTimeout)
	if d.isUnreachable {
		d.isUnreachable = false
		d.log.Info("bluegreen: ZooKeeper is reachable again")
		d.refreshReports()
	}
}

// markUnreachable records that ZooKeeper has been unreachable for too long. The ZooKeeper client itself
// notices the end of its session only when it has a new connection.
func (d *Drainer) markUnreachable() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil {
		return
	}
	d.isUnreachable = true
	d.log.Warn("bluegreen: ZooKeeper is unavailable; cannot tell which ElasticJob shards are running", "for", d.cfg.SessionTimeout)
	d.refreshReports()
}

// refreshReports makes the clients query their parts again.
func (d *Drainer) refreshReports() {
	for _, c := range sdk.Colors {
		if f := d.followers.Of(c); f != nil {
			f.client.Recheck()
		}
	}
}
