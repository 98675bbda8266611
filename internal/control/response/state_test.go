package response

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
)

func TestWhatEachModeMeansForTheRunner(t *testing.T) {
	for _, tt := range []struct {
		current                                         ModeState
		suspends, stepsBack, hasRestored, outlastsRetry bool
	}{
		{InApproach{}, false, false, false, false},
		{InFallback{}, true, false, false, true},
		{InExperiment{TakesDrainBack: true}, true, true, true, false},
		{InSparing{}, true, true, false, true},
		{InStop{}, false, false, true, false},
	} {
		s, got := State{Current: tt.current, RestoredAt: now}, tt
		got.suspends, got.stepsBack, got.hasRestored = s.Mode().SuspendsStep(), s.TakesStepBack(), s.HasRestoredFirstColor()
		s.Retry()
		if got.outlastsRetry = s.Mode() != Following; got != tt {
			t.Errorf("%T: got %+v, want %+v", tt.current, got, tt)
		}
	}
}

func TestReportsMustCoverMostOfAHold(t *testing.T) {
	for hold, want := range map[time.Duration]time.Time{0: {}, 8 * second: now.Add(-4 * second), time.Minute: now.Add(-10 * second)} {
		var s State
		if s.EndHold(hold, now); !s.Cover.Equal(want) {
			t.Errorf("%v: got %v, want %v", hold, s.Cover, want)
		}
	}
}

func TestUntriedHostsBeginWithFewRequests(t *testing.T) {
	for traffic, want := range map[float64]string{4: "25%; 15%", 30: "13%; 13%", 400: "1% 10%; 1%", 1600: "0.25% 2% 20%; 0.25%"} {
		p := Pace{Plan: &plan.Plan{First: blue}, Traffic: traffic}
		var shares []string
		for _, s := range p.secondStart() {
			shares = append(shares, ramp.Percent(s, green))
		}
		if got := strings.Join(shares, " ") + "; " + ramp.Percent(FirstWitness(p).Share, green); got != want {
			t.Errorf("%v requests a second: got %q for the second colour and a witness, want %q", traffic, got, want)
		}
	}
}
