package differential

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// httpExchange describes a request and its handler.
type httpExchange struct {
	behaviour
	method, target                 string
	header, answerHeader           http.Header
	bodyBytes, answerBytes, status int
	isChunked, expectsContinue     bool
}

func drawHTTPExchange(seed int) httpExchange {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	someOf := func(lines ...string) http.Header {
		h := http.Header{}
		for _, line := range lines {
			if name, value, hasValue := strings.Cut(line, ": "); random.IntN(3) > 0 {
				continue
			} else if h[name] = append(h[name], value); !hasValue {
				h[name] = nil // suppresses the default
			}
		}
		return h
	}
	return httpExchange{
		behaviour: behaviours[seed%len(behaviours)],
		method:    oneOf(random, "GET", "GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PROPFIND"),
		target:    oneOf(random, "/", "/assets/app.css", "/a%2Fb?x=1&x=2", "/订单?q=%E4%B9%A6", "/a?"),
		header: someOf("User-Agent", "Cookie: bg_visitor=1; a=b", "X-Forwarded-For: 192.0.2.7", "Forwarded: for=192.0.2.7", "X-Two: 1", "X-Two: 2",
			"X-Empty: ", "Te: trailers", "Proxy-Authorization: Basic eA==", "Accept-Encoding: gzip", "Range: bytes=1-5", "Idempotency-Key: 1"),
		answerHeader: someOf("Content-Type", "Date", "Set-Cookie: a=1", "Set-Cookie: b=2", "Location: ../next", "Cache-Control: max-age=60",
			"Content-Encoding: gzip", "Proxy-Authenticate: Basic", "Connection: close"),
		bodyBytes: oneOf(random, 0, 0, 1, 5000, 300_000), answerBytes: oneOf(random, 0, 10, 5000, 300_000),
		status:    oneOf(random, 200, 200, 201, 204, 302, 304, 404, 421, 500),
		isChunked: random.IntN(2) == 0, expectsContinue: random.IntN(3) == 0,
	}
}

// httpRun is an exchange in one setup.
type httpRun struct {
	httpExchange
	*transcript
	clientAddress atomic.Value
	gotFirstByte  chan struct{}
}

// httpCluster runs one exchange at a time.
type httpCluster struct {
	cluster
	current atomic.Pointer[httpRun]
	tempDir string
}

func newHTTPCluster(t *testing.T, p protocol) *httpCluster {
	mux := http.NewServeMux()
	c := &httpCluster{t: t, protocol: p, handler: mux, tempDir: t.TempDir()}
	t.Setenv("TMPDIR", c.tempDir)
	mux.HandleFunc("/{path...}", func(w http.ResponseWriter, r *http.Request) { c.current.Load().ServeHTTP(w, r) })
	c.observe = func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			x := c.current.Load()
			x.running.Add(1)
			defer x.running.Add(-1)
			if next.ServeHTTP(w, r); r.Pattern != "" {
				x.note("an outer handler sees", r.Pattern, r.PostForm, r.MultipartForm != nil)
			}
			// The HTTP/2 server of Go 1.27 looks for the form in a copy of the request, and so leaves its files.
			if r.ProtoMajor == 2 && r.MultipartForm != nil {
				_ = r.MultipartForm.RemoveAll()
			}
		})
	}
	return c
}

// compare runs an exchange in all setups, and compares each with the first.
func (c *httpCluster) compare(name string, e httpExchange, setups []setup, send func(*httpRun, setup)) {
	var want *transcript
	for _, s := range setups {
		x := &httpRun{httpExchange: e, transcript: newTranscript(), gotFirstByte: make(chan struct{})}
		c.current.Store(x)
		send(x, s)
		if x.awaitHandlers(c.t); want == nil {
			want = x.transcript
		}
		if runs := strings.Count(x.notes["request"], "\n"); runs != 1 {
			c.t.Errorf("%s, %s: the handler ran %d times, want 1", name, s.name, runs)
		}
		x.expectEqual(c.t, want, name+", "+s.name)
		eventually.True(c.t, s.name+" has deleted its temporary files", func() bool { return len(must(os.ReadDir(c.tempDir))) == 0 })
	}
}

