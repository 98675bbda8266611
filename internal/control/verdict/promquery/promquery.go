// Package promquery sends instant queries to the HTTP API of Prometheus. It replaces the query client of client_golang,
// whose signatures differ between the versions that a program may select.
package promquery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// MaxAnswerBytes is the limit that a [Sender] applies to the body of an answer.
const MaxAnswerBytes = 64 << 20

// ErrInvalidQuery means that the server cannot parse the query, so another attempt does not help.
var ErrInvalidQuery = errors.New("bad_data")

// Sender sends a request, and returns the status and the body of its answer.
type Sender func(*http.Request) (status int, body []byte, err error)

// Client queries one server. Its methods may be called concurrently.
type Client struct {
	endpoint *url.URL
	send     Sender
}

// New returns a client for the address of a server, which may have a path and parameters.
func New(address string, send Sender) (Client, error) {
	base, err := url.Parse(address)
	if err != nil {
		return Client{}, err
	}
	return Client{base.JoinPath("api/v1/query"), send}, nil
}

// Result is the answer to a query.
type Result struct {
	Value    model.Value // a [model.Vector] or a *[model.Scalar]; nil for other types
	Warnings []string
}

// Query evaluates a query at the present time.
func (c Client) Query(ctx context.Context, query string) (Result, error) {
	form := url.Values{"query": {query}, "time": {strconv.FormatFloat(float64(time.Now().UnixMilli())/1e3, 'f', -1, 64)}}
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, c.endpoint.String(), strings.NewReader(form.Encode()))
	if err != nil {
		return Result{}, err
	}
	post.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	status, body, err := c.send(post)
	if err == nil && isPostRefused(status) {
		get := post.Clone(ctx)
		get.Method, get.Header, get.Body, get.GetBody, get.ContentLength = http.MethodGet, http.Header{}, nil, nil, 0
		get.URL.RawQuery = strings.TrimPrefix(get.URL.RawQuery+"&"+form.Encode(), "&")
		status, body, err = c.send(get)
	}
	if err != nil {
		return Result{}, err
	}
	return parseAnswer(status, body)
}

// isPostRefused reports whether the status may come from a proxy that allows only GET.
func isPostRefused(status int) bool {
	return status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented
}

func parseAnswer(status int, body []byte) (Result, error) {
	var answer struct {
		Status, ErrorType, Error string
		Warnings                 []string
		Data                     struct {
			ResultType string
			Result     json.RawMessage
		}
	}
	err := json.Unmarshal(body, &answer)
	switch {
	case err == nil && answer.ErrorType == ErrInvalidQuery.Error():
		return Result{}, fmt.Errorf("%w: %s", ErrInvalidQuery, answer.Error)
	case err == nil && answer.Status == "error":
		return Result{}, fmt.Errorf("%s: %s", answer.ErrorType, answer.Error)
	case status/100 != 2:
		return Result{}, textErrorStatus.NewError(status)
	case err != nil || answer.Data.ResultType == "":
		return Result{}, textNotResult.NewError()
	}
	result := Result{Warnings: answer.Warnings}
	switch answer.Data.ResultType {
	case "scalar":
		scalar := &model.Scalar{}
		err, result.Value = json.Unmarshal(answer.Data.Result, scalar), scalar
	case "vector":
		var vector model.Vector
		err = json.Unmarshal(answer.Data.Result, &vector)
		if result.Value = vector; err == nil && slices.Contains(vector, nil) {
			err = textNullSample.NewError()
		}
	}
	if err != nil {
		return Result{}, textUnparsed.NewError(err)
	}
	return result, nil
}
