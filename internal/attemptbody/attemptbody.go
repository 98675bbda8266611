// Package attemptbody lets an HTTP request try another server after a failed connection, without a copy
// of its body.
package attemptbody

import (
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
)

// IsDialError reports whether a request failed before it had a connection, so no server has seen it.
func IsDialError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

// Lend wraps the body of an attempt, which must be a copy of the request. It returns nil if there is no
// body. Call Withdraw or Commit after the attempt; both accept nil.
func Lend(attempt *http.Request) *Body {
	if attempt.Body == nil || attempt.Body == http.NoBody {
		return nil
	}
	b := &Body{body: attempt.Body}
	attempt.Body = b
	return b
}

// Body lends the body of a request to one attempt. A transport closes the body even if it
// cannot connect, so Close takes effect only when no other attempt can follow.
type Body struct {
	body io.ReadCloser

	mu                                 sync.Mutex
	isCommitted, isWithdrawn, isClosed bool
}

// Read implements [io.Reader].
func (b *Body) Read(p []byte) (int, error) {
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
func (b *Body) Close() error {
	b.mu.Lock()
	isDue := b.isCommitted && !b.isClosed
	b.isClosed = true
	b.mu.Unlock()
	if isDue {
		return b.body.Close()
	}
	return nil
}

// Withdraw takes the body back for another attempt. It returns false if this attempt has read from it.
func (b *Body) Withdraw() bool {
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isWithdrawn = !b.isCommitted
	return b.isWithdrawn
}

// Commit leaves the body to this attempt.
func (b *Body) Commit() {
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
