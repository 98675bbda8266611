package stories

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var trainsFlag = flag.Uint64("trains", soak.Pick[uint64](0, 10), "trains for each row of TestTrainAims and TestTrainPace, from -seed on")

// largeTrain is the cheapest system of thirty services in which each hold has enough requests.
const largeTrain = "train=30 processes=1 rate=6 unattended=true "

// bystanders lists those of largeTrain. The first one gets half of the requests, and the last one none. Their caller
// pay is unchanged, and passes their failures on.
var bystanders = []string{"tail03", "tail09", "tail15", "tail21", "tail27"}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// withBystanders returns a train in which one bystander crashes twice, one restarts, one is patched, and one always
// fails up to 3 % of its calls. Each event follows one of the moments.
func withBystanders(t *testing.T, story string, seed uint64, moments ...string) world.Story {
	r := rand.New(rand.NewPCG(seed, 4))
	role := r.Perm(len(bystanders))
	host := func(i int) string { return bystanders[role[i]] + pick(r, "-blue", "-green") }
	moment := func() string { return fmt.Sprintf("%s+%v", pick(r, moments...), between(r, 0, 15)) }
	story += fmt.Sprintf(" kill:%[1]s/2s@%[2]s kill:%[1]s/2s@%[2]s+%[3]v", host(0), pick(r, moments...), between(r, 15, 60))
	story += fmt.Sprintf(" stop:%s/%v@%s patch:%s@%s", host(1), between(r, 1, 20), moment(), bystanders[role[2]], moment())
	s := parse(t, largeTrain+story)
	ailing, rate := pick(r, bystanders[:2]...), pick(r, 0.01, 0.02, 0.03)
	s.Code = func(c world.Call) (e world.Effect) {
		if c.Service == ailing && c.Random < rate {
			e.Status = http.StatusInternalServerError
		}
		return e
	}
	return s
}

// momentsAround returns the moments at which the trouble of a bystander meets a fault that begins at one of them.
func momentsAround(fault string) []string {
	phases := world.Phases()
	first := max(slices.Index(phases, fault), slices.Index(phases, "share-blue")) // the new code has no requests before
	return phases[first-1 : first+1]
}

// runTrain runs a train, and prints its result in one line.
func runTrain(t *testing.T, row string, s world.Story, seed uint64) world.Result {
	r := tellInSeries(t, world.Run, s, seed)
	fmt.Printf("%s, seed %d: %s after %v, %d deployments, %d bad requests, %v on bad code: %.200s [%v]\n", row, seed, r.Record.State.Status,
		timeUntilEnd(r).Round(time.Second), len(r.Deployments), r.Harmed, timeToLeave(r), endOf(r).Why, s)
	return r
}

func timeToLeave(r world.Result) time.Duration {
	if r.FirstHarm == 0 {
		return 0
	}
	return timeOnBadCode(r).Round(time.Second)
}

// TestTrainAims measures whether the gate judges the changes of a release, and nothing else.
func TestTrainAims(t *testing.T) {
	if *trainsFlag == 0 {
		t.Skip("rates need many runs: set -trains, or run make soak")
	}
	var seeds []uint64
	for i := range *trainsFlag {
		seeds = append(seeds, *seedFlag+i)
	}
	t.Run("good", func(t *testing.T) { measureGoodTrains(t, seeds) })
	t.Run("bad", func(t *testing.T) { measureBadTrains(t, seeds) })
	t.Run("neighbour", func(t *testing.T) { measureBrokenNeighbors(t, seeds) })
	t.Run("small", func(t *testing.T) { measureSmallHalves(t, seeds) })
}

func measureGoodTrains(t *testing.T, seeds []uint64) {
	var all figures
	for _, seed := range seeds {
		r := runTrain(t, "good", withBystanders(t, "", seed, world.Phases()...), seed)
		all.add(r, timeUntilEnd(r))
	}
	fmt.Printf("good: %v\n", all.ends)
	if limit := (len(seeds) + 24) / 25; all.ends[record.Aborted] > 0 || all.people() > limit {
		t.Errorf("got the ends %v, want no abort and at most %d stops", all.ends, limit)
	}
}

// measureBadTrains compares each train with one that has the same fault, and no trouble of bystanders.
func measureBadTrains(t *testing.T, seeds []uint64) {
	const reportInterval = 5 * time.Second
	var troubled, calm figures
	var delays []time.Duration
	controls := map[string]world.Result{} // by the fault
	for _, seed := range seeds {
		moment, _ := take(seed, world.Phases()...)
		service := pick(rand.New(rand.NewPCG(seed, 5)), "order", "stock")
		fault := fmt.Sprintf("bad:%s-fails@%s", service, moment)
		r := runTrain(t, "bad", withBystanders(t, fault, seed, momentsAround(moment)...), seed)
		if got := endOf(r); got.Status != record.Aborted || !strings.Contains(got.Why, "worse: "+service) || timeToLeave(r) > world.RecoveryLimit {
			t.Errorf("seed %d: got %+v after %v, want an abort within %v that names %s", seed, got, timeToLeave(r), world.RecoveryLimit, service)
		}
		control, hasRun := controls[fault]
		if !hasRun {
			control = runTrain(t, "control", parse(t, largeTrain+fault), seed)
			controls[fault] = control
		}
		troubled.add(r, timeToLeave(r))
		calm.add(control, timeToLeave(control))
		delays = append(delays, timeToLeave(r)-timeToLeave(control))
	}
	fmt.Printf("bad: %v; median time on bad code %v, and %v without bystanders; difference from %v to %v, median %v\n",
		troubled.ends, median(troubled.times), median(calm.times), slices.Min(delays), slices.Max(delays), median(delays))
	if got := median(delays); got > reportInterval {
		t.Errorf("got a median delay of %v by bystanders, want at most %v", got, reportInterval)
	}
}

// measureBrokenNeighbors lets the new code break an unchanged callee, or an unchanged caller.
func measureBrokenNeighbors(t *testing.T, seeds []uint64) {
	ends := map[record.Status]int{}
	for _, seed := range seeds {
		moment, _ := take(seed, world.Phases()...)
		neighbor := pick(rand.New(rand.NewPCG(seed, 6)), "tail01", "pay")
		ends[endOf(runTrain(t, "neighbour", withBystanders(t, "spoil:"+neighbor+"@"+moment, seed, momentsAround(moment)...), seed)).Status]++
	}
	fmt.Printf("neighbour: %v\n", ends)
	if ends[record.Completed] > 0 {
		t.Errorf("got the ends %v, want that none completes", ends)
	}
}

// measureSmallHalves gives a half of order room for 60 to 80 % of the requests.
func measureSmallHalves(t *testing.T, seeds []uint64) {
	stopped := 0
	for _, seed := range seeds {
		capacity, _ := take(seed, 12, 14, 16)
		s := withBystanders(t, fmt.Sprint("rate=20 capacity=", capacity), seed, "start", "load-test")
		s.Until = "deploy-blue"
		if r := runTrain(t, "small", s, seed); len(r.Deployments) == 0 && strings.Contains(r.Record.State.Why, "order") {
			stopped++
		}
	}
	fmt.Printf("small: %d of %d stopped before any deployment\n", stopped, len(seeds))
	if stopped < len(seeds) {
		t.Errorf("got %d stops that name order before any deployment, want %d", stopped, len(seeds))
	}
}
