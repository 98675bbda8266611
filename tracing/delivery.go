package tracing

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// fate says what has become of an HTTP response. The first one after delivered stays.
type fate uint8

const (
	delivered   fate = iota // so far
	clientLeft              // before the first bytes were sent
	abandoned               // the client has left after the first bytes, while the handler was not writing
	interrupted             // the same during a write; the duration then says nothing about the code
	cut                     // the server could not send the whole response
)

// delivery finds out whether a response reaches its client. net/http sends the last bytes after the handler has
// returned, and reports no error for them. The zero delivery watches nothing.
type delivery struct {
	client context.Context // of the request
	// deadline is that for writes, since processStart; 0: none. An outer handler may have lifted it unseen.
	deadline time.Duration
	length   int64 // from Content-Length; 0: unknown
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

// maxResetDelay is how long after its write deadline an HTTP/2 server may reset a stream.
const maxResetDelay = time.Second

// forgetLiftedDeadline is for an HTTP/2 stream that was open until now. That disproves a deadline that has passed.
func (r *response) forgetLiftedDeadline() {
	r.trail.mu.Lock()
	defer r.trail.mu.Unlock()
	if r.deadline != 0 && time.Since(processStart) > r.deadline+maxResetDelay {
		r.deadline = 0
	}
}

// readLength reads the header before an outer handler, such as one that compresses, can change it.
func (r *response) readLength() {
	if values := r.Header()["Content-Length"]; r.client != nil && len(values) > 0 {
		r.length, _ = strconv.ParseInt(values[0], 10, 64) // net/http ignores an invalid value too
	}
}

// isWatched reports whether the fate of the response is still open.
func (r *response) isWatched() bool { return r.client != nil && r.fate == delivered }

// checkClient records the fate of a response whose request was cancelled.
func (r *response) checkClient() {
	switch {
	case !r.isWatched() || !outcome.IsCanceled(r.client):
	case r.isHTTP2 && r.isPastDeadline(): // with HTTP/2, the deadline cancels the context too
		r.fate = cut
	case r.isSending:
		r.fate = abandoned
	default:
		r.fate = clientLeft
	}
}

// beginSending records that the server is about to send bytes while the handler still runs.
func (r *response) beginSending() {
	if r.checkClient(); !r.isWatched() || r.isSending {
		return
	}
	isInTime := !r.isPastDeadline()
	r.trail.mu.Lock() // calls that end in other goroutines read isSending
	defer r.trail.mu.Unlock()
	r.isSending, r.hasBegunInTime = true, isInTime
}

// recordWrite records the result of a write of size bytes, of which the server has taken n.
func (r *response) recordWrite(size, n int, err error) {
	r.isTooLong = r.isTooLong || r.length > 0 && int64(r.size+size) > r.length
	r.size += n
	isRefused := r.isTooLong || errors.Is(err, http.ErrContentLength) || errors.Is(err, http.ErrBodyNotAllowed)
	if err != nil && !isRefused || err == nil && size >= serverBufferBytes {
		r.recordSend(err)
	}
}

// recordFlush records the result of a flush.
func (r *response) recordFlush(err error) {
	switch {
	case !r.isWatched(), errors.Is(err, http.ErrNotSupported):
	case r.mayHideFlushError() && r.isPastDeadline():
		r.fate = cut
	default:
		r.recordSend(err)
	}
}

// mayHideFlushError reports whether a flush may have failed behind an outer handler whose Flush returns no error.
// The server cancels the request then.
func (r *response) mayHideFlushError() bool {
	_, returnsErrors := r.writer.(interface{ FlushError() error })
	return !returnsErrors && outcome.IsCanceled(r.client)
}

// recordSend records the result of a write to the connection.
func (r *response) recordSend(err error) {
	if !r.isWatched() {
		return
	}
	if r.isHTTP2 && r.isSending {
		r.forgetLiftedDeadline()
	}
	switch {
	case err == nil:
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, http.ErrHandlerTimeout), r.isHTTP2 && r.isPastDeadline():
		r.fate = cut
	case r.isSending:
		r.fate = interrupted
	default:
		r.fate = clientLeft
	}
}

// isWriteError reports whether an error of [io.ReaderFrom] comes from the connection, and not from the source.
// net/http does not cancel the request for an error of sendfile.
func isWriteError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || op.Op != "readfrom" {
		return ok && op.Op == "write"
	}
	switch cause := op.Err.(type) { //nolint:errorlint // an error of the source may wrap anything
	case *net.OpError:
		return cause.Op == "write"
	case *os.SyscallError:
		return !errors.Is(cause, syscall.EIO)
	}
	return op.Err == os.ErrDeadlineExceeded //nolint:errorlint // the same
}

// hasLostClient reports whether the client has left after the first bytes were sent.
func (r *response) hasLostClient() bool { return r.fate == abandoned || r.fate == interrupted }

// mayAbort reports whether [http.ErrAbortHandler] is no fault of the handler. With that panic,
// [net/http/httputil.ReverseProxy] ends each response whose client has left.
func (r *response) mayAbort() bool {
	r.checkClient()
	return r.hasLostClient()
}

// resultOfAbort returns the result of a request that [response.mayAbort].
func (r *response) resultOfAbort() Result {
	r.fate = interrupted // a proxy writes for as long as its client stays
	return resultOfStatus(r.status)
}

// finalFate returns the fate of a response whose handler has returned.
func (r *response) finalFate(method string) fate {
	if r.status == 0 {
		r.readLength()
	}
	hasLength := r.length > 0 && method != http.MethodHead && r.status != http.StatusNoContent && r.status != http.StatusNotModified
	missing := r.length - int64(r.size)
	isOpenStream := r.hasBegunInTime && r.hasFlushed && !hasLength // it may end in any way
	isComplete := r.hasBegunInTime && hasLength && missing == 0
	r.checkClient()
	switch {
	case r.isHijacked, isComplete, isOpenStream && r.fate == cut:
		return delivered
	case r.isHTTP2 && r.isTooLong && hasLength && missing != 0 && r.fate != clientLeft: // the client resets such a stream
		return cut
	case r.fate != delivered, isOpenStream:
		return r.fate
	case hasLength && missing > 0, r.isPastDeadline() && !r.canStillSend():
		return cut
	}
	return delivered
}

// canStillSend reports whether an outer handler has lifted the deadline. Only a flush shows that.
func (r *response) canStillSend() bool {
	if r.status == 0 { // a flush would set it, and an outer handler may still want to
		return false
	}
	return http.NewResponseController(r.writer).Flush() == nil && !r.mayHideFlushError()
}

// result returns the result of a request whose handler has returned.
func (r *response) result(method string) Result {
	result, f := resultOfStatus(r.status), r.finalFate(method)
	result.IsCanceled, result.IsCut = f == clientLeft, f == cut
	if result.IsCut {
		r.fate = cmp.Or(r.fate, cut)
		r.trail.RecordError(errCutResponse)
	}
	return result
}

// isCutMidway reports whether a response that was cut counts under [outcome.Kind.Midway].
func (r *response) isCutMidway() bool {
	return r.hasBegunInTime && r.length == 0 || r.isHTTP2 && r.isTooLong
}

var errCutResponse = errors.New("the response was not sent whole: its body does not match Content-Length, or its write deadline had passed")
