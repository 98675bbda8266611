package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// tick is the time unit of the model. Processes receive new rules within 30 ticks and new views
// within 100. Registry writes and reports wait up to 20 ticks, and callers 40 to 50.
const tick = 10 * time.Millisecond

// channelName is the only channel. It contains A, B and C.
const channelName = "checkout"

var services = []string{"A", "B", "C", "X", "Y", "Z"}

func inChannel(service string) bool { return service == "A" || service == "B" || service == "C" }

// mutant selects the parts of the protocol that are switched off.
type mutant struct {
	viewCheck                 bool // C1: a process counts as converged without a check of its views
	consumerStageCheck        bool // C2: consumers and jobs start with the registration
	inFlightCountAtCallers    bool // C3: in-flight requests are counted only in the colour's own processes
	undecidedWorkCount        bool // C3: work without a decision is not counted
	secondDrainCheck          bool // C3: only one drain check
	decisionAtFirstProcess    bool // C4: the first process that knows the channel decides
	freshRulesAtStart         bool // C5: a process may start with an old last-good file
	disabledFirstRegistration bool // C5: a new process registers as enabled
	minimumProcessCount       bool // C6: the minimum number of processes is unknown
	missingProcessCheck       bool // C6: a missing process is ignored
	ownColorPriority          bool // C7: the carried colour has priority over the process's own
	quietTime                 bool // C8: no quiet time
	plainCallerDetection      bool // C8: callers without the SDK are not detected
	forwardingCallerDetection bool // C8: a caller that passes decisions on is taken for one with the SDK
	strayRequestExclusion     bool // C8: the drain checks wait for stray requests
	fineGrainedWeights        bool // C9: the minimum weight is 1 of 100
	storedDecisions           bool // decisions are not stored in the trail, so each call decides again
}

// limits contains the maximum delays of a run in ticks. The registry loses one of lost pushes on
// average.
type limits struct{ rulesDelay, viewDelay, jitter, pushesPerLoss int }

// randomLimits returns random limits for a run, so that different messages are late in different
// runs.
func randomLimits(seed uint64) limits {
	r := rand.New(rand.NewPCG(seed, 1))
	return limits{rulesDelay: 3 + r.IntN(28), viewDelay: 3 + r.IntN(98), jitter: r.IntN(21), pushesPerLoss: 4 + r.IntN(30)}
}

// config configures one run.
type config struct {
	isBlueFailing bool // roots count each request on blue as failed

	seed              uint64
	blueStage         sdk.Stage // stage at the start; green is full
	share             sdk.PerColor[int]
	startsIdle        bool // no release is active at the start
	losesMessages     bool // some pushes and reports are lost
	maxSlowTicks      int  // maximum additional processing time of X in ticks, for some requests; 0 for none
	limits            limits
	runsConsumers     bool
	ignoresWeights    bool // callers without the SDK choose evenly among the enabled instances
	noRandomRequests  bool // no requests except those of the script
	noProcesses       bool // no processes
	disabled          mutant
	lateProcesses     []spec // processes that the script starts later
	uncalledService   string // a service that is never called
	measuresQuietTime bool   // the quiet time is determined from the reports
	requestInterval   int    // ticks between two requests; 0 means 3
	requestKinds      []string

	// Fixed delays, by prefix of the boot ID ("A-blue") or by "caller>service".
	rulesDelay map[string]time.Duration
	viewDelay  map[string]time.Duration
	checkDelay time.Duration

	script func(*simulation)
}

// simulation contains the simulated processes and servers.
type simulation struct {
	t        *testing.T
	ctx      context.Context
	cfg      config
	config   *configServer
	registry registryServer
	checker  *checker
	store    *store.Store

	mu        sync.Mutex
	rng       *rand.Rand
	bootCount int
	requests  uint64
	processes []*process
	journal   []string
	startedAt time.Time

	isTrafficRunning       atomic.Bool // traffic is running
	brakedRequests         atomic.Int64
	isEnding               atomic.Bool
	activeConsumerRequests atomic.Int64 // active requests of starters
	inFlightCalls          sync.WaitGroup
	background             sync.WaitGroup
}

