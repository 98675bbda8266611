package scale

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	channel     = "train"
	defaultRamp = "{startRate: 1, steps: doubling, hold: auto}"
	timeout     = 3 // seconds after which a caller gives up
)

// fault says how a call to the first service ends.
type fault func(p *process, r *rand.Rand) (fails, hangs bool)

func newCodeFails(part float64) fault {
	return func(p *process, r *rand.Rand) (bool, bool) { return p.isNew && r.Float64() < part, false }
}

func newCodeHangs(p *process, _ *rand.Rand) (fails, hangs bool) { return p.isNew, p.isNew }

type process struct {
	*sdk.Client
	recorder *outcome.Recorder
	isNew    bool
}

// train is a channel under load. A tenth of the processes are gateways. Each request calls the first service and
// one other. The fleet has its full size from the first deployment on.
type train struct {
	t        *testing.T
	memory   *store.Memory
	store    *store.Store
	size     int
	rate     int
	services []string
	writes   atomic.Int64

	mu       sync.Mutex
	rand     *rand.Rand
	gateways []*process
	servers  [3][][]*process // by colour and service
	fault    fault
	harm     int       // requests that have met the fault
	shares   []float64 // of blue with the new code
	timeouts [timeout][]func()
}

func newTrain(t *testing.T, seed uint64, size, rate int) *train {
	f := &train{t: t, memory: store.NewMemory(), size: size, rate: rate, rand: rand.New(rand.NewPCG(seed, uint64(size+rate))), fault: newCodeFails(0)}
	f.store = store.New(f.memory, store.WithPoll(2*time.Second))
	for i := range min(max(3, size/50), 15) {
		f.services = append(f.services, fmt.Sprint("service-", i))
	}
	_, err := f.store.Create(t.Context(), channel, f.services)
	f.must(err)
	for _, color := range sdk.Colors {
		f.servers[color] = make([][]*process, len(f.services))
		f.scale(color, 1, false)
	}
	var load sync.WaitGroup
	load.Go(func() {
		for second := 0; t.Context().Err() == nil; second++ {
			time.Sleep(time.Second)
			f.simulateSecond(second)
		}
	})
	t.Cleanup(func() {
		load.Wait()
		stop(slices.Concat(f.gateways, slices.Concat(f.servers[sdk.Blue]...), slices.Concat(f.servers[sdk.Green]...)))
	})
	time.Sleep(10 * time.Second)
	return f
}

func (f *train) must(err error) {
	if f.t.Helper(); err != nil {
		f.t.Fatal(err)
	}
}

func stop(all []*process) {
	var stops sync.WaitGroup
	for _, p := range all {
		stops.Go(func() { _ = p.Shutdown(context.Background()) })
	}
	stops.Wait()
}

// slowReporter has the delay of Nacos, and in a large fleet that of a shared read.
type slowReporter struct {
	sdk.Reporter
	train *train
}

func (s slowReporter) Report(ctx context.Context, r sdk.Report) error {
	if s.train.writes.Add(1); !r.Leaving {
		time.Sleep(time.Second + min(time.Second, time.Duration(s.train.size)*time.Millisecond/2))
	}
	return s.Reporter.Report(ctx, r)
}

func (f *train) start(service string, color sdk.Color, isNew bool, index int) *process {
	id := sdk.Identity{Service: service, Color: color, Version: fmt.Sprint("new=", isNew), Boot: fmt.Sprintf("%012x", f.rand.Uint64()>>16)}
	id.Host = fmt.Sprint(service, "-", color, "-", index)
	var mu sync.Mutex
	delays := rand.New(rand.NewPCG(f.rand.Uint64(), 0))
	c, err := sdk.NewClient(id, struct{ sdk.Source }{f.memory}, sdk.WithReporter(slowReporter{f.memory.Reporter(), f}),
		sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)), sdk.WithJitter(func(limit time.Duration) time.Duration {
			mu.Lock()
			defer mu.Unlock()
			return time.Duration(delays.Float64() * float64(limit))
		}))
	f.must(err)
	p := &process{c, c.Process().Outcomes, isNew}
	if !isNew {
		p.recorder.ReceivedRequests.Add(1) // it is warm
	}
	return p
}

func (f *train) scale(color sdk.Color, each int, isNew bool) {
	for s, service := range f.services {
		for i := len(f.servers[color][s]); i < each; i++ {
			f.servers[color][s] = append(f.servers[color][s], f.start(service, color, isNew, i))
		}
	}
}

