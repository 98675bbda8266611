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

	"github.com/bluegreen-go/bluegreen/control/store"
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
	views         bool // C1: a process counts as converged without a check of its views
	starting      bool // C2: consumers and jobs start with the registration
	zeroAtCallers bool // C3: in-flight requests are counted only in the colour's own processes
	earlierWork   bool // C3: work without a decision is not counted
	secondZero    bool // C3: only one zero round
	rootDecision  bool // C4: the first process that knows the channel decides
	freshStart    bool // C5: a process may start with an old last-good file
	closedStart   bool // C5: a new process registers as enabled
	minimum       bool // C6: the minimum number of processes is unknown
	missing       bool // C6: a missing process is ignored
	ownColor      bool // C7: the carried colour has priority over the process's own
	quiet         bool // C8: no quiet time
	undecided     bool // C8: callers without the SDK are not detected
	target        bool // C8: a caller that passes decisions on is taken for one with the SDK
	strays        bool // C8: the zero rounds wait for stray requests
	fineWeight    bool // C9: the minimum weight is 1 of 100
	memory        bool // decisions are not stored in the trail, so each call decides again
}

// limits contains the maximum delays of a run in ticks. The registry loses one of lost pushes on
// average.
type limits struct{ rules, view, jitter, lost int }

// drawLimits returns random limits for a run, so that different messages are late in different
// runs.
func drawLimits(seed uint64) limits {
	r := rand.New(rand.NewPCG(seed, 1))
	return limits{rules: 3 + r.IntN(28), view: 3 + r.IntN(98), jitter: r.IntN(21), lost: 4 + r.IntN(30)}
}

// config configures one run.
type config struct {
	seed           uint64
	blue           sdk.Stage // stage at the start; green is full
	share          sdk.PerColor[int]
	idle           bool // no release is active at the start
	lossy          bool // some pushes and reports are lost
	slow           int  // maximum additional processing time of X in ticks, for some requests; 0 for none
	limits         limits
	starters       bool
	ignoresWeights bool // callers without the SDK choose evenly among the enabled instances
	silent         bool // no requests except those of the script
	empty          bool // no processes
	without        mutant
	skip           []spec // processes that the script starts later
	unseen         string // a service that is never called
	measured       bool   // the quiet time is determined from the reports
	pace           int    // ticks between two requests; 0 means 3
	kinds          []string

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
	registry *registryServer
	check    *checker
	store    *store.Store

	mu        sync.Mutex
	rng       *rand.Rand
	boots     int
	requests  uint64
	processes []*process
	journal   []string
	began     time.Time

	busy       atomic.Bool // traffic is running
	ending     atomic.Bool
	chains     atomic.Int64 // active requests of starters
	flights    sync.WaitGroup
	background sync.WaitGroup
}

// run runs a config in fake time and returns its checker.
func run(t *testing.T, cfg config) *checker {
	t.Helper()
	var c *checker
	synctest.Test(t, func(t *testing.T) { c = inBubble(t, cfg) })
	return c
}

func inBubble(t *testing.T, cfg config) *checker {
	if cfg.limits == (limits{}) {
		cfg.limits = drawLimits(cfg.seed)
	}
	w := &simulation{t: t, ctx: t.Context(), cfg: cfg, began: time.Now(), rng: rand.New(rand.NewPCG(cfg.seed, 0))}
	w.check = newChecker(w)
	w.config, w.registry = newConfigServer(w), newRegistryServer(w)
	w.store = w.operator("ann")
	w.prepare()
	for _, s := range allProcesses() {
		if !cfg.empty && !slices.Contains(cfg.skip, s) {
			w.start(s)
		}
	}
	time.Sleep(400 * tick) // until all processes have read the rules, registered and received their lists
	w.busy.Store(true)
	stop := make(chan struct{})
	if !cfg.silent {
		w.background.Go(func() { w.traffic(stop) })
	}
	time.Sleep(w.delay(30))
	if len(cfg.skip) == 0 && !cfg.empty { // the operator has completed an earlier step
		if _, err := w.store.WaitConverged(w.ctx, channelName, 300*tick); err != nil {
			w.fatal(err)
		}
	}
	cfg.script(w)
	time.Sleep(30 * tick)
	w.busy.Store(false)
	close(stop)
	for w.chains.Load() > 0 {
		time.Sleep(tick)
	}
	w.flights.Wait()
	w.ending.Store(true)
	var stops sync.WaitGroup
	for _, p := range w.living() {
		stops.Go(p.stop)
	}
	stops.Wait()
	w.background.Wait()
	w.flights.Wait()
	w.check.end()
	return w.check
}

