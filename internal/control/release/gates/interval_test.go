package gates

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// queryRecorder keeps the last query, and answers none.
type queryRecorder struct{ query string }

func (q *queryRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	q.query = r.FormValue("query")
	return nil, http.ErrServerClosed
}

func TestIntervalOfAQueryCoversOnlyThePresentCode(t *testing.T) {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\n" +
		"gates: [{name: own, prometheus: {address: 'http://127.0.0.1:1', query: '{{interval}}', max: 1}}]")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		rec, server := record.Begun(p, "", ""), &queryRecorder{}
		evaluator := &verdict.Evaluator{Client: &http.Client{Transport: server}}
		for _, c := range []struct {
			step plan.Step
			wait time.Duration
			want string
		}{
			{plan.Step{Kind: plan.Activate}, time.Minute, "60s"},
			{plan.Step{Kind: plan.Open, Color: sdk.Blue}, 0, "1s"},
			{plan.Step{Kind: plan.Share}, 90 * time.Second, "90s"},
			{plan.Step{Kind: plan.Open, Color: sdk.Green}, 10 * time.Second, "100s"},
			{plan.Step{Kind: plan.Share}, time.Hour, "300s"},
		} {
			rec.Log = append(rec.Log, record.Change{At: time.Now(), Event: record.StepEvent(c.step)})
			time.Sleep(c.wait)
			if evaluator.Check(t.Context(), &p.Gates[0], Subject(rec)); server.query != c.want {
				t.Errorf("%v after %s: got %q, want %q", c.wait, c.step, server.query, c.want)
			}
		}
	})
}
