package gate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/api"

	"github.com/bluegreen-go/bluegreen/control/internal/outbound"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// maxQueryResultBytes limits the response to a Prometheus query.
const maxQueryResultBytes = 64 << 20

// CheckVariables returns an error if this process lacks a variable of [plan.Gate.HeadersFromEnv].
func CheckVariables(gates []plan.Gate) error {
	for i := range gates {
		if _, err := readHeaders(&gates[i]); err != nil {
			return fmt.Errorf("gate %s: %w", gates[i].Name, err)
		}
	}
	return nil
}

func readHeaders(g *plan.Gate) (http.Header, error) {
	header := http.Header{}
	for _, name := range slices.Sorted(maps.Keys(g.HeadersFromEnv)) {
		text := value.Getenv(g.HeadersFromEnv[name])
		if text == "" {
			return nil, fmt.Errorf("headersFromEnv.%s: the variable %s is not set; set it for the process that runs the release", name, g.HeadersFromEnv[name])
		}
		header.Set(name, text)
	}
	return header, nil
}

func checkURL(ctx context.Context, sender outbound.Client, url string) Answer {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return failingAnswer("invalid URL: %v", outbound.WithoutURL(err))
	}
	resp, err := sender.Do(req)
	switch {
	case errors.Is(err, outbound.ErrNotAnswered):
		return failingAnswer("%s: %v", outbound.Origin(req), err)
	case err != nil:
		return checkErrorAnswer(fmt.Errorf("%s: %w", outbound.Origin(req), err))
	case !resp.IsSuccess():
		return failingAnswer("%s: %s", outbound.Origin(req), resp.Summary)
	}
	return passingAnswer("%s", resp.Summary)
}

// prometheusClient sends the requests of the Prometheus library through an [outbound.Client].
type prometheusClient struct {
	api.Client // builds the URLs

	sender outbound.Client
}

func newPrometheusClient(sender outbound.Client, address string) (api.Client, error) {
	urls, err := api.NewClient(api.Config{Address: address})
	if err != nil {
		return nil, fmt.Errorf("invalid address of Prometheus: %w", outbound.WithoutURL(err))
	}
	sender.MaxBytes = maxQueryResultBytes
	return prometheusClient{urls, sender}, nil
}

// Do implements [api.Client].
func (c prometheusClient) Do(ctx context.Context, req *http.Request) (*http.Response, []byte, error) {
	resp, err := c.sender.Do(req.WithContext(ctx))
	if err = errors.Join(err, resp.ReadErr); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", outbound.Origin(req), err)
	}
	return &http.Response{StatusCode: resp.Code, Body: http.NoBody}, resp.Body, nil
}
