package rollouts

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Target configures the two releases.
type Target struct {
	Addr       string
	WarmUpTime time.Duration // warm-up time of a new process
	VerifyTime time.Duration // time to accept new code
}

// layers is the call graph, callees first: each service calls only services of earlier layers.
//
//	gateway ─ order ─┬─ payment ───┬─ notification ─ ledger
//	                 └─ inventory ─┘
var layers = [][]string{{"ledger"}, {"notification"}, {"payment", "inventory"}, {"order"}}

var callees = map[string][]string{
	"notification": {"ledger"}, "payment": {"notification"}, "inventory": {"notification"}, "order": {"payment", "inventory"},
}

// requestCallPlan is a request that passes through all services.
const requestCallPlan = "x.payment(x.notification(x.ledger));x.inventory(x.notification(x.ledger))"

const channel, group = "shop", "ROLLOUTS"

// Result contains the results of both releases.
type Result struct {
	Rolling, Plan Rollout
}

// Ratio returns the duration of the plan divided by the duration of the rolling release.
func (r Result) Ratio() float64 { return r.Plan.Duration.Seconds() / r.Rolling.Duration.Seconds() }

// Rollout is one release of all services.
type Rollout struct {
	Duration time.Duration
	Steps    []Step
	Calls    int
}

// Step is a completed step and its time since the start.
type Step struct {
	Elapsed     time.Duration
	Description string
}

// String returns the timeline.
func (r Rollout) String() string {
	var b strings.Builder
	for _, s := range r.Steps {
		fmt.Fprintf(&b, "%6.1f s  %s\n", s.Elapsed.Seconds(), s.Description)
	}
	fmt.Fprintf(&b, "%6.1f s  finished; %d requests, none failed\n", r.Duration.Seconds(), r.Calls)
	return b.String()
}

// testCluster contains the processes: one for each service and colour, and a gateway that sends requests
// all the time.
type testCluster struct {
	t       *testing.T
	target  Target
	store   *store.Store
	gateway *dubbotest.Node

	mu        sync.Mutex
	nodes     map[string]*dubbotest.Node // by service/colour
	startedAt time.Time
	steps     []Step
}

// Run performs both releases. A failed request fails the test.
func Run(t *testing.T, target Target) Result {
	t.Helper()
	e := &testCluster{t: t, target: target, nodes: map[string]*dubbotest.Node{}}
	e.start("v1")
	return Result{Rolling: e.measureRelease("v2", e.releaseLayerByLayer), Plan: e.measureRelease("v3", e.releaseByPlan)}
}

func (e *testCluster) start(version string) {
	e.store = store.New(rulestest.Open(e.t, e.target.Addr, group), store.WithAuthor("rollouts"), store.WithPoll(50*time.Millisecond))
	ctx := e.t.Context()
	if _, err := e.store.Create(ctx, channel, services()); err != nil {
		e.t.Fatal(err)
	}
	if err := e.store.SetJitter(ctx, 200*time.Millisecond); err != nil {
		e.t.Fatal(err)
	}
	for _, layer := range layers {
		e.forEachService(layer, func(service string) {
			for _, color := range []sdk.Color{sdk.Blue, sdk.Green} {
				e.spawn(service, color, version)
			}
		})
		for _, service := range layer {
			for _, color := range []sdk.Color{sdk.Blue, sdk.Green} {
				e.node(service, color).AwaitReady()
			}
		}
	}
	e.gateway = dubbotest.Start(e.t, e.config(dubbotest.Config{App: "gateway", Consume: []string{"x.order"}}))
	eventually.True(e.t, "requests succeed", e.requestsSucceed)
}

// requestsSucceed reports whether 20 consecutive requests succeed.
func (e *testCluster) requestsSucceed() bool {
	return len(e.gateway.Call("x.order", requestCallPlan, 20, 2).Errors) == 0
}

func services() (all []string) {
	for _, layer := range layers {
		all = append(all, layer...)
	}
	return all
}

func (e *testCluster) config(cfg dubbotest.Config) dubbotest.Config {
	cfg.Registry, cfg.RulesGroup, cfg.TimeoutMs = e.target.Addr, group, 10000
	return cfg
}

func (e *testCluster) spawn(service string, color sdk.Color, version string) *dubbotest.Node {
	cfg := e.config(dubbotest.Config{App: service, Color: color.String(), Version: version, Provide: []string{"x." + service}})
	for _, c := range callees[service] {
		cfg.Consume = append(cfg.Consume, "x."+c)
	}
	n := dubbotest.Spawn(e.t, cfg)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.nodes[service+"/"+color.String()] = n
	return n
}

