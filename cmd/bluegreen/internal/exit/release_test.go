package exit

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/control/run"
)

// The exit code of status shows whether the release needs an operator.
func TestStatusCodes(t *testing.T) {
	for status, want := range map[run.Status]int{
		run.Completed: OK, run.Running: ReleaseRunning, run.Holding: ReleaseRunning, run.Aborting: ReleaseRunning, run.Waiting: NeedsOperator,
		run.Paused: NeedsOperator, run.Failed: NeedsOperator, run.Aborted: NeedsOperator, run.GivenUp: ReleaseGivenUp,
	} {
		err := ErrorForRelease(&run.Record{Channel: "c", State: run.State{Status: status}}, nil)
		got := OK
		if err != nil {
			got = Code(err)
		}
		if got != want {
			t.Errorf("%s: exit %d, want %d", status, got, want)
		}
		if got >= ReleaseRunning && !HasPrintedResult(got) {
			t.Errorf("%s: an error in place of the result", status)
		}
	}
}
