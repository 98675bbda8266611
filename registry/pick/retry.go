package pick

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"

	"github.com/bluegreen-go/bluegreen/registry"
)

// maxAttempts is the number of instances to which one request tries to connect.
const maxAttempts = 5

// guardMetadataKey marks an instance without the SDK whose metadata a guard writes.
const guardMetadataKey = "bg.guard"

func isFailure(res *http.Response, err error) bool {
	return err != nil || res.StatusCode >= http.StatusInternalServerError
}

// isDialError reports whether a request failed before it had a connection, so no server has seen it.
func isDialError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

// send sends a request to the first instance that accepts a connection.
func (t *transport) send(ctx context.Context, call *Call, r *http.Request) (*http.Response, error) {
	var tried []string
	in, err := call.Pick()
	for hasInstance := err == nil; hasInstance; {
		attempt := r.WithContext(context.WithValue(ctx, addressKey{}, addressOf(&in)))
		var body *attemptBody
		if r.Body != nil && r.Body != http.NoBody {
			body = &attemptBody{body: r.Body}
			attempt.Body = body
		}
		if call.call != nil {
			call.call.SetTarget(t.service.name+r.URL.Path, in.Metadata[registry.KeyProto] != "" && in.Metadata[guardMetadataKey] == "")
		}
		var res *http.Response
		res, err = t.next.RoundTrip(attempt)
		call.Attempted(isFailure(res, err))
		if !isDialError(err) || ctx.Err() != nil || !body.withdraw() {
			body.commit()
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

// attemptBody lends the body of a request to one attempt. A transport closes the body even if it
// cannot connect, so Close takes effect only when no other attempt can follow.
type attemptBody struct {
	body io.ReadCloser

	mu                                 sync.Mutex
	isCommitted, isWithdrawn, isClosed bool
}

// Read implements [io.Reader].
func (b *attemptBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	isOver := b.isWithdrawn || b.isClosed
	b.isCommitted = b.isCommitted || !isOver
	b.mu.Unlock()
	if isOver {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.body.Read(p)
}

// Close implements [io.Closer].
func (b *attemptBody) Close() error {
	b.mu.Lock()
	isDue := b.isCommitted && !b.isClosed
	b.isClosed = true
	b.mu.Unlock()
	if isDue {
		return b.body.Close()
	}
	return nil
}

// withdraw takes the body back for another attempt. It returns false if this attempt has read from it.
func (b *attemptBody) withdraw() bool {
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isWithdrawn = !b.isCommitted
	return b.isWithdrawn
}

// commit leaves the body to this attempt.
func (b *attemptBody) commit() {
	if b == nil {
		return
	}
	b.mu.Lock()
	isDue := b.isClosed && !b.isCommitted
	b.isCommitted = true
	b.mu.Unlock()
	if isDue {
		_ = b.body.Close() // the transport has already got its result
	}
}
