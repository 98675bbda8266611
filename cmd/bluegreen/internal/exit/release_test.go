package exit

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// The exit code of status shows whether the release needs an operator.
func TestStatusCodes(t *testing.T) {
	for status, want := range map[record.Status]int{
		record.Completed: OK, record.Running: ReleaseRunning, record.Holding: ReleaseRunning, record.Aborting: ReleaseRunning, record.Waiting: NeedsOperator,
		record.Paused: NeedsOperator, record.Failed: NeedsOperator, record.Aborted: NeedsOperator, record.GivenUp: ReleaseGivenUp,
	} {
		err := ErrorForRelease(&record.Record{Channel: "c", State: record.State{Status: status}}, nil)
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
