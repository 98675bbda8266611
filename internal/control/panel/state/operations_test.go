package state

import (
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOperationIsOutdatedAfterLaterChange(t *testing.T) {
	now := time.Now()
	c := &Channel{Doc: &sdk.Channel{Revision: 5}, Release: &record.Record{Revision: 9}}
	otherRules := &sdk.Channel{Revision: 4, State: sdk.Active}
	for name, tt := range map[string]struct {
		op   Operation
		want bool
	}{
		"nothing has changed":         {Operation{Status: StatusDone, StateAtEnd: EndState{c.Doc, 9}}, false},
		"the channel has changed":     {Operation{Status: StatusDone, StateAtEnd: EndState{otherRules, 9}, EndedAt: now}, true},
		"the release has changed":     {Operation{Status: StatusDone, StateAtEnd: EndState{c.Doc, 8}, EndedAt: now}, true},
		"only reports were requested": {Operation{Status: StatusDone, StateAtEnd: EndState{&sdk.Channel{Revision: 4}, 9}}, false},
		"the page is older":           {Operation{Status: StatusDone, StateAtEnd: EndState{&sdk.Channel{Revision: 6, State: sdk.Active}, 9}}, false},
		"unknown revisions":           {Operation{Status: StatusDone}, false},
		"a new failure":               {Operation{Status: StatusFailed, StateAtEnd: EndState{otherRules, 8}, EndedAt: now}, false},
		"an old failure":              {Operation{Status: StatusFailed, StateAtEnd: EndState{otherRules, 8}, EndedAt: now.Add(-minFailureDisplayTime)}, true},
	} {
		if got := tt.op.IsOutdated(c, now); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

// The end of an operation does not hide the abort that has replaced it.
func TestAbortReplacesRunningOperation(t *testing.T) {
	all := NewOperations()
	var cause error
	old := &Operation{Channel: "a", Status: StatusRunning, Cancel: func(err error) { cause = err }}
	abort := &Operation{Channel: "a", Status: StatusRunning, AbortsRelease: true}
	if !all.Add(old) || all.Add(&Operation{Channel: "a"}) || !all.Add(abort) || all.Add(&Operation{Channel: "a", AbortsRelease: true}) {
		t.Fatal("want one operation for each channel, and an abort in its place")
	}
	if !errors.Is(cause, errAborted) {
		t.Errorf("the old operation ended with %v", cause)
	}
	old.Status, old.EndedAt = StatusFailed, time.Now()
	all.Update(*old)
	if now := all.ForChannel("a"); !now.AbortsRelease {
		t.Errorf("got %+v", now)
	}
}
