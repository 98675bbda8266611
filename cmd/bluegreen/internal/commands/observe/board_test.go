package observe

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestShortBoardListsOnlyProcessesWithAProblem(t *testing.T) {
	st := &store.Status{Processes: make([]store.Process, 60)}
	for i := range st.Processes {
		st.Processes[i].Service, st.Processes[i].Color, st.Processes[i].Converged = "order", sdk.Blue, i > 0
	}
	st.Processes[1].Problems = []string{"cannot write its file"}
	st.Processes[2].Color = sdk.Neutral
	for isShort, rows := range map[bool]int{true: 3, false: 60} {
		var out strings.Builder
		writeProcesses(&out, st, isShort)
		if got := out.String(); strings.Count(got, "order") != rows || strings.Contains(got, "57 processes without a problem") != isShort {
			t.Errorf("got\n%s\nwant %d rows, and the number of the others", got, rows)
		}
	}
}

func TestManyVersionsAreShownOnlyWithTheirServices(t *testing.T) {
	for versions, want := range map[string]string{"": "-", "v1 v2 v2": "v1 ×1, v2 ×2", "2.4.0 1.9 8b2e4d0": "see below"} {
		processes := []store.Process{{Color: sdk.Green, Version: "v0"}}
		for version := range strings.FieldsSeq(versions) {
			processes = append(processes, store.Process{Color: sdk.Blue, Version: version})
		}
		if got := summarizeVersions(processes, sdk.Blue, false); got != want {
			t.Errorf("%q: got %q, want %q", versions, got, want)
		}
	}
}