// run runs a config in fake time and returns its checker.
func run(t *testing.T, cfg config) *checker {
	t.Helper()
	var c *checker
	synctest.Test(t, func(t *testing.T) { c = runInFakeTime(t, cfg) })
	return c
}

func runInFakeTime(t *testing.T, cfg config) *checker {
	if cfg.limits == (limits{}) {
		cfg.limits = randomLimits(cfg.seed)
	}
	w := &simulation{t: t, ctx: t.Context(), cfg: cfg, startedAt: time.Now(), rng: rand.New(rand.NewPCG(cfg.seed, 0))}
	w.checker = newChecker(w)
	w.config = newConfigServer(w)
	w.store = w.newOperator("ann")
	w.publishInitialRules()
	for _, s := range allProcesses() {
		if !cfg.noProcesses && !slices.Contains(cfg.lateProcesses, s) {
			w.start(s)
		}
	}
	time.Sleep(400 * tick) // until all processes have read the rules, registered and received their lists
	w.isTrafficRunning.Store(true)
	stop := make(chan struct{})
	var traffic sync.WaitGroup
	if !cfg.noRandomRequests {
		traffic.Go(func() { w.sendTraffic(stop) })
	}
	time.Sleep(w.delay(30))
	if len(cfg.lateProcesses) == 0 && !cfg.noProcesses { // the operator has completed an earlier step
		if _, err := w.store.WaitConverged(w.ctx, channelName, 300*tick); err != nil {
			w.fatal(err)
		}
	}
	cfg.script(w)
	time.Sleep(30 * tick)
	w.isTrafficRunning.Store(false)
	close(stop)
	traffic.Wait()
	for w.activeConsumerRequests.Load() > 0 {
		time.Sleep(tick)
	}
	w.inFlightCalls.Wait()
	w.isEnding.Store(true)
	var stops sync.WaitGroup
	for _, p := range w.runningProcesses() {
		stops.Go(p.stop)
	}
	stops.Wait()
	w.background.Wait()
	w.inFlightCalls.Wait()
	w.checker.checkFinalInvariants()
	return w.checker
}

// newOperator returns a separate store, as another operator would use it.
func (w *simulation) newOperator(name string, opts ...store.Option) *store.Store {
	const settle = 80 * tick
	need := map[string]int{"A": 2, "B": 2, "C": 2}
	if w.cfg.disabled.minimumProcessCount {
		need = map[string]int{"A": 0, "B": 0, "C": 0}
	}
	quiet := settle + 320*tick // two push delays, and the time to repeat a lost push
	if w.cfg.disabled.quietTime {
		quiet = 0
	}
	if !w.cfg.measuresQuietTime {
		opts = append(opts, store.WithQuiet(quiet))
	}
	return store.New(w.config, append([]store.Option{
		store.WithAuthor(name), store.WithPoll(5 * tick), store.WithSettle(settle),
		store.WithAbortLimit(1000 * tick), store.WithReplicas(need),
		store.WithObserver(func(e store.Event) { w.logf("%s: %s", name, e); w.checker.onStoreEvent(e) }),
	}, opts...)...)
}

// publishInitialRules publishes the initial rules.
func (w *simulation) publishInitialRules() {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, Revision: 1, State: sdk.Active, Services: []string{"A", "B", "C"},
		Share: w.cfg.share, Stage: sdk.PerColor[sdk.Stage]{Blue: w.cfg.blueStage, Green: sdk.Full}, WhenEmpty: sdk.UseOther,
	}
	if w.cfg.startsIdle {
		ch.State = sdk.Idle
	}
	index := &sdk.Index{
		APIVersion: sdk.APIVersion, Revision: 1, Channels: map[string]int64{channelName: 1},
		Owners: map[string]string{"A": channelName, "B": channelName, "C": channelName},
	}
	if w.cfg.startsIdle {
		index.Owners = map[string]string{}
	}
	w.putDocument(sdk.ChannelDataID(channelName), ch)
	w.putDocument(catalog.Index, index)
	w.checker.onPublish(ch)
}

