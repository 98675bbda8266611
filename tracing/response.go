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

// statusRecorder is a Trail as the writer of its HTTP response. It fails the trail if the status is 5xx.
// It uses the memory of the trail, so that a request needs no additional allocation.
type statusRecorder Trail

// wrapResponseWriter returns a writer that fails the trail if the status of the response is 5xx. The writer
// implements the same optional interfaces as the writers of net/http.
func (t *Trail) wrapResponseWriter(w http.ResponseWriter) http.ResponseWriter {
	t.writer = w
	r := (*statusRecorder)(t)
	switch w.(type) {
	case http1Writer:
		return http1Response{r}
	case http2Writer:
		return http2Response{r}
	case http.Flusher:
		return flushingResponse{r}
	}
	return r
}

// Header implements [http.ResponseWriter].
func (r *statusRecorder) Header() http.Header { return r.writer.Header() }

// WriteHeader implements [http.ResponseWriter].
func (r *statusRecorder) WriteHeader(status int) {
	if status >= http.StatusOK && !r.isStatusSent {
		r.isStatusSent = true
		if status >= http.StatusInternalServerError {
			(*Trail)(r).Fail()
		}
	}
	r.writer.WriteHeader(status)
}

// Write implements [http.ResponseWriter].
func (r *statusRecorder) Write(b []byte) (int, error) {
	r.isStatusSent = true
	return r.writer.Write(b)
}

// WriteString implements [io.StringWriter].
func (r *statusRecorder) WriteString(s string) (int, error) {
	r.isStatusSent = true
	return io.WriteString(r.writer, s)
}

// Unwrap implements the interface that [http.ResponseController] uses.
func (r *statusRecorder) Unwrap() http.ResponseWriter { return r.writer }

// flushingResponse also implements [http.Flusher].
type flushingResponse struct{ *statusRecorder }

func (r flushingResponse) Flush() { r.writer.(http.Flusher).Flush() }

// http1Writer contains the optional interfaces of a response with HTTP/1.
type http1Writer interface {
	http.Flusher
	http.Hijacker
	http.CloseNotifier //nolint:staticcheck // gin calls it
	io.ReaderFrom
}

type http1Response struct{ *statusRecorder }

func (r http1Response) Flush() { r.writer.(http.Flusher).Flush() }

func (r http1Response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return r.writer.(http.Hijacker).Hijack()
}

func (r http1Response) CloseNotify() <-chan bool {
	return r.writer.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // gin calls it
}

func (r http1Response) ReadFrom(src io.Reader) (int64, error) {
	r.isStatusSent = true
	return r.writer.(io.ReaderFrom).ReadFrom(src)
}

// http2Writer contains the optional interfaces of a response with HTTP/2.
type http2Writer interface {
	http.Flusher
	http.Pusher
	http.CloseNotifier //nolint:staticcheck // gin calls it
}

type http2Response struct{ *statusRecorder }

func (r http2Response) Flush() { r.writer.(http.Flusher).Flush() }

func (r http2Response) Push(target string, opts *http.PushOptions) error {
	return r.writer.(http.Pusher).Push(target, opts)
}

func (r http2Response) CloseNotify() <-chan bool {
	return r.writer.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // gin calls it
}
