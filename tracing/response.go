package tracing

import (
	"bufio"
	"io"
	"net"
	"net/http"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// failureCountingPartName is the name of the part that processes have if they count failed requests, see
// [sdk.Counter.Failed].
const failureCountingPartName = "failures"

// countFailures adds the part to the client, once for all middlewares.
func (t *Tracer) countFailures() {
	t.countFailuresOnce.Do(func() {
		t.client.AddPart(failureCountingPartName, sdk.PartFunc(func(*sdk.Channel) []string { return nil }))
	})
}

// statusRecorder is a Trail as the writer of its HTTP response. It records the status.
// It uses the memory of the trail, so that a request needs no additional allocation.
type statusRecorder Trail

// claimResponse makes w the response of the request, and reports whether it did. It does nothing if
// an outer handler already serves the request.
func (t *Trail) claimResponse(w http.ResponseWriter) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.writer != nil || t.activity != nil || t.hasEnded {
		return false
	}
	t.writer = w
	return true
}

// responseWriter returns a writer that records the status of the claimed response. The writer
// implements the same optional interfaces as the writers of net/http.
func (t *Trail) responseWriter() http.ResponseWriter {
	r := (*statusRecorder)(t)
	switch t.writer.(type) {
	case http1Writer:
		return http1Response{r}
	case http2Writer:
		return http2Response{r}
	case http.Flusher:
		return flushingResponse{r}
	}
	return r
}

// recordStatus keeps the first final status.
func (r *statusRecorder) recordStatus(status int) {
	if r.status == 0 && status >= http.StatusOK {
		r.status = status
	}
}

// Header implements [http.ResponseWriter].
func (r *statusRecorder) Header() http.Header { return r.writer.Header() }

// WriteHeader implements [http.ResponseWriter].
func (r *statusRecorder) WriteHeader(status int) {
	r.recordStatus(status)
	r.writer.WriteHeader(status)
}

// Write implements [http.ResponseWriter].
func (r *statusRecorder) Write(b []byte) (int, error) {
	r.recordStatus(http.StatusOK)
	return r.writer.Write(b)
}

// WriteString implements [io.StringWriter].
func (r *statusRecorder) WriteString(s string) (int, error) {
	r.recordStatus(http.StatusOK)
	return io.WriteString(r.writer, s)
}

// Unwrap implements the interface that [http.ResponseController] uses.
func (r *statusRecorder) Unwrap() http.ResponseWriter { return r.writer }

// flushingResponse also implements [http.Flusher].
type flushingResponse struct{ *statusRecorder }

func (r flushingResponse) Flush() { r.flush() }

// http1Writer contains the optional interfaces of a response with HTTP/1.
type http1Writer interface {
	http.Flusher
	http.Hijacker
	http.CloseNotifier //nolint:staticcheck // gin calls it
	io.ReaderFrom
}

type http1Response struct{ *statusRecorder }

func (r http1Response) Flush() { r.flush() }

func (r http1Response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return r.writer.(http.Hijacker).Hijack()
}

func (r http1Response) CloseNotify() <-chan bool {
	return r.writer.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // gin calls it
}

func (r http1Response) ReadFrom(src io.Reader) (int64, error) {
	r.recordStatus(http.StatusOK)
	return r.writer.(io.ReaderFrom).ReadFrom(src)
}

// http2Writer contains the optional interfaces of a response with HTTP/2.
type http2Writer interface {
	http.Flusher
	http.Pusher
	http.CloseNotifier //nolint:staticcheck // gin calls it
}

type http2Response struct{ *statusRecorder }

func (r http2Response) Flush() { r.flush() }

func (r http2Response) Push(target string, opts *http.PushOptions) error {
	return r.writer.(http.Pusher).Push(target, opts)
}

func (r http2Response) CloseNotify() <-chan bool {
	return r.writer.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // gin calls it
}