// operator returns a separate store, as another operator would use it.
func (w *simulation) operator(name string, opts ...store.Option) *store.Store {
	const settle = 80 * tick
	need := map[string]int{"A": 2, "B": 2, "C": 2}
	if w.cfg.without.minimum {
		need = map[string]int{"A": 0, "B": 0, "C": 0}
	}
	quiet := settle + 320*tick // two push delays, and the time to repeat a lost push
	if w.cfg.without.quiet {
		quiet = 0
	}
	if !w.cfg.measured {
		opts = append(opts, store.WithQuiet(quiet))
	}
	return store.New(w.config, append([]store.Option{
		store.WithAuthor(name), store.WithPoll(5 * tick), store.WithSettle(settle),
		store.WithAbortLimit(1000 * tick), store.WithReplicas(need),
		store.WithObserver(func(e store.Event) { w.note("%s: %s", name, e); w.check.event(e) }),
	}, opts...)...)
}

// prepare publishes the initial rules.
func (w *simulation) prepare() {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, Revision: 1, State: sdk.Active, Services: []string{"A", "B", "C"},
		Share: w.cfg.share, Stage: sdk.PerColor[sdk.Stage]{Blue: w.cfg.blue, Green: sdk.Full}, WhenEmpty: sdk.UseOther,
	}
	if w.cfg.idle {
		ch.State = sdk.Idle
	}
	index := &sdk.Index{
		APIVersion: sdk.APIVersion, Revision: 1, Channels: map[string]int64{channelName: 1},
		Owners: map[string]string{"A": channelName, "B": channelName, "C": channelName},
	}
	if w.cfg.idle {
		index.Owners = map[string]string{}
	}
	w.put(sdk.ChannelDataID(channelName), ch)
	w.put(sdk.IndexDataID, index)
	w.check.published(ch)
}

func (w *simulation) put(dataID string, v interface{ Document() (string, error) }) {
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
				all = append(all, spec{service: s, color: c, n: n + 1})
			}
		}
		for _, s := range []string{"X", "Y", "gateway"} {
			all = append(all, spec{service: s, n: n + 1})
		}
		all = append(all, spec{service: "Z", n: n + 1, plain: true})
	}
	return append(all, spec{service: "caller", n: 1, plain: true})
}

// traffic starts requests until stop is closed.
func (w *simulation) traffic(stop chan struct{}) {
	kinds := w.cfg.kinds
	if kinds == nil {
		kinds = allKinds
	}
	for {
		select {
		case <-stop:
			return
		case <-time.After(w.delay(2 * max(3, w.cfg.pace))):
		}
		kind := kinds[w.random(len(kinds))]
		from := w.pick("gateway")
		if kind == "plain" {
			from = w.pick("caller")
		}
		if from == nil || from.cut.Load() && w.random(30) > 0 {
			continue // a disconnected process is nearly idle; otherwise it would be detected too easily
		}
		rq := w.request(kind, graph(kind, w.random))
		w.flights.Go(func() { from.begin(rq) })
	}
}

// pick returns a random running process that accepts work and has the prefix in its boot ID, or
// nil.
func (w *simulation) pick(pattern string) *process {
	var list []*process
	for _, p := range w.living() {
		if p.is(pattern) && !p.refuses.Load() {
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		return nil
	}
	return list[w.random(len(list))]
}

// find returns the running processes whose boot IDs have the prefix.
func (w *simulation) find(pattern string) (found []*process) {
	for _, p := range w.living() {
		if p.is(pattern) {
			found = append(found, p)
		}
	}
	return found
}

func (w *simulation) living() []*process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.processes)
}

func (w *simulation) forget(p *process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.processes = slices.DeleteFunc(w.processes, func(q *process) bool { return q == p })
}

// restart shuts a process down cleanly and starts it again after a while.
func (w *simulation) restart(s spec) {
	p := w.find(s.name() + ".")[0]
	w.note("%s restarts", p.id.Boot)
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

// now returns the time since the start in ticks.
func (w *simulation) now() float64 { return float64(time.Since(w.began)) / float64(tick) }

func (w *simulation) note(format string, args ...any) {
	line := fmt.Sprintf("%7.1f ", w.now()) + fmt.Sprintf(format, args...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.journal = append(w.journal, line)
}

// fatal reports an error that must not occur in any run.
func (w *simulation) fatal(err error) { w.check.violate("model", "%v", err) }

// oldFile writes a last-good file without a release.
func (w *simulation) oldFile() string {
	path := filepath.Join(w.t.TempDir(), "old.yaml")
	writeOldFile(w.t, path)
	return path
}