func (e *testCluster) node(service string, color sdk.Color) *dubbotest.Node {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.nodes[service+"/"+color.String()]
}

// forEachService calls f for all services at the same time.
func (e *testCluster) forEachService(services []string, f func(service string)) {
	var wg sync.WaitGroup
	for _, s := range services {
		wg.Go(func() { f(s) })
	}
	wg.Wait()
}

// deploy replaces a process and waits for the warm-up time of the new one.
func (e *testCluster) deploy(service string, color sdk.Color, version string) {
	old := e.node(service, color)
	old.Signal(syscall.SIGTERM)
	<-old.Exited()
	if code := old.ExitCode(); code != 0 {
		e.t.Errorf("%s %s: exit code %d: %s", service, color, code, old.Log())
	}
	e.spawn(service, color, version).AwaitReady()
	<-time.After(e.target.WarmUpTime)
}

func (e *testCluster) recordStep(format string, args ...any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.steps = append(e.steps, Step{time.Since(e.startedAt), fmt.Sprintf(format, args...)})
}

// measureRelease releases a version under load.
func (e *testCluster) measureRelease(version string, release func(version string)) Rollout {
	e.t.Helper()
	e.gateway.Stream("x.order", requestCallPlan, 2)
	e.startedAt, e.steps = time.Now(), nil
	release(version)
	took := time.Since(e.startedAt)
	got := e.gateway.StopStream()
	if len(got.Errors) > 0 {
		e.t.Errorf("%s: requests failed: %v", version, got.Errors)
	}
	r := Rollout{Duration: took, Steps: e.steps}
	for _, n := range got.Replies {
		r.Calls += n
	}
	if r.Calls < 100 {
		e.t.Errorf("%s: only %d requests", version, r.Calls)
	}
	for reply := range e.gateway.Call("x.order", requestCallPlan, 20, 2).Replies {
		if want := 1 + len(callees["order"]) + 4; strings.Count(reply, "/"+version) != want {
			e.t.Errorf("after the release a request is answered by %s, want %s in all %d places", reply, version, want)
		}
	}
	return r
}

// releaseLayerByLayer releases layer by layer. Within a layer, all services are updated at the same time, with
// one process of each service after the other. Then the layer is accepted.
func (e *testCluster) releaseLayerByLayer(version string) {
	for _, layer := range layers {
		e.forEachService(layer, func(service string) {
			for _, color := range []sdk.Color{sdk.Blue, sdk.Green} {
				e.deploy(service, color, version)
			}
		})
		e.recordStep("%s deployed and warm", strings.Join(layer, ", "))
		<-time.After(e.target.VerifyTime)
		e.recordStep("%s accepted", strings.Join(layer, ", "))
	}
}

// planTemplate is the plan of the release. New code is accepted with a small share of the traffic. Like the
// rolling release, it spends no time on a load test or a last watch.
const planTemplate = `apiVersion: bluegreen/v1
channel: shop
release: rollouts
first: blue
deploy: {command: see deployer, timeout: 5m}
ramp: {steps: [5], hold: %v}
gates: [{name: health, health: {off: true}}]
`

func (e *testCluster) releaseByPlan(version string) {
	observe := run.WithObserver(func(c run.Change) { e.recordStep("%s: %s", c.Input, c.Step) })
	r := run.NewRunner(e.store, run.WithAuthor("rollouts"), run.WithPoll(50*time.Millisecond), observe,
		run.WithDeployer(deployer{e, version}))
	if _, err := r.Begin(e.t.Context(), fmt.Sprintf(planTemplate, e.target.VerifyTime)); err != nil {
		e.t.Fatal(err)
	}
	rec, err := r.Run(e.t.Context(), channel)
	if err != nil || rec.State.Status != run.Completed {
		e.t.Fatalf("the release ended with %+v, %v", rec.State, err)
	}
}

// deployer replaces all processes of a colour at the same time. It uses the same function as
// rolling.
type deployer struct {
	cluster *testCluster
	version string
}

func (d deployer) Deploy(_ context.Context, what run.Deployment) error {
	d.cluster.forEachService(what.Services, func(service string) { d.cluster.deploy(service, what.Color, d.version) })
	return nil
}
