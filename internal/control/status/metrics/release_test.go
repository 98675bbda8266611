package metrics

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
)

func TestOnlyTheRollbackAfterAnAbortCountsAsAborting(t *testing.T) {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: r1\ndeploy: {command: none, versions: {order: v2}}\n")
	if err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[response.EventKind]record.Status{response.OwnRollback: record.Aborting, response.Cleanup: record.Running, "": record.Running} {
		rec := record.Begun(p, "", "")
		rec.State = record.State{Status: record.Running, Deployed: true, Back: true, ByRollback: true}
		rec.Log = []record.Change{{Input: record.Rollback, Event: response.Event{Kind: kind}}}
		if got := statusForAlerts(rec); got != want {
			t.Errorf("a rollback with the event %q: got the status %v, want %s", kind, got, want)
		}
	}
}
