package stories

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var seedFlag = flag.Uint64("seed", 1, "first seed")

func TestMain(m *testing.M) {
	time.Local = time.UTC // the golden files have it

	debug.SetGCPercent(800) // a story has little live data
	runtime.GOMAXPROCS(1)   // on the virtual clock, a second thread mostly looks for work
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "BLUE_GREEN_") || name == "NAMESRV_ADDR" {
			_ = os.Unsetenv(name) // it may name a real server
		}
	}
	_ = os.Setenv("BLUE_GREEN_AUTHOR", "ci@host") // the journals must not depend on the machine
	flag.Parse()
	selection := flag.Lookup("test.run").Value
	if selection.String() == "" {
		_ = selection.Set("^(TestQuickStories|TestStoredData)$") // the others need the replay of make stories
	}
	if *seedsFlag > 0 {
		if err := judgeRates(context.Background(), selection.String()); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		return
	}
	leakcheck.Main(m)
}

// givenCommands stands for the host of all runners. Files would make a story depend on the ones before it.
var givenCommands given.Set

func runCommand(ctx context.Context, out io.Writer, args []string) int {
	return cli.Run(ctx, cli.Environment{Out: out, Err: out, Commands: &givenCommands}, args)
}

func parse(t *testing.T, text string) world.Story {
	t.Helper()
	s, err := world.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// tell runs a story, and fails the test for each broken promise. The flag -seed shifts the seed.
func tell(t *testing.T, s world.Story, seed uint64) world.Result {
	t.Helper()
	return tellWith(t, world.Run, s, seed+*seedFlag-1, replayCommand(t))
}

// tellInSeries is like [tell] for one of the seeds that a flag such as -aims selects.
func tellInSeries(t *testing.T, run runner, s world.Story, seed uint64) world.Result {
	t.Helper()
	return tellWith(t, run, s, seed, replayCommandForSeed(t, seed))
}

// runner is [world.Run] or [world.RunAndJudgeWitness].
type runner func(*testing.T, world.Command, world.Story, uint64) world.Result

// brokenPromise marks a failure that no rate excuses.
const brokenPromise = "broken promise: "

// tellWith runs a story that the command replays, and keeps its journal.
func tellWith(t *testing.T, run runner, s world.Story, seed uint64, command string) world.Result {
	t.Helper()
	noteRunningStory(t, command)
	r := run(t, runCommand, s, seed)
	keepJournal(t, r, seed)
	for promise, example := range r.Broken {
		t.Errorf("%s%s %s\n\t%s", brokenPromise, promise, example, command)
	}
	return r
}
