package stories

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestClosedGateLosesNoRunUnnoticed(t *testing.T) {
	const loses, named = "the job order bill loses runs", "refused runs of order bill"
	for name, c := range map[string]struct {
		story string
		want  record.Status
		says  []string
	}{
		"the lock is inside the gate": {"gate=before-lock", record.Completed, nil},
		"each process has a ticker":   {"gate=no-lock ramp=quick", record.Completed, nil},
		"the lock comes first":        {"gate=behind-lock unattended=true", record.Failed, []string{loses, "Nothing was deployed, and blue has its work back"}},
		"there is no load test":       {"gate=behind-lock ramp=quick deploy=slow unattended=true", record.Completed, []string{loses, named}},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "services=1 processes=1 rate=6 "+c.story), 1)
			if got := r.Record.State; got.Status != c.want || got.Deployed != (c.want == record.Completed) {
				t.Errorf("got %+v, want a release that is %s", got, c.want)
			}
			for _, text := range c.says {
				if !strings.Contains(r.Journal, text) {
					t.Errorf("the release has not said %q", text)
				}
			}
			if c.says == nil && (strings.Contains(r.Journal, loses) || strings.Contains(r.Journal, named)) {
				t.Error("the release has named a job that has lost no run")
			}
		})
	}
}

// The job of the new code works until the second deployment, and then hangs.
func TestJobThatNoLongerStartsIsHarm(t *testing.T) {
	s := parse(t, "services=1 processes=1 rate=6 work=jobs deploy=slow unattended=true")
	s.Plan = "ramp: {steps: [50], hold: 15s}\nverify: {witness: false, finalHold: 2m}\n"
	s.Code = func(c world.Call) world.Effect {
		if c.Kind == "job" && c.IsNew && c.Uptime > 100*time.Second {
			return world.Effect{Delay: 24 * time.Hour}
		}
		return world.Effect{}
	}
	r := tell(t, s, 1)
	if got := r.Record.State; got.Status == record.Completed || !strings.Contains(r.Journal, "a run of the job reprice has been due") {
		t.Errorf("got %+v, want a stop that names the job", got)
	}
}
