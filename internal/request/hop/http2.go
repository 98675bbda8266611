package hop

import (
	"context"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"sync"
)

func (c *conn) startHTTP2(ctx context.Context) (err error) {
	t := &http.Transport{Protocols: new(http.Protocols), DisableCompression: true}
	t.Protocols.SetUnencryptedHTTP2(true) // the stream already has TLS, if the server needs it
	t.DialContext = func(context.Context, string, string) (net.Conn, error) { return c.stream, nil }
	c.http2, err = t.NewClientConn(ctx, "http", c.Address)
	return err
}

func (x *exchange) roundTripHTTP2(c *conn, sealed string) (*http.Response, error) {
	var mu sync.Mutex
	isOver := false // after an error, the connection may still deliver an interim response
	defer func() { mu.Lock(); isOver = true; mu.Unlock() }()
	trace := &httptrace.ClientTrace{Got1xxResponse: func(status int, h textproto.MIMEHeader) error {
		mu.Lock()
		defer mu.Unlock()
		if !isOver {
			x.copyInterimResponse(status, http.Header(h))
		}
		return nil
	}}
	out := x.r.WithContext(httptrace.WithClientTrace(x.ctx, trace))
	out.URL, out.Header, out.Body = new(*x.r.URL), maps.Clone(x.r.Header), nil
	out.URL.Scheme, out.URL.Host = "http", c.Address
	if path, _, _ := strings.Cut(x.r.RequestURI, "?"); !strings.HasPrefix(path, "//") {
		out.URL.Opaque = path // keeps the client's escaping
	}
	out.Header[header] = []string{sealed}
	if out.Header["User-Agent"] == nil {
		out.Header["User-Agent"] = nil // prevents the default
	}
	if x.r.ContentLength != 0 {
		x.upload.ReadCloser, x.upload.hasBegun = x.r.Body, true
		out.Body = &x.upload
	}
	return c.http2.RoundTrip(out)
}
