package world

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	coded "github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestJudgeKnowsTheAnswerToEachCause(t *testing.T) {
	abort := record.Change{Input: record.GateBad, Status: record.Aborting}
	stop := record.Change{Input: record.GateBad, Status: record.Failed, Why: coded.Text("worse than before the release")}
	limit := record.Change{Input: record.GateBad, Status: record.Failed, Why: coded.Text("add capacity and retry")}
	question := record.Change{Status: record.Waiting}
	for name, tt := range map[string]struct {
		story  string
		change record.Change
		want   []string
	}{
		"abort in a rush":         {"capacity=10 rush:150/90s@drain-green", abort, []string{blamedCode}},
		"limit in an outage":      {"database:100/30s@load-test", limit, []string{inventedLimit, neededPerson}},
		"stop in a short outage":  {"database:100/30s@last-watch", stop, []string{neededPerson}},
		"stop in a long outage":   {"database:100/10m@last-watch", stop, nil},
		"limit of a small half":   {"capacity=4 rush:50/30s@load-test", limit, nil},
		"stop for late bad code":  {"bad:order-fails@deploy-green", stop, []string{keptBadCode}},
		"abort of late bad code":  {"bad:order-fails@deploy-green", abort, nil},
		"stop for the bad colour": {"bad:order-green-fails@deploy-green", stop, nil},

		"question for failing code": {"unattended=true rate=8 bad:order-green-fails@start", question, []string{keptBadCode}},
		"question in an overload":   {"processes=1 rate=20 capacity=10", question, []string{ignoredLimit}},
	} {
		s, err := Parse(tt.story)
		if err != nil {
			t.Fatal(err)
		}
		w := &world{Story: s}
		w.rules.Store(&sdk.Channel{Share: sdk.PerColor[int]{Green: 1}})
		w.record.Store(&record.Record{})
		j := &w.judge
		j.init(w)
		j.onDeployment(sdk.Green)
		j.counts.FirstHarm = time.Minute
		j.checkCause(&record.Record{State: record.State{Status: tt.change.Status, IsAsking: tt.change.Status == record.Waiting}}, tt.change)
		if got := sortedKeys(j.misjudged); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestTimeWithoutDeployments(t *testing.T) {
	r := Result{Deployments: []Deployment{{From: 10, Until: 20}, {From: 90, Until: 110}, {From: 150, Until: 180}, {From: 190}}}
	for n, want := range []time.Duration{100, 90, 60, 50} {
		if got := r.TimeWithoutDeployments(100, 200, n); got != want {
			t.Errorf("%d deployments: got %v, want %v", n, got, want)
		}
	}
}
