package stories

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// undoneAims are the aims for faults that leave few failures or none. The judge checks that people are told in time.
var undoneAims = []aim{
	{"work stops", drawStoppedWork, func(r world.Result) time.Duration { return r.Untold }, atMostCompleted(0)},
	{"work fails rarely", drawFaintFault("ails"), timeUntilEnd, atMostCompleted(2)},
	{"work fails at times", drawFaintFault("flaps"), timeUntilEnd, atMostCompleted(2)},
	{"work only waits", drawWaitingWork, timeUntilEnd, checkGoodCode},
}

func atMostCompleted(percent int) func(*testing.T, *figures, map[string]*figures) {
	return func(t *testing.T, all *figures, _ map[string]*figures) {
		if 100*all.ends[record.Completed] > percent*all.runs() {
			t.Errorf("got the ends %v, want that at most %d %% complete", all.ends, percent)
		}
	}
}

// drawInAnyPhase returns the rows in turn, and adds a moment to their last event. Their number must be odd.
func drawInAnyPhase(t *testing.T, seed uint64, rows ...string) trial {
	row, _ := take(seed, rows...)
	moment, _ := take(seed, world.Phases()...)
	delay := between(rand.New(rand.NewPCG(seed, 3)), 0, 5)
	return trial{row, parse(t, fmt.Sprintf("%sramp=production %s@%s+%v", smallFleet, row, moment, delay))}
}

func drawStoppedWork(t *testing.T, seed uint64) trial {
	return drawInAnyPhase(t, seed, "feed=steady bad:order-stalls", "work=messages bad:order-stalls", "work=workers bad:order-stalls",
		"feed=steady bad:order-blocks", "bad:order-dies")
}

func drawWaitingWork(t *testing.T, seed uint64) trial {
	return drawInAnyPhase(t, seed, "feed=backlog get", "feed=steady burst/2m", "work=messages delay=30s get")
}

func drawFaintFault(kind string) func(*testing.T, uint64) trial {
	return func(t *testing.T, _ uint64) trial {
		return trial{kind, parse(t, smallFleet+"rate=20 errors=0.1 bad:order-"+kind+"@deploy-green")}
	}
}

func TestUndoneWorkIsHarm(t *testing.T) {
	for story, want := range map[string]string{
		"work=workers bad:order-stalls@deploy-green": "worker:mail items has work on blue, but a queue has made no progress",
		"feed=steady bad:order-blocks@deploy-green":  "books rows has work on",
		"feed=steady bad:order-starves@deploy-green": "books rows has work on",
		"bad:order-dies@share-green":                 "worse than before the release: order: ",
	} {
		r := tell(t, parse(t, smallFleet+"unattended=true "+story), 1)
		if got := r.Record.State.Status; got == record.Completed || !strings.Contains(r.Journal, want) {
			t.Errorf("%s: got a release that is %s, want one that stops and says %q", story, got, want)
		}
	}
}

func TestBacklogBurstAndDelayAreNoHarm(t *testing.T) {
	r := tell(t, parse(t, smallFleet+"unattended=true feed=backlog work=messages delay=30s burst/1m@load-test"), 1)
	if got := r.Record.State; got.Status != record.Completed || r.StoppedBy != world.ByNobody {
		t.Errorf("got %+v and a stop by %v, want a release that completes without a finding", got, r.StoppedBy)
	}
}
