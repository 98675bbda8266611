package pick

import (
	"context"
	"io"
	"net/http"
	"sync"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// Transport returns a transport that sends each request to an instance of the service, together
// with the request's decisions like [tracing.Tracer.Transport]. The host of the URL does not select
// the server, but the server still receives it as the Host header. A failed request is not retried.
//
// A nil base means [http.DefaultTransport]. For https, the TLS configuration of base needs a
// ServerName. [tracing.WithMesh] receives the host of the URL, not the address of the instance.
func (s *Service) Transport(base http.RoundTripper, opts ...tracing.TransportOption) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	return &transport{service: s, next: s.tracer.Transport(&redirectTransport{base}, opts...)}
}

type transport struct {
	service *Service
	next    http.RoundTripper
}

// RoundTrip implements [http.RoundTripper]. The call ends when the response body is read to its end
// or closed.
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, call := t.service.Begin(r.Context())
	in, err := call.Pick()
	if err != nil {
		call.markRequestFailed()
		call.End()
		if r.Body != nil {
			_ = r.Body.Close() // required of a RoundTripper
		}
		return nil, err
	}
	res, err := t.next.RoundTrip(r.WithContext(context.WithValue(ctx, addressKey{}, addressOf(&in))))
	hasFailed := err != nil || res.StatusCode >= http.StatusInternalServerError
	if call.Attempted(hasFailed); hasFailed {
		call.markRequestFailed()
	}
	if err != nil {
		call.End()
		return res, err
	}
	if res.Body == nil || res.Body == http.NoBody {
		call.End()
		return res, nil
	}
	res.Body = endCallWithBody(res.Body, call)
	return res, nil
}

// CloseIdleConnections closes the idle connections of the base transport.
func (t *transport) CloseIdleConnections() { closeIdleConnections(t.next) }

func closeIdleConnections(rt http.RoundTripper) {
	if c, ok := rt.(interface{ CloseIdleConnections() }); ok {
		c.CloseIdleConnections()
	}
}

// addressKey is the context key for the address of the picked instance.
type addressKey struct{}

// redirectTransport sends a request to the picked instance. It is the innermost transport, because the other
// ones need the host name of the service.
type redirectTransport struct{ base http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t *redirectTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Host == "" {
		r.Host = r.URL.Host
	}
	r.URL.Host, _ = r.Context().Value(addressKey{}).(string)
	return t.base.RoundTrip(r)
}

// CloseIdleConnections closes the idle connections of the base transport.
func (t *redirectTransport) CloseIdleConnections() { closeIdleConnections(t.base) }

// trackedBody ends a call when the response is over.
type trackedBody struct {
	io.ReadCloser
	endCall func()
}

// endCallWithBody wraps the body of a response. The result is still an io.Writer if the body is one (an
// upgraded connection).
func endCallWithBody(b io.ReadCloser, c *Call) io.ReadCloser {
	wrapped := &trackedBody{b, sync.OnceFunc(c.End)}
	if w, ok := b.(io.Writer); ok {
		return struct {
			*trackedBody
			io.Writer
		}{wrapped, w}
	}
	return wrapped
}

// Read implements [io.Reader].
func (b *trackedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil {
		b.endCall()
	}
	return n, err
}

// Close implements [io.Closer].
func (b *trackedBody) Close() error {
	defer b.endCall()
	return b.ReadCloser.Close()
}
