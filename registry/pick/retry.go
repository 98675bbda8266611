package pick

import (
	"context"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/attemptbody"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// maxAttempts is the number of instances to which one request tries to connect.
const maxAttempts = 5

// guardMetadataKey marks an instance without the SDK whose metadata a guard writes.
const guardMetadataKey = "bg.guard"

func isFailure(res *http.Response, err error) bool {
	return err != nil || res.StatusCode >= http.StatusInternalServerError
}

func resultOfAttempt(ctx context.Context, res *http.Response, err error) tracing.Result {
	if err != nil { // it may be any cause of the cancellation, such as the error of an errgroup
		return tracing.Result{Failed: true, IsCanceled: outcome.IsCanceled(ctx)}
	}
	return tracing.Result{Failed: isFailure(res, nil), Code: outcome.StatusCode(res.StatusCode)}
}

// send sends a request to the first instance that accepts a connection.
func (t *transport) send(ctx context.Context, call *Call, r *http.Request) (*http.Response, error) {
	var tried []string
	in, err := call.Pick()
	for hasInstance := err == nil; hasInstance; {
		attempt := r.WithContext(context.WithValue(ctx, addressKey{}, addressOf(&in)))
		if call.call != nil {
			call.call.SetPath(r.URL.Path)
			call.call.SetTarget(t.service.name, in.Metadata[registry.KeyProto] != "" && in.Metadata[guardMetadataKey] == "")
		}
		res, isUnsent, sendErr := attemptbody.Send(t.next, attempt)
		if call.call != nil {
			call.call.AttemptedWith(resultOfAttempt(ctx, res, sendErr), sendErr)
		}
		if err = sendErr; !isUnsent {
			return res, err
		}
		tried = append(tried, addressOf(&in))
		next, pickErr := call.pickExcept(tried)
		in, hasInstance = next, pickErr == nil && len(tried) < maxAttempts
	}
	if r.Body != nil {
		_ = r.Body.Close() // required of a RoundTripper
	}
	return nil, err
}
