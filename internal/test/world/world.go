// Package world runs whole releases on a virtual clock, and judges what users meet in them.
//
// Processes begin through bluegreen.Start, and operators type the real command. Only Nacos with its
// client library, the message broker, the network and the machines are models. A [Story] says what
// happens. The tests are in cmd/bluegreen/internal/stories, which may import the command.
//
// Importing the package has no effect, but [Run] replaces the network of the whole test program.
package world

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/replay"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	channelName = "shop"
	oldVersion  = "v1"
	newVersion  = "v2" // the only version that can be bad
	fixVersion  = "v3"

	ms = time.Millisecond
)

// Command runs one command line of bluegreen, and returns its exit code.
type Command func(ctx context.Context, out io.Writer, args []string) int

// Result is what has happened in a story. Its times count from the start of apply.
type Result struct {
	Record   record.Record            // the release at the end
	Abort    record.State             // when it first had the status aborted; zero: never
	Moments  map[string]time.Duration // when each moment came first, see [Event.At]
	Requests int                      // of users
	Exports  int                      // requests for the slow route
	Failed   int                      // requests that ended with an error, for any reason
	Harmed   int                      // requests that met bad code or an overloaded process
	Work     map[string]int           // calls, messages and runs of jobs that have started, by kind
	Broken   map[string]string        // the first example of each broken promise
	Notes    map[string]string        // the same for what [Counts] limits, such as the need for a person
	Journal  string                   // all events, publishes and output

	// Views and Chat have what the displays have shown, see [Story.RecordsViews].
	Views []View
	Chat  []notify.Message
	// Failures has the times at which requests have failed while their clients waited.
	Failures []time.Time

	Timelines int     // that the judge has checked
	StoppedBy Stopper // the cause of the first stop
	// Misjudged has the first example of each wrong answer to harm that has one known cause.
	Misjudged map[string]string

	Footprints []Footprint // after each of [Story.Repeats] releases

	Audit Audit // only of an [Application]

	Jobs []Job // of a pipeline

	OtherRecord *record.Record // of the event team-release; nil without one

	Deployments []Deployment
	FirstHarm   time.Duration // by the event bad; 0: never
	Untold      time.Duration // the longest wait of work that bad code has stopped, before people were told
	LastNewCall time.Duration // of the new code; 0: never

	Price    *Price // nil unless [RunAndJudgeWitness] has compared two runs
	window   *witnessWindow
	inWindow served
}

// world is one run of a story.
type world struct {
	Story
	runCommand Command
	dir        string
	ctx        context.Context // ends with the story
	traffic    context.Context // ends with the last request
	tasks      sync.WaitGroup
	appliedAt  time.Time

	random    random
	journal   journal
	nacos     nacosServer
	network   memnet.Network
	fleet     fleet
	deployer  deployer
	operator  operator
	pipeline  pipeline
	schedule  schedule
	outside   outside
	decay     decay
	judge     judge
	auditor   auditor
	wishes    wishes
	viewLog   viewLog
	otherTeam otherTeam
	workloads []workload
	broker    *broker // nil without the workload messages or a neighbourhood
	feed      *feed   // nil without [Story.Feed] or a neighbourhood
	office    *office // nil except in a [Day]

	outputFaults  outputFaults
	calls         sync.Map     // *call, by ID
	guardBlockers atomic.Int64 // events during which the guard does not start
	callCount     atomic.Int64
	record        atomic.Pointer[record.Record]
	rules         atomic.Pointer[sdk.Channel]
	spoiled       atomic.Value // the target of the event spoil
	badCode       atomic.Pointer[badCode]

	hasCrashedCallee atomic.Bool // bad code of order has crashed stock
}

// workload is a kind of work in addition to calls.
type workload interface {
	// planLines returns what the plan of a release says about the work.
	planLines(release string) string
	// start adds the work to a process, as its main function would.
	start(p *process) error
	// judgeEnd checks the work after the last request.
	judgeEnd()
}

// workloads has the values of [Story.Work].
var workloads = map[string]func(*world) workload{"messages": newBroker, "jobs": newJobLedger, "workers": newTaskQueue, "config": newConfiguration, "receipts": newReceipts}

// The times around a release.
const (
	bootTime     = 10 * time.Second // until the channel is created
	idleTime     = 50 * time.Second // until the first request
	leadTime     = 15 * time.Second // until apply
	coolDownTime = 45 * time.Second // after the last request
)

