package verdict

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/promquery"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// CheckVariables returns an error if this process lacks a variable of [plan.Gate.HeadersFromEnv].
func CheckVariables(gates []plan.Gate) error {
	for i := range gates {
		if _, err := readVariables(&gates[i]); err != nil {
			return message.AboutGate.NewError(gates[i].Name, err)
		}
	}
	return nil
}

// readVariables returns the headers of a gate. It returns an error if a header or a URL lacks its variable.
func readVariables(g *plan.Gate) (http.Header, error) {
	for _, e := range g.Effects() {
		if _, err := plan.URL(e.URL).Expand(value.Getenv); err != nil {
			return nil, fmt.Errorf("%s: %w", strings.TrimPrefix(e.Field, "gate."), err)
		}
	}
	header := http.Header{}
	for _, name := range slices.Sorted(maps.Keys(g.HeadersFromEnv)) {
		text := value.Getenv(g.HeadersFromEnv[name])
		if text == "" {
			return nil, textGateVariableUnset.NewError(name, g.HeadersFromEnv[name])
		}
		header.Set(name, text)
	}
	return header, nil
}

// expandURL returns a URL of the plan with the values of its variables, which [readVariables] has checked.
func expandURL(url string) string {
	expanded, _ := plan.URL(url).Expand(value.Getenv)
	return expanded
}

func checkURL(ctx context.Context, sender outbound.Client, url string) Answer {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return failingAnswer("invalid URL: %v", outbound.WithoutURL(err))
	}
	resp, err := sender.Do(req)
	switch {
	case errors.Is(err, outbound.ErrNotAnswered):
		return newAnswer(Fails, textFinding.New(outbound.Origin(req), err))
	case err != nil:
		return checkErrorAnswer(fmt.Errorf("%s: %w", outbound.Origin(req), err))
	case !resp.IsSuccess():
		return failingAnswer("%s: %s", outbound.Origin(req), resp.Summary)
	}
	return passingAnswer("%s", resp.Summary)
}

// newPrometheusClient returns a client that sends its requests through sender.
func newPrometheusClient(sender outbound.Client, address string) (promquery.Client, error) {
	sender.MaxBytes = promquery.MaxAnswerBytes
	client, err := promquery.New(address, func(req *http.Request) (int, []byte, error) {
		resp, err := sender.Do(req)
		if err = errors.Join(err, resp.ReadErr); err != nil {
			return 0, nil, fmt.Errorf("%s: %w", outbound.Origin(req), err)
		}
		return resp.Code, resp.Body, nil
	})
	if err != nil {
		return client, textPrometheusAddress.NewError(outbound.WithoutURL(err))
	}
	return client, nil
}
