package serve

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/prometheus/common/model"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// colorSelector selects the calls to processes with a colour. By default, the Collector exports its metrics
// once a minute, and a rate needs two values.
const colorSelector = `{server_bluegreen_color=~"blue|green"}[3m]`

// serviceLoadQuery is a query for one value of all services and colours. The number of queries does not depend
// on the number of services.
type serviceLoadQuery struct {
	query    string
	setField func(*state.ServiceLoad, float64)
}

func serviceLoadQueries() []serviceLoadQuery {
	rate := func(metric string) string {
		return fmt.Sprintf(`sum by (server, server_bluegreen_color) (rate(%s%s)) > 0`, metric, colorSelector)
	}
	quantile := func(q float64) string {
		return fmt.Sprintf(`histogram_quantile(%g, sum by (server, server_bluegreen_color, le) (rate(traces_service_graph_request_server_seconds_bucket%s))) > 0`, q, colorSelector)
	}
	return []serviceLoadQuery{
		{rate("traces_service_graph_request_total"), func(l *state.ServiceLoad, v float64) { l.Requests = v }},
		{rate("traces_service_graph_request_failed_total"), func(l *state.ServiceLoad, v float64) { l.Failed = v }},
		{quantile(0.5), func(l *state.ServiceLoad, v float64) { l.P50 = secondsToDuration(v) }},
		{quantile(0.99), func(l *state.ServiceLoad, v float64) { l.P99 = secondsToDuration(v) }},
	}
}

func secondsToDuration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second))
}

// readServiceLoads implements the function for [panel.WithLoads]. If a query fails, it returns the values of the
// others and the error.
func (c *prometheusSource) readServiceLoads(ctx context.Context) (map[string]sdk.PerColor[state.ServiceLoad], error) {
	all := map[string]sdk.PerColor[state.ServiceLoad]{}
	var errs []error
	for _, q := range serviceLoadQueries() {
		values, err := c.query(ctx, q.query)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		addServiceLoads(all, values, q.setField)
	}
	return all, errors.Join(errs...)
}

// addServiceLoads sets one value for each service and colour. It leaves out values without a colour and
// those that are not finite, such as a quantile without requests.
func addServiceLoads(all map[string]sdk.PerColor[state.ServiceLoad], values model.Vector, set func(*state.ServiceLoad, float64)) {
	for _, s := range values {
		c, err := sdk.ParseColor(string(s.Metric["server_bluegreen_color"]))
		v := float64(s.Value)
		if err != nil || c == sdk.Neutral || math.IsNaN(v) || math.IsInf(v, 0) {
			continue
		}
		service := string(s.Metric["server"])
		load := all[service].Of(c)
		set(&load, v)
		all[service] = all[service].With(c, load)
	}
}
