package record

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func FuzzShiftIsReadAgain(f *testing.F) {
	f.Add("the traffic has fallen", uint16(2), uint16(3))
	f.Add("first\nline: blue gets 5%", uint16(1<<15), uint16(1))
	f.Add("again; load test", uint16(0), uint16(1))
	f.Fuzz(func(t *testing.T, reason string, blue, green uint16) {
		e := response.Event{Kind: response.Moved, Color: sdk.Green, Share: response.Share{Blue: int(blue), Green: int(green)}, Reason: message.Text(reason)}
		if got := parseShift(e.Sentence()); got.Sentence() != e.Sentence() {
			t.Errorf("got %q, want %q", got.Sentence(), e.Sentence())
		}
	})
}

func TestSentencesOfVersion050BecomeEvents(t *testing.T) {
	const outside = "both colours suffer, so the cause is outside the release"
	for _, tt := range []struct {
		input Input
		why   string
		kind  response.EventKind
		cause response.Cause
	}{
		{Shift, "load test: green gets 60%", response.LoadTest, ""},
		{Shift, "the harm has ended, so the drain begins again; load test: green gets 60%", response.LoadTest, ""},
		{Shift, outside + ": green gets 50%", response.Moved, response.Outside},
		{Shift, "green fails with the code that works on blue: blue gets 100%", response.Moved, response.Processes},
		{Ask, response.QuestionPrefix + outside + ": worse; promote accepts the harm", response.Asked, response.Outside},
		{Ask, response.QuestionPrefix + "add capacity; promote repeats the step", response.Asked, response.Load},
		{Ask, response.QuestionPrefix + `order 404; promote accepts ["order 404"]`, response.Asked, response.Code},
		{Fail, "worse; the old code has not come back as a witness: rollback tries that again", response.Dismissed, response.OldCode},
		{Abort, outside, "", ""}, // the note of an operator
	} {
		if got := parseEvent(Change{Input: tt.input, Why: message.Text(tt.why)}, sdk.Blue); got.Kind != tt.kind || got.Cause != tt.cause {
			t.Errorf("%s %q: got %+v, want %q with the cause %q", tt.input, tt.why, got, tt.kind, tt.cause)
		}
	}
}

func TestStoredEventKeepsItsCode(t *testing.T) {
	p, err := plan.Parse(diagramPlan)
	if err != nil {
		t.Fatal(err)
	}
	want := response.Event{Kind: response.Asked, Cause: response.OldCode, Color: sdk.Green, Reason: textFailedWitness.New(message.Color(sdk.Green), "'a': {b}\n")}
	rec, _ := Begun(p, diagramPlan, "").After(Change{Input: Ask, Why: message.Text(want.Sentence()), Event: want}, &sdk.Channel{}, time.Unix(1e9, 0))
	text, _ := rec.Render()
	if rec, err = Parse("checkout", text); err != nil || rec.Log[0].Event != want {
		t.Errorf("got %v, or another event than %+v in\n%s", err, want, text)
	}
}

func TestEachRouteHasItsOwnFlags(t *testing.T) {
	for r := forward; r <= restoringReversed; r++ {
		if got := (State{}).on(restoringReversed).on(r).route(); got != r {
			t.Errorf("got the route %d, want %d", got, r)
		}
	}
}

func TestGoodNewsEndsWithTheWayBack(t *testing.T) {
	healthy := Change{Input: Elapsed, Health: message.Text("healthy"), HealthState: verdict.Healthy}
	for in, want := range map[Input]string{Done: "healthy", Witness: "", Abort: "", Rollback: ""} {
		if got := LastVerdictIn([]Change{healthy, {Input: in}, {Input: Done}}); got.String() != want {
			t.Errorf("after %s: got %q, want %q", in, got, want)
		}
	}
}
