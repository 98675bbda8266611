package pick

import (
	"net/http"
	"sync/atomic"
)

// addressKey is the context key for the address of the picked instance.
type addressKey struct{}

// redirectTransport sends a request to the picked instance. It is the innermost transport, because the other
// ones need the host name of the service.
type redirectTransport struct {
	base   http.RoundTripper
	direct atomic.Pointer[http.Transport] // base without its proxy; nil until a request needs it
}

// RoundTrip implements [http.RoundTripper].
func (t *redirectTransport) RoundTrip(named *http.Request) (*http.Response, error) {
	r := named.WithContext(named.Context()) // shares the trailers, which the caller sets at the end of the body
	r.URL, r.Header = new(*named.URL), named.Header.Clone()
	if r.Host == "" {
		r.Host = r.URL.Host
	}
	r.URL.Host, _ = r.Context().Value(addressKey{}).(string)
	base, ok := t.base.(*http.Transport)
	if !ok || usesProxy(base, named) || !usesProxy(base, r) {
		return t.base.RoundTrip(r)
	}
	if t.direct.Load() == nil { // NO_PROXY names the service, but base would see only the address
		direct := base.Clone()
		direct.Proxy = nil
		t.direct.CompareAndSwap(nil, direct)
	}
	return t.direct.Load().RoundTrip(r)
}

// SelectsInstance keeps the transport of package tracing from routing by DNS names.
func (*redirectTransport) SelectsInstance(string) bool { return true }

func usesProxy(t *http.Transport, r *http.Request) bool {
	if t.Proxy == nil {
		return false
	}
	proxy, err := t.Proxy(r)
	return proxy != nil || err != nil // the transport reports the error
}

// CloseIdleConnections closes the idle connections of the base transport.
func (t *redirectTransport) CloseIdleConnections() {
	closeIdleConnections(t.base)
	if direct := t.direct.Load(); direct != nil {
		direct.CloseIdleConnections()
	}
}