// Run runs a story. The seed decides the delays and faults of the models. If [replay.IsOn], it also decides the
// random choices of the product and of Go's scheduler, and thus the whole journal. Calls must not overlap.
func Run(t *testing.T, command Command, s Story, seed uint64) (result Result) {
	t.Helper()
	if err := s.validate(); err != nil {
		t.Fatal(err)
	}
	runInBubble(t, &world{Story: s, runCommand: command}, seed, func(_ *testing.T, w *world) { result = w.run() })
	return result
}

// runInBubble gives a world its folder and the network, and calls f on the virtual clock.
func runInBubble(t *testing.T, w *world, seed uint64, f func(*testing.T, *world)) {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "bluegreen-world-") // on a disk, the last-good files take a tenth of the time
	if err != nil {
		dir, err = os.MkdirTemp("", "bluegreen-world-")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	w.dir, w.random.source = dir, rand.New(rand.NewPCG(seed, 2))
	install(w)
	var text fmt.Stringer = w.Story
	if w.office != nil {
		text = w.office.Day
	}
	defer watchClock(fmt.Sprintf("seed %d: %v", seed, text))()
	replay.Test(t, seed, func(t *testing.T) { f(t, w) })
}

// begin starts the models without any host. The function end stops all commands and processes, and waits for them.
func (w *world) begin() (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	w.ctx, w.appliedAt = ctx, time.Now().Add(bootTime+idleTime+leadTime+w.previewTime())
	w.record.Store(&record.Record{})
	w.rules.Store(&sdk.Channel{})
	w.nacos.init(w)
	w.judge.init(w)
	w.schedule.moments = map[string]time.Duration{}
	w.wishes = wishes{plans: []map[string]string{w.firstLines()}, patched: map[string]bool{}, requested: map[group][]string{}}
	w.addWorkloads()
	return func() {
		cancel()
		w.awaitTasks()
		time.Sleep(15 * time.Minute) // synctest fails the test for a goroutine that is left after this
	}
}

func (w *world) run() Result {
	end := w.begin()
	w.startFleet()
	time.Sleep(bootTime)
	w.createChannels()
	if w.Rule != "" {
		w.setRule()
	}
	if w.Guarded != "" {
		w.tasks.Go(w.superviseGuard)
	}
	time.Sleep(time.Until(w.appliedAt) - leadTime - w.previewTime())
	load, stopLoad := context.WithCancel(w.ctx)
	w.traffic = load
	if w.Application != nil {
		w.tasks.Go(func() { w.sendVisits(load) })
	} else {
		w.tasks.Go(func() { w.sendRequests(load, w.userRate, false) })
	}
	time.Sleep(leadTime)
	if w.Shop != nil && w.Shop.Preview > 0 {
		w.preview()
	}
	var footprints []Footprint
	switch {
	case w.Shop != nil && w.Shop.IsRolling:
		w.rollOut()
	case w.Application != nil:
		w.release()
	case w.hasNeighborhood():
		w.release()
		w.countBlockedMessages()
	case w.Repeats > 0:
		footprints = w.releaseRepeatedly()
	default:
		w.tasks.Go(w.judge.watchTimeline)
		if w.RecordsViews {
			w.tasks.Go(w.recordViews)
		}
		w.tasks.Go(w.judge.watchMoves)
		w.tasks.Go(w.judge.watchUndoneWork)
		w.release()
		w.judge.awaitWitnessWindow()
	}
	stopLoad()
	time.Sleep(coolDownTime)
	result := w.judge.finish()
	result.Footprints, result.OtherRecord = footprints, w.otherTeam.record.Load()
	withLock(&w.viewLog.mu, func() { result.Views, result.Chat = w.viewLog.views, w.viewLog.chat })
	withLock(&w.auditor.mu, func() { result.Audit = w.auditor.result })
	end()
	return result
}

// elapsed returns the time since apply. It is negative before.
func (w *world) elapsed() time.Duration { return time.Since(w.appliedAt) }

// random is a seeded generator for concurrent use.
type random struct {
	mu     sync.Mutex
	source *rand.Rand
}

func (r *random) fraction() float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.source.Float64()
}

func (r *random) between(low, high time.Duration) time.Duration {
	return low + time.Duration(r.fraction()*float64(high-low))
}

func (r *random) happens(percent float64) bool { return percent > 0 && 100*r.fraction() < percent }

func withLock(mu *sync.Mutex, f func()) {
	mu.Lock()
	defer mu.Unlock()
	f()
}