func (w *simulation) putDocument(dataID string, v interface{ Document() (string, error) }) {
	doc, err := v.Document()
	if err != nil {
		w.fatal(err)
	}
	w.config.put(dataID, doc)
}

// allProcesses returns all processes.
func allProcesses() (all []spec) {
	for n := range 2 {
		for _, s := range []string{"A", "B", "C"} {
			for _, c := range sdk.Colors {
				all = append(all, spec{service: s, color: c, index: n + 1})
			}
		}
		for _, s := range []string{"X", "Y", "gateway"} {
			all = append(all, spec{service: s, index: n + 1})
		}
		all = append(all, spec{service: "Z", index: n + 1, withoutSDK: true})
	}
	return append(all, spec{service: "caller", index: 1, withoutSDK: true})
}

// sendTraffic starts requests until stop is closed.
func (w *simulation) sendTraffic(stop chan struct{}) {
	kinds := w.cfg.requestKinds
	if kinds == nil {
		kinds = allKinds
	}
	for {
		select {
		case <-stop:
			return
		case <-time.After(w.delay(2 * max(3, w.cfg.requestInterval))):
		}
		kind := kinds[w.random(len(kinds))]
		from := w.randomProcess("gateway")
		if kind == "plain" {
			from = w.randomProcess("caller")
		}
		if from == nil || from.isDisconnected.Load() && w.random(30) > 0 {
			continue // a disconnected process is nearly idle; otherwise it would be detected too easily
		}
		rq := w.newRequest(kind, callGraph(kind, w.random))
		w.inFlightCalls.Go(func() { from.startRequest(rq) })
	}
}

// randomProcess returns a random running process that accepts work and has the prefix in its boot ID, or
// nil.
func (w *simulation) randomProcess(pattern string) *process {
	var list []*process
	for _, p := range w.runningProcesses() {
		if p.hasBootPrefix(pattern) && !p.refusesCalls.Load() {
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		return nil
	}
	return list[w.random(len(list))]
}

// findProcesses returns the running processes whose boot IDs have the prefix.
func (w *simulation) findProcesses(pattern string) (found []*process) {
	for _, p := range w.runningProcesses() {
		if p.hasBootPrefix(pattern) {
			found = append(found, p)
		}
	}
	return found
}

func (w *simulation) runningProcesses() []*process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.processes)
}

func (w *simulation) removeProcess(p *process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.processes = slices.DeleteFunc(w.processes, func(q *process) bool { return q == p })
}

// restart shuts a process down cleanly and starts it again after a while.
func (w *simulation) restart(s spec) {
	p := w.findProcesses(s.name() + ".")[0]
	w.logf("%s restarts", p.id.Boot)
	p.stop()
	time.Sleep(10*tick + w.delay(20))
	w.start(s)
}

func (w *simulation) random(n int) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.rng.IntN(n)
}

func (w *simulation) delay(n int) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Duration(w.rng.Int64N(int64(n)*int64(tick) + 1))
}

// elapsedTicks returns the time since the start in ticks.
func (w *simulation) elapsedTicks() float64 { return float64(time.Since(w.startedAt)) / float64(tick) }

func (w *simulation) logf(format string, args ...any) {
	line := fmt.Sprintf("%7.1f ", w.elapsedTicks()) + fmt.Sprintf(format, args...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.journal = append(w.journal, line)
}

// fatal reports an error that must not occur in any run.
func (w *simulation) fatal(err error) { w.checker.addViolation("model", "%v", err) }

// outdatedLastGoodFile writes a last-good file without a release.
func (w *simulation) outdatedLastGoodFile() string {
	path := filepath.Join(w.t.TempDir(), "old.yaml")
	writeOutdatedLastGoodFile(w.t, path)
	return path
}
