package tracing

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// fate says what has become of an HTTP response.
type fate uint8

const (
	delivered  fate = iota // so far
	clientLeft             // before it had the whole response
	cut                    // the server could not send the whole response
)

// delivery finds out whether a response reaches its client. net/http sends the last bytes after the handler has
// returned, and reports no error for them. The zero delivery watches nothing.
type delivery struct {
	client   context.Context // of the request
	deadline time.Duration   // for writes, since processStart; 0: none
	length   int64           // from Content-Length; 0: unknown
}

func newDelivery(ctx context.Context) delivery {
	d := delivery{client: ctx}
	if server, ok := ctx.Value(http.ServerContextKey).(*http.Server); ok && server.WriteTimeout > 0 {
		d.deadline = time.Since(processStart) + server.WriteTimeout
	}
	return d
}

// SetWriteDeadline implements the interface that [http.ResponseController] uses.
func (r *response) SetWriteDeadline(deadline time.Time) error {
	err := http.NewResponseController(r.writer).SetWriteDeadline(deadline)
	if err != nil || r.trail == nil {
		return err
	}
	r.trail.mu.Lock() // another goroutine may set a deadline to end a write
	defer r.trail.mu.Unlock()
	if r.deadline = 0; !deadline.IsZero() {
		r.deadline = deadline.Sub(processStart)
	}
	return nil
}

func (r *response) isPastDeadline() bool {
	r.trail.mu.Lock()
	defer r.trail.mu.Unlock()
	return r.deadline != 0 && time.Since(processStart) > r.deadline
}

// readLength reads the header before an outer handler, such as one that compresses, can change it.
func (r *response) readLength() {
	if values := r.Header()["Content-Length"]; r.client != nil && len(values) > 0 {
		r.length, _ = strconv.ParseInt(values[0], 10, 64) // net/http ignores an invalid value too
	}
}

// beginSending records that the server sends bytes while the handler still runs.
func (r *response) beginSending() {
	if r.client != nil && !r.isSending {
		r.isSending, r.fate = true, r.fateOfNextWrite()
	}
}

// fateOfNextWrite returns what would become of bytes that the server sends now.
func (r *response) fateOfNextWrite() fate {
	hasLeft := outcome.IsCanceled(r.client)
	switch {
	case hasLeft && !r.isHTTP2: // with HTTP/2, the deadline cancels the context too
		return clientLeft
	case r.isPastDeadline():
		return cut
	case hasLeft:
		return clientLeft
	}
	return delivered
}

// recordWrite records the result of a write. A stream may end in any way once it has begun.
func (r *response) recordWrite(err error) {
	isStream := r.isSending && r.length == 0
	switch {
	case err == nil, r.client == nil, r.fate != delivered, isStream, errors.Is(err, http.ErrBodyNotAllowed):
	case errors.Is(err, http.ErrContentLength), errors.Is(err, http.ErrHandlerTimeout), r.isPastDeadline():
		r.fate = cut
	default:
		r.fate = clientLeft
	}
}

// finalFate returns the fate of a response whose handler has returned.
func (r *response) finalFate(method string) fate {
	if r.status == 0 {
		r.readLength()
	}
	hasBody := method != http.MethodHead && r.status != http.StatusNoContent && r.status != http.StatusNotModified
	isShort := hasBody && int64(r.size) < r.length
	switch {
	case r.isHijacked:
		return delivered
	case r.fate != delivered, r.isSending && !isShort:
		return r.fate
	}
	if f := r.fateOfNextWrite(); f != delivered || !isShort {
		return f
	}
	return cut
}

// result returns the result of a request whose handler has returned.
func (r *response) result(method string) Result {
	result, f := resultOfStatus(r.status), r.finalFate(method)
	result.IsCanceled, result.IsCut = f == clientLeft, f == cut
	if result.IsCut {
		r.trail.RecordError(errCutResponse)
	}
	return result
}

var errCutResponse = errors.New("the response was not sent whole: its body does not match Content-Length, or its write deadline had passed")