// stallingConn hides failed writes. A server closes the connection after an early answer, and Go's client would
// return either that answer or the error of its upload, by chance.
type stallingConn struct{ net.Conn }

func (c stallingConn) Write(b []byte) (int, error) {
	_, _ = c.Conn.Write(b)
	return len(b), nil
}

// sendOnNewConnection does not reuse a connection, because the client itself would then repeat requests.
func (c *httpCluster) sendOnNewConnection(x *httpRun, s setup) {
	ctx, cancel := context.WithTimeout(c.t.Context(), eventually.Limit)
	defer cancel()
	base := c.newTransport(s.address)
	dial, transport := base.DialContext, http.RoundTripper(base)
	base.DialContext = func(_ context.Context, network, address string) (net.Conn, error) {
		conn := must(dial(ctx, network, address))
		context.AfterFunc(ctx, func() { conn.Close() })
		if x.client == stalls {
			return stallingConn{conn}, nil
		}
		return conn, nil
	}
	request := ctx
	if s.caller != nil {
		request, _ = s.caller.Start(ctx, nil)
		transport = s.wrapTransport(base)
	}
	if x.send(request, c.protocol, transport, s.name == throughHop); ctx.Err() != nil {
		c.t.Fatalf("%s: the exchange %+v hangs", s.name, x.httpExchange)
	}
}

func TestHTTP(t *testing.T) {
	for name, p := range protocols {
		t.Run(name, func(t *testing.T) {
			c := newHTTPCluster(t, p)
			setups := c.startServers()
			setups = append(setups, c.startCallers(setups[0].address)...)
			checkLeftovers := c.watchLeftovers()
			for seed := range soak.Pick(5, 60) * len(behaviours) {
				e := drawHTTPExchange(seed)
				c.compare(fmt.Sprintf("seed %d (%s)", seed, e.name), e, setups, c.sendOnNewConnection)
			}
			checkLeftovers()
		})
	}
}

func TestRequestsOfOtherClientsThanGo(t *testing.T) {
	c := newHTTPCluster(t, protocol{})
	setups := c.startServers()
	defer c.watchLeftovers()()
	const chunked = "POST / HTTP/1.1\nHost: web\nTransfer-Encoding: chunked\n"
	for name, text := range map[string]string{
		"nginx":                   "POST / HTTP/1.0\nHost: web\nConnection: close\nContent-Length: 2\n\nab",
		"no host":                 "GET / HTTP/1.0\n\n",
		"HTTP/1.0 that expects":   "POST / HTTP/1.0\nExpect: 100-continue\nContent-Length: 2\n\nab",
		"browser":                 "GET /a|b/\xff?x=1;y=%zz HTTP/1.1\nHost: Web:80\nConnection: keep-alive\nKeep-Alive: 5\n\n",
		"absolute target":         "GET http://shop/a HTTP/1.1\nHost: web\n\n",
		"no length":               "POST / HTTP/1.1\nHost: web\n\n",
		"length 0":                "GET / HTTP/1.1\nHost: web\nContent-Length: 0\n\n",
		"headers of a connection": "GET / HTTP/1.1\nHost: web\nConnection: X-User, Bluegreen-Hop\nX-User: ann\n\n",
		"unannounced trailer":     chunked + "Bluegreen: #1\n\n2\nab\n0\nSum: 7\n\n",
		"length and chunks":       chunked + "Content-Length: 1\n\n2\nab\n0\n\n",
		"invalid chunk":           chunked + "\n2\nab\nxyz\n",
	} {
		c.compare(name, httpExchange{behaviour: behaviours[0], status: http.StatusOK, answerBytes: 5000}, setups, func(x *httpRun, s setup) {
			conn := must(net.Dial("tcp", s.address))
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(eventually.Limit))
			x.clientAddress.Store(conn.LocalAddr().String())
			fmt.Fprint(conn, strings.ReplaceAll(text, "\n", "\r\n"))
			res := must(http.ReadResponse(bufio.NewReader(conn), nil))
			x.noteResponse(res)
			x.note("response body", summarize(io.ReadAll(res.Body)))
		})
	}
}
