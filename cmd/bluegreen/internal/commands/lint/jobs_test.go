package lint

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/job"
)

func TestHistoryRowsOfEightShards(t *testing.T) {
	now := time.Date(2026, time.June, 3, 12, 0, 1, 0, time.UTC)
	fresh, often := job.Claim{Token: 1, Fire: now}, job.Every(10*time.Second)
	for name, tt := range map[string]struct {
		schedule job.Schedule
		claim    job.Claim
		want     int
	}{
		"interval":              {often, fresh, 138_240},
		"cron":                  {job.Cron("*/5 * * * *"), fresh, 4608},
		"cron with a zone":      {job.Cron("CRON_TZ=UTC * 2 * * *"), fresh, 960},
		"long runs":             {job.Every(time.Hour), job.Claim{Token: 1, Running: true, Beat: 8}, 1920},
		"without claims":        {often, job.Claim{}, 0},
		"no longer with claims": {often, job.Claim{Token: 1, Fire: now.Add(-time.Hour)}, 0},
		"invalid schedule":      {job.Schedule{}, fresh, 0},
	} {
		o := &job.Overview{Agreement: &job.Agreement{Definition: job.Definition{Schedule: tt.schedule.String()}}, Items: slices.Repeat([]job.ItemStatus{{Claim: tt.claim}}, 8)}
		if got := historyRowsPerDay(o, now); got != tt.want {
			t.Errorf("%s: got %d rows, want %d", name, got, tt.want)
		}
	}
}

func TestHistoryWarningAddsUpAllJobs(t *testing.T) {
	if got := judgeHistory([]jobCost{{"a", 71_999}}); got != nil {
		t.Errorf("got %v below half of the limit", got)
	}
	if got := judgeHistory([]jobCost{{"a", 2000}, {"b", 70_000}}); len(got) != 1 || !strings.Contains(got[0].Text, "72000 rows a day to the history of Nacos (b: 70000, a: 2000)") {
		t.Errorf("got %v, want the sum and the largest job first", got)
	}
}

func TestOverdueJobIsAProblemUnlessItStillRuns(t *testing.T) {
	lastRun := time.Unix(6000, 0)
	for isRunning, want := range map[bool]store.Severity{false: store.SeverityProblem, true: store.SeverityNotice} {
		o := &job.Overview{
			Agreement: &job.Agreement{Service: "order", Job: "bill", Definition: job.Definition{Schedule: "every 5s"}, Owners: []string{"a"}},
			Items:     []job.ItemStatus{{Claim: job.Claim{Token: lastRun.UnixMilli(), Fire: lastRun, Running: isRunning, Beat: 6}}},
		}
		if got := judgeOverdue(o, lastRun.Add(time.Minute)); len(got) != 1 || got[0].Severity != want || got[0].Where != "job order bill" {
			t.Errorf("running: %t: got %v, want one finding of the severity %v", isRunning, got, want)
		}
	}
}
