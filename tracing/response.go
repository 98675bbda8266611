package tracing

import (
	"bufio"
	"io"
	"net"
	"net/http"
)

// serverBufferBytes is the size from which net/http sends a response while its handler still runs.
const serverBufferBytes = 4 << 10

// response is the only wrapper of an [http.ResponseWriter] in this package. Handlers get it through
// withInterfaces. Each hook may be nil.
type response struct {
	writer       http.ResponseWriter
	trail        *Trail                // becomes a stream if the response is sent in parts
	beforeHeader func(status int) bool // returns false to drop the handler's response
	onHijack     func(net.Conn)

	status, size int // status is 0 until the final header; size counts the bytes that the server has taken
	isDropped    bool

	// Only the response of a trail uses these.
	isHTTP2, isHijacked bool
	isSending           bool // the server has begun to send to a client that waited
	hasBegunInTime      bool // it has done so before the write deadline
	hasFlushed          bool
	isTooLong           bool // the handler has written more than Content-Length
	fate                fate
	delivery
}

// claimResponse makes w the response of the request, and reports whether it did. It does nothing if
// an outer handler already serves the request.
func (t *Trail) claimResponse(w http.ResponseWriter, r *http.Request) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.response.writer != nil || t.activity != nil || t.hasEnded {
		return false
	}
	t.response = response{writer: w, trail: t, isHTTP2: r.ProtoMajor >= 2, delivery: newDelivery(r.Context())}
	return true
}

// withInterfaces returns r with the optional interfaces of the writer that it wraps. It does not allocate.
func (r *response) withInterfaces() http.ResponseWriter {
	flushing := flushingResponse{r}
	switch r.writer.(type) {
	case http1Writer:
		return http1Response{hijackingResponse{flushing}}
	case http2Writer:
		return http2Response{flushing}
	case http.Hijacker:
		return hijackingResponse{flushing}
	}
	if _, canUnwrap := r.writer.(interface{ Unwrap() http.ResponseWriter }); canUnwrap && r.onHijack != nil {
		return hijackingResponse{flushing} // an http.ResponseController must not bypass the hook
	}
	if _, canFlush := r.writer.(http.Flusher); canFlush {
		return flushing
	}
	return r
}

// begin keeps the first final status, and reports whether the handler's response is sent.
func (r *response) begin(status int) bool {
	if r.status == 0 && status >= http.StatusOK {
		r.status = status
		r.readLength()
		r.isDropped = r.beforeHeader != nil && !r.beforeHeader(status)
	}
	return !r.isDropped
}

// body returns the writer for the next n bytes.
func (r *response) body(n int) io.Writer {
	if !r.begin(http.StatusOK) {
		return io.Discard
	}
	if r.size+n >= serverBufferBytes {
		r.markStream()
	}
	return r.writer
}

func (r *response) markStream() {
	if r.trail != nil {
		r.trail.isStream.Store(true)
		r.beginSending()
	}
}

// Header implements [http.ResponseWriter].
func (r *response) Header() http.Header { return r.writer.Header() }

// WriteHeader implements [http.ResponseWriter].
func (r *response) WriteHeader(status int) {
	if r.begin(status) {
		r.writer.WriteHeader(status)
	}
}

// Write implements [http.ResponseWriter].
func (r *response) Write(b []byte) (int, error) {
	recordErrorBody(r, b)
	n, err := r.body(len(b)).Write(b)
	r.recordWrite(len(b), n, err)
	return n, err
}

// WriteString implements [io.StringWriter].
func (r *response) WriteString(s string) (int, error) {
	recordErrorBody(r, s)
	n, err := io.WriteString(r.body(len(s)), s)
	r.recordWrite(len(s), n, err)
	return n, err
}

// FlushError implements the interface that [http.ResponseController] uses.
func (r *response) FlushError() error {
	if !r.begin(http.StatusOK) {
		return nil
	}
	r.hasFlushed = true
	r.markStream()
	err := http.NewResponseController(r.writer).Flush()
	r.recordFlush(err)
	return err
}

// Unwrap implements the interface that [http.ResponseController] uses.
func (r *response) Unwrap() http.ResponseWriter { return r.writer }

type flushingResponse struct{ *response }

func (r flushingResponse) Flush() { _ = r.FlushError() }

type hijackingResponse struct{ flushingResponse }

func (r hijackingResponse) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := http.NewResponseController(r.writer).Hijack()
	r.isHijacked = r.isHijacked || err == nil
	if err == nil && r.onHijack != nil {
		r.onHijack(conn)
	}
	return conn, buffered, err
}

// http1Writer contains the optional interfaces of a response with HTTP/1.
type http1Writer interface {
	http.Flusher
	http.Hijacker
	http.CloseNotifier //nolint:staticcheck // gin calls it
}

type http1Response struct{ hijackingResponse }

func (r http1Response) CloseNotify() <-chan bool {
	return r.writer.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // gin calls it
}

// ReadFrom first waits for one byte, because a source that fails at once leaves the status open. The server
// copies the rest, possibly with sendfile.
func (r http1Response) ReadFrom(src io.Reader) (int64, error) {
	first, err := io.Copy(r.response, io.LimitReader(src, 1))
	if err != nil || first == 0 {
		return first, err
	}
	r.markStream()
	rest, err := io.Copy(r.body(0), src)
	if r.size += int(rest); isWriteError(err) { // after an error of the source, the body is short
		r.recordSend(err)
	}
	return first + rest, err
}

// http2Writer contains the optional interfaces of a response with HTTP/2.
type http2Writer interface {
	http.Flusher
	http.Pusher
	http.CloseNotifier //nolint:staticcheck // gin calls it
}

type http2Response struct{ flushingResponse }

func (r http2Response) Push(target string, opts *http.PushOptions) error {
	return r.writer.(http.Pusher).Push(target, opts)
}

func (r http2Response) CloseNotify() <-chan bool {
	return r.writer.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // gin calls it
}
