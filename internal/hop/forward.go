package hop

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// flushInterval is the longest delay of a part of a body with a known length. Other bodies have none.
const flushInterval = 10 * time.Millisecond

// proxyHeaders are the headers of the load balancer that [httputil.ReverseProxy] would remove.
var proxyHeaders = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"}

// quietLog drops the proxy's messages about broken connections, which any client can cause.
var quietLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)

// Forward sends a request to the first of the peers that takes it, and copies the response to w. It calls
// check before the copy; an error of check drops the response.
//
// After an error, Forward has written no response. If the response breaks off later, Forward panics with
// [http.ErrAbortHandler], so that the client notices it.
func (l *Link) Forward(w http.ResponseWriter, r *http.Request, t Ticket, peers []Peer, check func(*http.Response) error) (err error) {
	client, body := http.NewResponseController(w), &requestBody{reader: r.Body}
	in, hasBody := r.WithContext(r.Context()), r.ContentLength != 0
	in.Body = body
	l.suspendDeadlines(client, hasBody)
	defer func() {
		l.resumeDeadlines(client, hasBody && !body.hasEnded.Load())
		if hasBody && !errors.Is(err, ErrNoPeer) {
			_ = r.Body.Close() // the transport must not read after the handler has returned
		}
	}()
	proxy := httputil.ReverseProxy{
		Rewrite: keepRequest, Transport: delivery{l, r, t, peers}, BufferPool: &buffers, FlushInterval: flushInterval, ErrorLog: quietLog,
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, cause error) { err = cause },
		ModifyResponse: func(res *http.Response) error {
			if hasBody {
				_ = client.EnableFullDuplex() // without it, the server discards the rest of the body
			}
			if l.writeTimeout > 0 && res.StatusCode != http.StatusSwitchingProtocols {
				res.Body = &timedBody{res.Body, client, l.writeTimeout}
			}
			return check(res)
		},
	}
	proxy.ServeHTTP(w, in)
	return err
}

// keepRequest undoes the changes that a proxy makes, so that the handlers of both colours get equal requests.
func keepRequest(p *httputil.ProxyRequest) {
	p.Out.URL.RawQuery = p.In.URL.RawQuery
	for _, name := range proxyHeaders {
		if values := p.In.Header[name]; values != nil {
			p.Out.Header[name] = values
		}
	}
	if strings.EqualFold(p.Out.Header.Get("Upgrade"), "h2c") { // later requests must not bypass this process
		p.Out.Header.Del("Upgrade")
		p.Out.Header.Del("Connection")
	}
}

// suspendDeadlines leaves the server's timeouts to the peer, whose handler may extend them.
func (l *Link) suspendDeadlines(client *http.ResponseController, isReading bool) {
	if l.readTimeout > 0 && isReading {
		_ = client.SetReadDeadline(time.Time{}) // after an error, the server's deadline stays
	}
	if l.writeTimeout > 0 {
		_ = client.SetWriteDeadline(time.Time{})
	}
}

func (l *Link) resumeDeadlines(client *http.ResponseController, isReading bool) {
	if l.readTimeout > 0 && isReading {
		_ = client.SetReadDeadline(time.Now().Add(l.readTimeout))
	}
	if l.writeTimeout > 0 {
		_ = client.SetWriteDeadline(time.Now().Add(l.writeTimeout))
	}
}

// requestBody keeps a body open for the handler of this process, in case no peer takes the request.
type requestBody struct {
	reader   io.Reader
	hasEnded atomic.Bool
}

// Read implements [io.Reader].
func (b *requestBody) Read(p []byte) (int, error) {
	if b.hasEnded.Load() { // the transport reads once more, possibly after the body is closed
		return 0, io.EOF
	}
	n, err := b.reader.Read(p)
	b.hasEnded.Store(errors.Is(err, io.EOF))
	return n, err
}

// Close implements [io.Closer]. It does nothing.
func (*requestBody) Close() error { return nil }

// timedBody limits the time in which the client must take each part of a response.
type timedBody struct {
	io.ReadCloser
	client *http.ResponseController
	limit  time.Duration
}

// Read implements [io.Reader].
func (b *timedBody) Read(p []byte) (int, error) {
	_ = b.client.SetWriteDeadline(time.Time{})
	n, err := b.ReadCloser.Read(p)
	_ = b.client.SetWriteDeadline(time.Now().Add(b.limit))
	return n, err
}

const bufferBytes = 32 << 10

type bufferPool struct{ pool sync.Pool }

var buffers bufferPool

// Get implements [httputil.BufferPool].
func (p *bufferPool) Get() []byte {
	if b, ok := p.pool.Get().(*[bufferBytes]byte); ok {
		return b[:]
	}
	return make([]byte, bufferBytes)
}

// Put implements [httputil.BufferPool].
func (p *bufferPool) Put(b []byte) { p.pool.Put((*[bufferBytes]byte)(b)) }
