package announce

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPeopleHearOnceOfALongWait(t *testing.T) {
	for name, tt := range map[string]struct {
		step          plan.Kind
		waited        time.Duration
		wrongVersions string
		want          string
	}{
		"a usual drain":      {plan.Close, time.Minute, "", ""},
		"a long drain":       {plan.Close, longWait, "", "the step waits: 3 more blockers"},
		"a usual deployment": {plan.DeployTo, longWait, "", ""},
		"a long deployment":  {plan.DeployTo, longStart, "", "the step waits: 3 more blockers"},
		"a wrong version":    {plan.DeployTo, 0, "order has v2", "the step waits: order has v2"},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				var m notify.Message
				if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
					t.Error(err)
				}
				got = append(got, m.Why)
			}))
			defer receiver.Close()
			rec := record.Begun(&plan.Plan{Channel: "checkout", First: sdk.Blue, Deploy: plan.Deploy{Command: "true"}, Notify: []plan.Notify{{URL: receiver.URL}}}, "", "")
			for rec.Revision = 1; rec.Step().Kind != tt.step; {
				rec.State.At++
			}
			n := New(recordstore.Client{Log: slog.Default()}, "")
			n.open(rec)
			for range 2 {
				n.Blocked(rec, timeline.Blocked{Since: time.Now().Add(-tt.waited), Omitted: 3}, tt.wrongVersions)
			}
			if n.Close(); strings.Join(got, "|") != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
