package response

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestFailedDrainNamesALimitOnlyIfTheLoadTestHasFoundOne(t *testing.T) {
	for _, tt := range []struct {
		symptom finding.Symptom
		carried float64
		want    string
	}{
		{finding.Failures, 0.7, "stock on green fails above 28 requests a second; it needs 40"},
		{finding.Slowness, 0.7, "stock on green slows down above 28 requests a second; it needs 40"},
		{finding.Undone, 0.7, "worse than before the release: figures"},
		{finding.Failures, 1, "worse than before the release: figures"},
	} {
		harm := finding.Finding{Symptom: tt.symptom, Service: "stock", Color: sdk.Green, Rate: 40, Text: message.Text("figures")}
		if got := describeLimit(harm, tt.carried).String(); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestSparingMovesOnlyWhatAHalfHasCarried(t *testing.T) {
	for growth, want := range map[float64]Share{1: {Green: 1}, 1.25: {Blue: 20, Green: 80}, 3: equalLoad} {
		d := &decider{&Input{Share: equalLoad, Load: finding.Load{Growth: growth}}, State{Carried: 1}}
		if got := d.carriedShare(sdk.Green); got != want {
			t.Errorf("%v times the traffic: got %v, want %v", growth, got, want)
		}
	}
}

func TestVerdictIgnoresTheSecondsAroundAnOverload(t *testing.T) {
	d := at(FullLoad, 100, rush, fails(blue, second))
	s, _ := Decide(d.state, *d.Input)
	if want := (Span{now.Add(-40 * second), now.Add(10 * second)}); s.Overload != want {
		t.Errorf("got %v, want %v", s.Overload, want)
	}
}

func TestRushBeginsAboveTheCarriedLoad(t *testing.T) {
	if s := (State{Carried: 2}); s.IsRush(2.2) || !s.IsRush(2.3) {
		t.Error("want a rush only above 1.1 times the carried load")
	}
}

func TestVerdictForgetsThePastOfMendedProcesses(t *testing.T) {
	d := at(SecondColor, 0, during(InSparing{Move: move(50, 0), Color: blue}), accepted(processesFinding))
	s, _ := Decide(d.state, *d.Input)
	if want := (Span{now.Add(-experimentMemory), now}); s.Overload != want {
		t.Errorf("got %v, want %v", s.Overload, want)
	}
}
