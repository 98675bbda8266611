package stories

import (
	"regexp"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// In a train of five, order calls the unchanged tail01, and the changed tail02 gets no call.
func TestNightsWithoutAPerson(t *testing.T) {
	const interrupted, needsOperator = 1, 10
	var (
		completes = world.Job{Apply: 0, Rollback: world.Skipped}
		fails     = world.Job{Apply: needsOperator, Rollback: 0}
		cancelled = world.Job{Apply: interrupted, Rollback: 0}
		shutDown  = world.Job{Apply: interrupted, Rollback: world.Skipped}
	)
	type jobs = []world.Job
	for name, tt := range map[string]struct {
		story string
		end   record.Status
		jobs  jobs
		says  string
	}{
		"bad code": {
			"bad:stock-fails@start rerun@job-end", record.GivenUp, jobs{fails, {Apply: 4, Rollback: 0}},
			`(?s)rolls back: blue gets the old code.*trial with the old code.*to release a fix: .*--set stock=VERSION.*--allow-aborted`,
		},
		"late fault of an unchanged service": {
			"stale:tail01-blue@open-blue", record.Failed, jobs{{Apply: needsOperator, Rollback: needsOperator}},
			`(?s)blue does worse than green with the old code too.*nothing was changed`,
		},
		"signal in the ramp":                        {"cancel@share-blue+20s", record.GivenUp, jobs{cancelled}, `nobody has accepted the new code`},
		"signal at full load":                       {"work=jobs,messages cancel@drain-green+10s", record.GivenUp, jobs{cancelled}, `nobody has accepted the new code`},
		"signal while green is out":                 {"cancel@out-green", record.GivenUp, jobs{cancelled}, `nobody has accepted the new code`},
		"signal at the abort":                       {"bad:stock-fails@start cancel@aborting", record.GivenUp, jobs{cancelled}, `trial with the old code`},
		"next job ramps again":                      {"shutdown@drain-green+5s rerun@job-end+20s", record.Completed, jobs{shutDown, completes}, `(?s)nobody has accepted.*blue has 10%`},
		"old code is worse":                         {"stale:pay-green@share-blue cancel@drain-green+5s", record.Running, jobs{cancelled}, `nothing watches the traffic now`},
		"old code was worse":                        {"undeclared=true stale:pay-green@share-blue", record.Failed, jobs{fails}, `traffic: blue has 100%`},
		"signal in a failing trial":                 {"rate=12 stale:tail01-blue@open-blue shutdown@trial+3s", record.Running, jobs{shutDown}, `being rolled back at .*blue has 0%`},
		"cancelled job and a late fault":            {"stale:pay-blue@out-blue cancel@share-blue+3s", record.Failed, jobs{{Apply: interrupted, Rollback: needsOperator}}, `blue does worse than green`},
		"signal with a wrong clock and a full pipe": {"runner-clock=40s block-output/2m@share-blue cancel@share-blue+20s", record.GivenUp, jobs{cancelled}, `suspend: running`},
		"next commit gets no answers":               {"undeclared=true commit@job-end", record.Failed, jobs{fails, fails}, `(?s)(no operator has answered.*nobody has accepted.*){2}`},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "pipeline=true train=5 processes=1 rate=6 "+tt.story), 1)
			if r.Record.State.Status != tt.end || !slices.Equal(r.Jobs, tt.jobs) {
				t.Errorf("got %+v after the exit codes %v, want it %s after %v", r.Record.State, r.Jobs, tt.end, tt.jobs)
			}
			if !regexp.MustCompile(tt.says).MatchString(r.Journal) {
				t.Errorf("the journal lacks %q", tt.says)
			}
			if r.Failed > r.Harmed {
				t.Errorf("got %d failed requests, of which only %d have met a fault", r.Failed, r.Harmed)
			}
		})
	}
}
