package stories

import (
	"context"
	"flag"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // a story has little live data
	runtime.GOMAXPROCS(1)   // on the virtual clock, a second thread mostly looks for work
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "BLUE_GREEN_") || name == "NAMESRV_ADDR" {
			_ = os.Unsetenv(name) // it may name a real server
		}
	}
	leakcheck.Main(m)
}

var journalsFlag = flag.String("journals", "", "folder for the journals of -story, and of stories with a finding")

func runCommand(ctx context.Context, out io.Writer, args []string) int {
	return cli.Run(ctx, cli.Environment{Out: out, Err: out}, args)
}

func parse(t *testing.T, text string) world.Story {
	t.Helper()
	s, err := world.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// tell runs a story, and fails the test for each broken promise. A test that fails prints the journal.
func tell(t *testing.T, s world.Story, seed uint64) world.Result {
	t.Helper()
	r := world.Run(t, runCommand, s, seed)
	for promise, example := range r.Broken {
		t.Errorf("%s %s\n\tmake world SEED=%d N=1 STORY='%v'", promise, example, seed, s)
	}
	t.Cleanup(func() {
		if t.Failed() && !saveJournal(t, filepath.Base(t.Name()), r) {
			t.Log("\n" + r.Journal)
		}
	})
	return r
}

// saveJournal writes a journal, and reports whether there is a folder for it.
func saveJournal(t *testing.T, name string, r world.Result) bool {
	if *journalsFlag == "" {
		return false
	}
	if err := os.WriteFile(filepath.Join(*journalsFlag, name+".log"), []byte(r.Journal), 0o600); err != nil {
		t.Error(err)
	}
	return true
}
