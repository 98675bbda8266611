package web

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOutdatedOperation(t *testing.T) {
	now := time.Now()
	c := &channel{doc: &sdk.Channel{Revision: 5}, release: &run.Record{Revision: 9}}
	for name, tt := range map[string]struct {
		op   operation
		want bool
	}{
		"nothing has changed":     {operation{Status: opDone, after: revisions{5, 9}}, false},
		"the channel has changed": {operation{Status: opDone, after: revisions{4, 9}, ended: now}, true},
		"the release has changed": {operation{Status: opDone, after: revisions{5, 8}, ended: now}, true},
		"unknown revisions":       {operation{Status: opDone}, false},
		"a new failure":           {operation{Status: opFailed, after: revisions{4, 8}, ended: now}, false},
		"an old failure":          {operation{Status: opFailed, after: revisions{4, 8}, ended: now.Add(-keepFailure)}, true},
	} {
		if got := tt.op.isOutdated(c, now); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
