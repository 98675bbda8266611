package stories

import (
	"flag"
	"regexp"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var clientsFlag = flag.Int("clients", soak.Pick(0, 100), "releases for each aim of TestAimsForClients")

// slowerByAFifth is good code that loses more hedges.
func slowerByAFifth(c world.Call) (e world.Effect) {
	if c.IsNew {
		e.Delay = c.Usual / 5
	}
	return e
}

func TestGateSeesWhatClientsGet(t *testing.T) {
	// The gateway is named only if its own evidence suffices at the time of the abort. It is never blamed.
	const hangs = `worse: stock: callers cancelled [^;]*; failures propagated by the callers order(, gateway)?$`
	for name, c := range map[string]struct {
		story, expect string
		code          func(world.Call) world.Effect
		wantReason    string // of an abort; "": the release completes
	}{
		"calls hang":                    {story: "patience=1s bad:stock-sticks@start", wantReason: hangs},
		"calls of gRPC hang":            {story: "protocol=grpc patience=1s bad:stock-sticks@start", wantReason: hangs},
		"errors among impatient users":  {story: "protocol=grpc impatient=10 bad:stock-ails@start", wantReason: `worse: stock.* failed on blue`},
		"hedged calls":                  {story: "services=1 hedge=18ms", code: slowerByAFifth},
		"impatient users":               {story: "protocol=grpc entry=inside impatient=10"},
		"the plan declares a long poll": {story: "patience=1s bad:stock-sticks@start", expect: "stock Canceled"},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "processes=1 rate=20 "+c.story)
			s.Code, s.Unattended = c.code, true
			s.Plan = "ramp: {steps: [50], hold: 80s}\ngates: [{name: health, health: {expect: [" + c.expect + "]}}]\n"
			want := record.Aborted
			if c.wantReason == "" {
				want = record.Completed
			}
			if c.expect != "" { // the judge takes the code for bad
				s.Until, want = "drain-green", record.Running
			}
			r := tell(t, s, 1)
			if _, isPastRamp := r.Moments["drain-green"]; isPastRamp != (c.wantReason == "") {
				t.Errorf("got %+v; the ramp has ended: %t", r.Record.State, isPastRamp)
			}
			if got := r.Record.State; s.Until == "" && (got.Status != want || !regexp.MustCompile(c.wantReason).MatchString(got.Why)) {
				t.Errorf("got %+v, want %s with the reason %q", got, want, c.wantReason)
			}
		})
	}
}

// clientFigures describes the releases of one aim.
type clientFigures struct {
	figures
	stoppedEarly int // while the old code still ran
}

func measureClients(t *testing.T, story string, code func(world.Call) world.Effect) (f clientFigures) {
	t.Helper()
	for seed := *seedFlag; seed < *seedFlag+uint64(*clientsFlag); seed++ {
		s := parse(t, "services=1 processes=1 protocol=grpc rate=20 errors=0.1 ramp=production patience=1s "+story)
		s.Code, s.Unattended = code, true
		r := tellInSeries(t, world.Run, s, seed)
		f.add(r, timeUntilEnd(r))
		if _, isReplaced := r.Moments["deploy-green"]; !isReplaced && r.Record.State.Status != record.Completed {
			f.stoppedEarly++
		}
	}
	t.Logf("%s: completed | aborted | asked | bad requests | time: %v; %d stopped while the old code ran", story, &f.figures, f.stoppedEarly)
	return f
}

func TestAimsForClients(t *testing.T) {
	if *clientsFlag == 0 {
		t.Skip("a measurement of rates, which needs many runs: set -clients")
	}
	t.Run("hangs", func(t *testing.T) {
		if f := measureClients(t, "bad:order-sticks@start", nil); 100*f.stoppedEarly < 95*f.runs() {
			t.Errorf("got %d of %d stops while the old code ran, want 95 %%", f.stoppedEarly, f.runs())
		}
	})
	for name, story := range map[string]string{"equal": "impatient=10", "entry inside": "services=2 entry=inside impatient=10"} {
		t.Run(name, func(t *testing.T) {
			if f := measureClients(t, story, nil); f.isTooStrict() {
				t.Errorf("got the ends %v, want at most 1 %% of aborts and 2 %% of questions", f.ends)
			}
		})
	}
	t.Run("errors", func(t *testing.T) {
		const reportInterval = 11 * time.Second
		is, was := measureClients(t, "impatient=10", failsAtRate(0.04)), measureClients(t, "impatient=0", failsAtRate(0.04))
		if is.ends[record.Completed] > 0 || median(is.times) > median(was.times)+reportInterval {
			t.Errorf("got %v, want stops as soon as without impatient clients: %v", &is.figures, &was.figures)
		}
	})
}
