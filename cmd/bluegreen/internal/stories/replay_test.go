package stories

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/replay"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var disturbedFlag = flag.Bool("disturbed", false, "be the second process of TestSeedReplaysItsRun")

// replayedStories use different parts of the product and of the world.
var replayedStories = []string{
	"services=2 processes=1 work=config,jobs,messages",
	"processes=1 protocol=grpc kill:stock-green/10s@deploy-blue",
	"services=1 processes=1 entry=inside bad:order-fails@start",
	"services=1 outage/40s@deploy-blue scale-out:order-green@deploy-blue+1s",
	"services=1 processes=1 work=workers rollback@deploy-green+1s",
	"processes=1 guarded=order kill-guard/10s@share-blue",
	"train=5 processes=1 hotfix:stock@share-blue",
	"services=1 deploy=batches kill-runner/10s@deploy-blue",
	"services=1 processes=1 feed=steady throttle:all/40s@out-blue",
	"loss=5 processes=1 differs=new-tag",
}

// TestSeedReplaysItsRun compares its journals with those of a second process. That process runs the stories in reverse
// order, with several threads, next to two busy loops, and with more garbage collections.
func TestSeedReplaysItsRun(t *testing.T) {
	if !replay.IsOn {
		t.Skip("needs the changed runtime: run make stories")
	}
	journalOf := func(story string, seed uint64) string {
		return world.Run(t, runCommand, parse(t, "ramp=quick rate=4 "+story), seed).Journal
	}
	if *disturbedFlag {
		defer disturb()()
		for i, story := range slices.Backward(replayedStories) {
			saveFile(t, fmt.Sprint(i), journalOf(story, 1))
		}
		return
	}
	folder := t.TempDir()
	second := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-disturbed", "-journals="+folder)
	if out, err := second.CombinedOutput(); err != nil {
		t.Fatalf("the second process has failed: %v\n%s", err, out)
	}
	for i, story := range replayedStories {
		want, err := os.ReadFile(filepath.Join(folder, fmt.Sprint(i)))
		if err != nil {
			t.Fatal(err)
		}
		if difference := firstDifference(journalOf(story, 1), string(want)); difference != "" {
			t.Errorf("%s: the journals of one seed differ %s", story, difference)
		}
		if i == 0 && journalOf(story, 2) == string(want) {
			t.Errorf("%s: got the same journal for two seeds, want different ones", story)
		}
	}
}

// disturb changes the scheduling and the garbage collection of the process.
func disturb() (stop func()) {
	runtime.GOMAXPROCS(3)
	debug.SetGCPercent(150)
	var isStopped atomic.Bool
	var loops sync.WaitGroup
	for range 2 {
		loops.Go(func() {
			for !isStopped.Load() { // the loop only uses a CPU
			}
		})
	}
	return func() { isStopped.Store(true); loops.Wait() }
}

// firstDifference describes the first line in which two texts differ. It returns "" for equal texts.
func firstDifference(a, b string) string {
	const end = "\n(the end)"
	linesA, linesB := strings.Split(a+end, "\n"), strings.Split(b+end, "\n")
	for i := range min(len(linesA), len(linesB)) {
		if linesA[i] != linesB[i] {
			return fmt.Sprintf("in line %d:\n%s\n%s", i+1, linesA[i], linesB[i])
		}
	}
	return ""
}
