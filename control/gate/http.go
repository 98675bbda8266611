package gate

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/prometheus/client_golang/api"

	"github.com/bluegreen-go/bluegreen/control/internal/outbound"
)

// maxQueryResultBytes limits the response to a Prometheus query.
const maxQueryResultBytes = 64 << 20

func (k *Evaluator) checkURL(ctx context.Context, url string) Answer {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return failingAnswer("invalid URL: %v", outbound.WithoutURL(err))
	}
	resp, err := outbound.Client{HTTP: k.Client}.Do(req)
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

func (k *Evaluator) newPrometheusClient(address string) (api.Client, error) {
	urls, err := api.NewClient(api.Config{Address: address})
	if err != nil {
		return nil, fmt.Errorf("invalid address of Prometheus: %w", outbound.WithoutURL(err))
	}
	return prometheusClient{urls, outbound.Client{HTTP: k.Client, MaxBytes: maxQueryResultBytes}}, nil
}

// Do implements [api.Client].
func (c prometheusClient) Do(ctx context.Context, req *http.Request) (*http.Response, []byte, error) {
	resp, err := c.sender.Do(req.WithContext(ctx))
	if err = errors.Join(err, resp.ReadErr); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", outbound.Origin(req), err)
	}
	return &http.Response{StatusCode: resp.Code, Body: http.NoBody}, resp.Body, nil
}