// Deploy implements [steps.Deployer].
func (f *train) Deploy(_ context.Context, d record.Deployment) error {
	f.mu.Lock()
	old, each := slices.Concat(f.servers[d.Color]...), f.size*9/10/len(f.services)/2
	clear(f.servers[d.Color])
	f.scale(d.Color, each, !d.Restore)
	f.scale(d.Color.Other(), each, false)
	for i := len(f.gateways); i < f.size-2*each*len(f.services); i++ {
		f.gateways = append(f.gateways, f.start("gateway", sdk.Neutral, false, i))
	}
	f.mu.Unlock()
	stop(old)
	time.Sleep(store.RecommendedJitter(f.size) + 10*time.Second)
	return nil
}

var methods = [...]string{"Get", "List", "Create", "Pay"}

func (p *process) count(kind outcome.Kind, name string, color sdk.Color, seed uint32, fails bool) {
	counts := p.recorder.Channel(channel)
	if counts == nil {
		return
	}
	r := outcome.Request{Kind: kind, Color: outcome.Color(color), Name: name, Seed: seed, HasFailed: fails, Took: outcome.Untimed}
	if kind == outcome.Attempt {
		counts.Count(r.Key, seed, fails, r.Took)
		return
	}
	if seed%4 == 0 || p.recorder.ShouldTime() {
		r.Took = time.Duration(10+seed>>28) * time.Millisecond
	}
	counts.CountRequest(&r)
	activity := p.Activity().Counter(channel)
	activity.Begin(color)
	activity.End(color)
}

func (f *train) simulateSecond(second int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.gateways) == 0 || !f.gateways[0].Rules().AnyActive() {
		return
	}
	rules, due := f.gateways[0].Rules(), &f.timeouts[second%timeout]
	if part := verdict.Part(rules.Channel(channel).Share, sdk.Blue); part > 0 || len(f.shares) > 0 {
		f.shares = slices.Compact(append(f.shares, part))
	}
	for _, end := range *due {
		end()
	}
	*due = nil
	pick := func(all []*process) *process { return all[f.rand.IntN(len(all))] }
	for range f.rate {
		var room [1]sdk.Decision
		seed := f.rand.Uint32()
		color, method := rules.DecideRoot(sdk.Caller{}, sdk.Request{Seed: sdk.Seed(seed)}, room[:0])[0].Color, methods[seed>>8%4]
		gateway, server := pick(f.gateways), pick(f.servers[color][0])
		meetsFault, hangs := f.fault(server, f.rand)
		if meetsFault {
			f.harm++
		}
		if hangs {
			*due = append(*due, func() { f.countAtGateway(gateway, color, seed, true) })
			continue
		}
		fails := meetsFault || f.rand.Float64() < verdict.UsualFailures
		pick(f.servers[color][1+f.rand.IntN(len(f.services)-1)]).count(outcome.Call, method, color, seed, false)
		server.count(outcome.Call, method, color, seed, fails)
		f.countAtGateway(gateway, color, seed, fails)
	}
}

func (f *train) countAtGateway(p *process, color sdk.Color, seed uint32, fails bool) {
	p.count(outcome.Attempt, f.services[0], color, seed, fails)
	p.count(outcome.Entry, "", color, seed, fails)
}

func (f *train) setFault(next fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = next
}

func (f *train) results() (harm int, shares []float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.harm, slices.Clone(f.shares)
}

// release begins a release with the random delay of the full fleet, and runs it.
func (f *train) release(steps string) (stopRunner func()) {
	text := fmt.Sprintf("apiVersion: bluegreen/v1\nchannel: %s\nrelease: v2\nfirst: blue\ndeploy: {command: \"true\"}\njitter: %s\nramp: %s\n",
		channel, max(time.Millisecond, store.RecommendedJitter(f.size)), steps)
	_, err := release.NewRunner(f.store, release.WithDeployer(f)).Begin(f.t.Context(), text)
	f.must(err)
	return f.startRunner()
}

func (f *train) startRunner() (stopRunner func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var runner sync.WaitGroup
	runner.Go(func() { _, _ = release.NewRunner(f.store, release.WithDeployer(f)).Run(ctx, channel) })
	stopRunner = func() { cancel(); runner.Wait() }
	f.t.Cleanup(stopRunner)
	return stopRunner
}

func (f *train) record() *record.Record {
	rec, err := release.NewRunner(f.store).Get(f.t.Context(), channel)
	f.must(err)
	return rec
}

// awaitShare blocks until the new code has a part of the requests, and returns how long that took.
func (f *train) awaitShare(low, high float64) time.Duration {
	f.t.Helper()
	for began := time.Now(); ; time.Sleep(time.Second) {
		_, shares := f.results()
		n := len(shares)
		if n > 0 && shares[n-1] >= low && shares[n-1] <= high {
			return time.Since(began)
		}
		if n > 0 && shares[n-1] == 0 || time.Since(began) > 20*time.Minute {
			f.t.Fatalf("got the shares %v, want one from %g to %g; the release is %+v: %s", shares, low, high, f.record().State, f.record().LastVerdict())
		}
	}
}
