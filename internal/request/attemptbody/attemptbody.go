// Package attemptbody lets an HTTP request try another server after a failed connection, without a copy
// of its body.
package attemptbody

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
)

// Send makes one attempt. isUnsent means that no server has seen the request, and that its body is unread and open.
//
// A dial error alone does not prove that. If a server ends during a GET, [http.Transport] sends the request
// again, and returns only the error of that second connection.
func Send(transport http.RoundTripper, r *http.Request) (res *http.Response, isUnsent bool, err error) {
	var isWritten atomic.Bool
	attempt := r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{WroteHeaders: func() { isWritten.Store(true) }}))
	var body *lentBody // its methods withdraw and commit accept nil
	if r.Body != nil && r.Body != http.NoBody {
		body = &lentBody{body: r.Body}
		attempt.Body = body
	}
	res, err = transport.RoundTrip(attempt)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" && !isWritten.Load() && r.Context().Err() == nil && body.withdraw() {
		return nil, true, err
	}
	body.commit()
	return res, false, err
}

// lentBody lends the body of a request to one attempt. A transport closes the body even if it
// cannot connect, so Close takes effect only when no other attempt can follow.
type lentBody struct {
	body io.ReadCloser

	mu                                 sync.Mutex
	isCommitted, isWithdrawn, isClosed bool
}

// Read implements [io.Reader].
func (b *lentBody) Read(p []byte) (int, error) {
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
func (b *lentBody) Close() error {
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
func (b *lentBody) withdraw() bool {
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isWithdrawn = !b.isCommitted
	return b.isWithdrawn
}

// commit leaves the body to this attempt.
func (b *lentBody) commit() {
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
