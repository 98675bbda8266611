package job

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testService is a service in fake time. Its processes share one in-memory coordinator, each over its own
// link that can fail. The log contains all runs.
type testService struct {
	t                 testing.TB
	source            *sdk.MemorySource
	sharedCoordinator *fakeCoordinator
	log               joblog.Log
	revision          int64
	processes         map[string]*process
	rules             joblog.Rules
	runDuration       atomic.Int64      // duration of a run
	stopDelay         atomic.Int64      // how long a run continues after its context has ended
	options           []sdk.Option      // options of the clients
	lanes             map[string]string // lanes by process; the other processes are in the baseline
}

type process struct {
	*faultyConn
	name   string
	lane   string
	client *sdk.Client
	job    *Job
	killed chan struct{}
}

func newTestService(t testing.TB) *testService {
	t.Helper()
	w := &testService{
		t: t, sharedCoordinator: &fakeCoordinator{}, processes: map[string]*process{},
		rules: joblog.Rules{KillTimes: map[string]time.Time{}},
	}
	w.setRunDuration(time.Second)
	var err error
	if w.source, err = sdk.NewMemorySource(w.channel(sdk.Full, sdk.Full)); err != nil {
		t.Fatal(err)
	}
	w.source.Put(catalog.Index, `{apiVersion: bluegreen/v1, revision: 2, channels: {shop: 1}, owners: {order: shop},
		lanes: {f-1: {services: [order], parent: f-0}, f-0: {services: [order]}, f-2: {services: [stock], when: [{attribute: tenant, in: [t1]}]}}}`)
	return w
}

func (w *testService) channel(blue, green sdk.Stage) *sdk.Channel {
	w.revision++
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: w.revision, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: boolToInt(blue >= sdk.Consuming), Green: boolToInt(green >= sdk.Consuming)},
		Stage: sdk.PerColor[sdk.Stage]{Blue: blue, Green: green}, WhenEmpty: sdk.UseOther,
	}
}

// setRunDuration sets the duration of runs from now on.
func (w *testService) setRunDuration(d time.Duration) { w.runDuration.Store(int64(d)) }

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// publishStages publishes new stages.
func (w *testService) publishStages(blue, green sdk.Stage) {
	w.t.Helper()
	doc, err := w.channel(blue, green).Document()
	if err != nil {
		w.t.Fatal(err)
	}
	w.source.Put(sdk.ChannelDataID("shop"), doc)
	synctest.Wait()
}

func (w *testService) client(name string, color sdk.Color) *sdk.Client {
	w.t.Helper()
	client, err := sdk.NewClient(sdk.Identity{Service: "order", Color: color, Lane: w.lanes[name], Boot: name, Host: name}, w.source,
		append([]sdk.Option{sdk.WithLastGoodFile("")}, w.options...)...)
	if err != nil {
		w.t.Fatal(err)
	}
	return client
}

// start starts a process that runs the job.
func (w *testService) start(name string, color sdk.Color, schedule Schedule, items int, opts ...Option) *process {
	w.t.Helper()
	client := w.client(name, color)
	var err error
	p := &process{faultyConn: &faultyConn{fakeCoordinator: w.sharedCoordinator}, name: name, lane: w.lanes[name], client: client, killed: make(chan struct{})}
	run := func(ctx context.Context, it Shard) error { return w.run(ctx, p, it) }
	if p.job, err = New(tracing.New(client), "settle", schedule, items, run, append([]Option{WithCoordinator(p.faultyConn)}, opts...)...); err != nil {
		w.t.Fatal(err)
	}
	w.processes[name] = p
	return p
}

// run is the function of the job.
func (w *testService) run(ctx context.Context, p *process, it Shard) error {
	e := joblog.Entry{
		At: time.Now(), Job: it.Job, Shard: it.Number, TriggerTime: it.Fire, Token: it.Token, Process: p.name, Color: it.Color.String(), Cause: string(it.Cause),
		ProcessLane: p.lane, Lane: tracing.FromContext(ctx).Lane(),
	}
	w.log.Add(e)
	work, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Duration(w.runDuration.Load())) // starts no timer for 0
	defer stop()
	select {
	case <-work.Done():
	case <-ctx.Done():
		e.WasCanceled = true
		cleanup, stopCleanup := context.WithTimeout(work, time.Duration(w.stopDelay.Load()))
		defer stopCleanup()
		select {
		case <-cleanup.Done():
		case <-p.killed:
			return errKilled
		}
	case <-p.killed:
		return errKilled
	}
	e.At, e.IsEnd = time.Now(), true
	w.log.Add(e)
	return context.Cause(ctx)
}

var errKilled = errors.New("killed")

// kill ends a process abruptly: none of its requests reaches the server any more.
func (w *testService) kill(p *process) {
	w.rules.KillTimes[p.name] = time.Now()
	p.setDisconnected(true)
	close(p.killed)
	p.removeFromMemberList()
	synctest.Wait()
}

// stop shuts a process down.
func (w *testService) stop(p *process) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := p.client.Shutdown(ctx); err != nil {
		if _, dead := w.rules.KillTimes[p.name]; !dead {
			w.t.Errorf("shutdown of %s: %v", p.name, err)
		}
	}
	delete(w.processes, p.name)
}

// countWrites returns how many documents the running processes have written.
func (w *testService) countWrites() (n int) {
	for _, p := range w.processes {
		p.mu.Lock()
		n += p.writeCount
		p.mu.Unlock()
	}
	return n
}

// stopAndVerify stops all processes and checks the log.
func (w *testService) stopAndVerify() joblog.Verdict {
	w.t.Helper()
	for _, p := range w.processes {
		w.stop(p)
	}
	w.sharedCoordinator.inFlight.Wait()
	v := joblog.Check(w.log.Entries(), w.rules)
	for _, p := range v.Problems {
		w.t.Error(p)
	}
	return v
}

// expectRuns makes stopAndVerify check that every shard was started for each trigger time between from and to.
func (w *testService) expectRuns(s Schedule, items int, from, to time.Time) {
	w.rules.ShardCounts = map[string]int{"settle": items}
	w.rules.TriggerTimes = map[string][]time.Time{}
	for at := s.Next(from); at.Before(to); at = s.Next(at) {
		w.rules.TriggerTimes["settle"] = append(w.rules.TriggerTimes["settle"], at)
	}
}
