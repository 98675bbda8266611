package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/promquery"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The queries for the panel. The first one uses the counter of the SDK, and the second one the
// metrics that the service graph of an OpenTelemetry Collector derives from traces.
const (
	crossingsQuery = `sum by (bluegreen_channel, bluegreen_reason) (increase(bluegreen_crossings_total[1h])) > 0`
	callsQuery     = `sum by (client, server, client_bluegreen_color, server_bluegreen_color) (increase(traces_service_graph_request_total[10m])) > 0`
)

// prometheusSource provides the panel with data about calls from Prometheus.
type prometheusSource struct {
	store  *store.Store
	client promquery.Client
}

func newPrometheusSource(address string, s *store.Store) (*prometheusSource, error) {
	client, err := promquery.New(address, sendQuery)
	if err != nil {
		return nil, exit.Usagef("--prometheus %s: %w", address, err)
	}
	return &prometheusSource{s, client}, nil
}

func sendQuery(req *http.Request) (status int, body []byte, err error) {
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(resp.Body, promquery.MaxAnswerBytes))
	return resp.StatusCode, body, err
}

func (c *prometheusSource) query(ctx context.Context, query string) (model.Vector, error) {
	result, err := c.client.Query(ctx, query)
	if err != nil {
		return nil, fmt.Errorf("prometheus: %w", err)
	}
	vector, _ := result.Value.(model.Vector) // the result of a sum is always a vector
	return vector, nil
}

// readTraffic implements the function for [panel.WithTraffic].
func (c *prometheusSource) readTraffic(ctx context.Context) (t state.Traffic, err error) {
	crossings, err := c.query(ctx, crossingsQuery)
	if err != nil {
		return t, err
	}
	for _, s := range crossings {
		t.Crossings = append(t.Crossings, state.Crossing{
			Channel: string(s.Metric["bluegreen_channel"]), Reason: sdk.Reason(s.Metric["bluegreen_reason"]), Count: roundCallCount(s.Value),
		})
	}
	calls, err := c.query(ctx, callsQuery)
	rules, rulesErr := c.store.Rules(ctx)
	if err := errors.Join(err, rulesErr); err != nil {
		return t, err
	}
	t.Edges = groupCallsByEdge(calls, rules)
	return t, nil
}

// roundCallCount converts a number of calls to an integer, because Prometheus extrapolates increases. It
// returns at least 1.
func roundCallCount(v model.SampleValue) int64 { return max(1, int64(v+0.5)) }

// groupCallsByEdge groups the calls by caller and callee. It counts a call within a channel as a cross-colour
// call if it arrived at another colour than it came from.
func groupCallsByEdge(calls model.Vector, rules *sdk.Rules) (all []state.Edge) {
	slices.SortFunc(calls, func(a, b *model.Sample) int {
		return cmp.Or(strings.Compare(string(a.Metric["client"]), string(b.Metric["client"])), strings.Compare(string(a.Metric["server"]), string(b.Metric["server"])))
	})
	for _, s := range calls {
		from, to := string(s.Metric["client"]), string(s.Metric["server"])
		if n := len(all); n == 0 || all[n-1].From != from || all[n-1].To != to {
			all = append(all, state.Edge{From: from, To: to})
		}
		e := &all[len(all)-1]
		began, _ := sdk.ParseColor(string(s.Metric["client_bluegreen_color"])) // an unknown colour is neutral
		ended, _ := sdk.ParseColor(string(s.Metric["server_bluegreen_color"]))
		n := roundCallCount(s.Value)
		if ended == sdk.Neutral {
			e.Neutral += n
			continue
		}
		e.Calls = e.Calls.With(ended, e.Calls.Of(ended)+n)
		if ch := rules.ActiveChannel(to); began != sdk.Neutral && began != ended && ch != nil && ch.Has(from) {
			e.Crossed += n
		}
	}
	return all
}
