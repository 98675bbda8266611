package nacosprobe

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

const (
	probeTimeout = 2 * time.Second  // of one check
	resultTTL    = 10 * time.Second // how long a result is valid, and the minimum time between two checks
)

// Prober checks why servers are unavailable, one check at a time. Its methods may be called
// concurrently.
type Prober struct {
	target Target
	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu         sync.Mutex
	closed     bool
	probedAt   time.Time
	lastResult *probeResult
}

// probeResult is one check with its result.
type probeResult struct {
	done chan struct{} // closed when err is set
	err  error
}

// New returns a prober. It connects only when there is an error to explain.
func New(target Target) *Prober {
	p := &Prober{target: target}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// diagnosedError is an error of nacos-sdk-go together with the result of a check.
type diagnosedError struct{ cause, diagnosis error }

func (e *diagnosedError) Error() string { return e.Message().String() }

// Message returns the text of the error in the form that the panel translates.
func (e *diagnosedError) Message() message.Message {
	if isNotConnected(e.cause) {
		return message.OfError(e.diagnosis)
	}
	return message.WithDetail.New(e.diagnosis, message.OfError(e.cause).InOneLine())
}

// errNoResponse is for servers that accept connections, because their operating system does, but do not
// respond to requests.
var errNoResponse = message.DeclareError("nacos.no-response.v2", "the server accepts connections but does not respond; it may be hung or still starting")

// isNotConnected reports whether err is nacos-sdk-go's error for a client without a connection. Its
// text contains no information about the server.
func isNotConnected(err error) bool { return strings.Contains(err.Error(), "client not connected") }

// Unwrap omits the diagnosis: a failed login of the check does not make the error a refusal.
func (e *diagnosedError) Unwrap() error { return e.cause }

// Explain adds the result of a check to an error. It waits for the check until ctx ends at most. A
// later result is used for the next error. A refusal has its cause already, and starts no check.
func (p *Prober) Explain(ctx context.Context, err error) error {
	if err == nil || errors.Is(err, context.Canceled) || refusal.ClassOf(err) != refusal.None {
		return err
	}
	l := p.latestProbe()
	if l == nil {
		return err
	}
	select {
	case <-l.done:
	case <-ctx.Done():
		select {
		case <-l.done:
		default:
			return err
		}
	}
	switch {
	case l.err != nil:
		return &diagnosedError{cause: err, diagnosis: l.err}
	case isNotConnected(err):
		return &diagnosedError{cause: err, diagnosis: errNoResponse}
	}
	return err
}

// latestProbe returns the latest check, and starts a new one if the latest is too old.
func (p *Prober) latestProbe() *probeResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.target.Servers) == 0 {
		return nil
	}
	if p.lastResult != nil && time.Since(p.probedAt) < resultTTL {
		return p.lastResult
	}
	l := &probeResult{done: make(chan struct{})}
	p.lastResult, p.probedAt = l, time.Now()
	p.wg.Go(func() {
		defer close(l.done)
		ctx, cancel := context.WithTimeout(p.ctx, probeTimeout)
		defer cancel()
		l.err = diagnose(ctx, p.target)
	})
	return l
}

// Close stops a running check. It may be called several times.
func (p *Prober) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.cancel()
	p.wg.Wait()
}
