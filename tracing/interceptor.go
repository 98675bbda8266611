package tracing

import (
	"bufio"
	"io"
	"net"
	"net/http"
)

// interceptor calls a function before it sends the final header of a response. It has the optional
// interfaces that frameworks expect.
type interceptor struct {
	http.ResponseWriter
	// beforeHeader returns false to drop the handler's response.
	beforeHeader        func(status int) bool
	hasBegun, isDropped bool
}

// begin reports whether the handler's response is sent.
func (w *interceptor) begin(status int) bool {
	if !w.hasBegun && status >= http.StatusOK {
		w.hasBegun = true
		w.isDropped = !w.beforeHeader(status)
	}
	return !w.isDropped
}

// finish covers a handler that has written nothing. w may be nil.
func (w *interceptor) finish() {
	if w != nil {
		w.begin(http.StatusOK)
	}
}

// WriteHeader implements [http.ResponseWriter].
func (w *interceptor) WriteHeader(status int) {
	if w.begin(status) {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w *interceptor) body() io.Writer {
	if w.begin(http.StatusOK) {
		return w.ResponseWriter
	}
	return io.Discard
}

// Write implements [http.ResponseWriter].
func (w *interceptor) Write(b []byte) (int, error) { return w.body().Write(b) }

// ReadFrom implements [io.ReaderFrom].
func (w *interceptor) ReadFrom(src io.Reader) (int64, error) { return io.Copy(w.body(), src) }

// Flush implements [http.Flusher].
func (w *interceptor) Flush() {
	if w.begin(http.StatusOK) {
		_ = http.NewResponseController(w.ResponseWriter).Flush() // the next write fails too
	}
}

// Hijack implements [http.Hijacker].
func (w *interceptor) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(w.ResponseWriter).Hijack()
}

// CloseNotify implements the interface that gin uses.
func (w *interceptor) CloseNotify() <-chan bool {
	if n, ok := w.ResponseWriter.(interface{ CloseNotify() <-chan bool }); ok {
		return n.CloseNotify()
	}
	return nil
}

// Unwrap implements the interface that [http.ResponseController] uses.
func (w *interceptor) Unwrap() http.ResponseWriter { return w.ResponseWriter }
