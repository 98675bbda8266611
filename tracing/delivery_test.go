package tracing_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// exchange is a request in its handler.
type exchange struct {
	http.ResponseWriter
	t       *testing.T
	request *http.Request
	leave   func() // lets the client leave
}

// A large body is sent while its handler runs. A huge one does not fit into the buffers of a connection.
const large, huge = 100 << 10, 1 << 30

func (x exchange) declare(n int) { x.Header().Set("Content-Length", strconv.Itoa(n)) }
func (x exchange) write(n int)   { _, _ = x.Write(make([]byte, n)) }
func (x exchange) flush()        { _ = http.NewResponseController(x.ResponseWriter).Flush() }

// awaitLeft lets the client leave, and waits until the server knows.
func (x exchange) awaitLeft() {
	x.leave()
	<-x.request.Context().Done()
}

// expire lets the write deadline pass.
func (x exchange) expire() {
	_ = http.NewResponseController(x.ResponseWriter).SetWriteDeadline(time.Now().Add(-time.Second))
	if x.request.ProtoMajor == 2 {
		<-x.request.Context().Done()
	}
}

// hugeFile returns a file that the server can send with sendfile.
func (x exchange) hugeFile() *os.File {
	f, err := os.Create(filepath.Join(x.t.TempDir(), "film"))
	if err = errors.Join(err, f.Truncate(huge)); err != nil {
		x.t.Error(err)
	}
	x.t.Cleanup(func() { _ = f.Close() })
	return f
}

// proxy passes the request to a handler in another server, which has no SDK.
func (x exchange) proxy(handle func(exchange)) {
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(exchange{w, x.t, r, x.leave}) }))
	defer upstream.Close()
	to, _ := url.Parse(upstream.URL)
	proxy := httputil.NewSingleHostReverseProxy(to)
	proxy.Transport, proxy.ErrorLog = upstream.Client().Transport, discardedLog
	proxy.ServeHTTP(x.ResponseWriter, x.request)
}

var discardedLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)

func serveFile(x exchange) {
	http.ServeContent(x.ResponseWriter, x.request, "", time.Time{}, x.hugeFile())
}

func sendEvent(x exchange) {
	x.write(large)
	x.flush()
	<-x.request.Context().Done()
}

// plainWriter is a writer like that of gin: it has no ReadFrom, and its Flush returns no error.
type plainWriter struct{ http.ResponseWriter }

func (w plainWriter) Flush() { w.ResponseWriter.(http.Flusher).Flush() }

func hideErrors(w http.ResponseWriter) http.ResponseWriter { return plainWriter{w} }

func liftDeadline(w http.ResponseWriter) http.ResponseWriter {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{})
	return w
}

// The counts of a request.
const (
	good      = "entry green 0/1"
	failed    = "entry green 1/1"
	cut       = "cut entry green 1/1"
	cutMidway = "midway entry green 1/1"
	left      = good + ", left green 1/1"
)

// deliveryCase is a request whose counts must agree with what its client got.
type deliveryCase struct {
	method       string
	writeTimeout time.Duration
	outer        func(http.ResponseWriter) http.ResponseWriter // runs before the SDK
	handle       func(exchange)
	peeks        bool // the client reads the first bytes of the body and leaves
	mayBreak     bool // the client may get an error that counts nowhere
	want         string
	wantHTTP2    string // if it differs
}

// runAll runs the cases with HTTP/1 and HTTP/2. within provides the network and the clock.
func runAll(t *testing.T, within func(*testing.T, func(*testing.T)), cases map[string]deliveryCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { within(t, func(t *testing.T) { c.run(t, false, c.want) }) })
		t.Run(name+" with HTTP2", func(t *testing.T) { within(t, func(t *testing.T) { c.run(t, true, cmp.Or(c.wantHTTP2, c.want)) }) })
	}
}

func onSockets(t *testing.T, f func(*testing.T)) { f(t) }

func (c deliveryCase) run(t *testing.T, isHTTP2 bool, want string) *tracing.Tracer {
	tracer := newTracer(t, "order", sdk.Green, activeChannel("shop", 0, "order"))
	sdktest.Outcomes(t, tracer.Client(), "shop")
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	counted := make(chan struct{})
	covered := tracer.Middleware()(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { c.handle(exchange{w, t, r, leave}) }))
	server := memnet.NewUnstartedServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(counted)
		if c.outer != nil {
			w = c.outer(w)
		}
		covered.ServeHTTP(w, r)
	}))
	protocols := new(http.Protocols)
	protocols.SetHTTP1(!isHTTP2)
	protocols.SetUnencryptedHTTP2(isHTTP2)
	server.Config.WriteTimeout, server.Config.ErrorLog, server.Config.Protocols = c.writeTimeout, discardedLog, protocols
	server.Start()
	server.Client().Transport.(*http.Transport).Protocols = protocols
	r, _ := http.NewRequestWithContext(ctx, c.method, server.URL, http.NoBody)
	res, err := server.Client().Do(r)
	if err == nil {
		if c.peeks {
			_, err = io.CopyN(io.Discard, res.Body, large/2)
			leave()
		} else if res.StatusCode != http.StatusNotModified {
			_, err = io.Copy(io.Discard, res.Body)
		}
		_ = res.Body.Close()
	}
	server.Client().CloseIdleConnections() // after a whole answer, the cancellation alone closes nothing
	if ctx.Err() == nil && !c.mayBreak && (err != nil) != (want != good) {
		t.Errorf("the client got the error %v, which does not fit %q", err, want)
	}
	<-counted
	if got := sdktest.Outcomes(t, tracer.Client(), "shop"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	return tracer
}

func TestResponseCountsByWhatTheClientGot(t *testing.T) {
	runAll(t, onSockets, map[string]deliveryCase{
		"a declared length": {handle: func(x exchange) { x.declare(large); x.write(large) }, want: good},
		"a copied body": {handle: func(x exchange) {
			x.declare(large)
			_, _ = io.CopyN(x.ResponseWriter, strings.NewReader(strings.Repeat("x", large)), large)
		}, want: good},
		"a source that breaks": {handle: func(x exchange) {
			x.declare(2 * large)
			reset := &net.OpError{Op: "read", Err: os.NewSyscallError("read", syscall.ECONNRESET)}
			_, _ = io.CopyN(x.ResponseWriter, io.MultiReader(bytes.NewReader(make([]byte, large)), iotest.ErrReader(reset)), 2*large)
		}, want: cut},
		"HEAD":                         {method: http.MethodHead, handle: func(x exchange) { x.declare(10) }, want: good},
		"not modified":                 {handle: func(x exchange) { x.declare(10); x.WriteHeader(http.StatusNotModified) }, want: good},
		"a short body":                 {handle: func(x exchange) { x.declare(10); x.write(5) }, want: cut},
		"a short large body":           {handle: func(x exchange) { x.declare(2 * large); x.write(large) }, want: cut},
		"a long body":                  {handle: func(x exchange) { x.declare(10); x.write(20) }, want: cut, wantHTTP2: cutMidway},
		"a long large body":            {handle: func(x exchange) { x.declare(10); x.write(large) }, want: cut, wantHTTP2: cutMidway},
		"a long second part":           {handle: func(x exchange) { x.declare(2 * large); x.write(large); x.write(2 * large) }, want: cut, wantHTTP2: cutMidway},
		"a write after the whole body": {handle: func(x exchange) { x.declare(large); x.write(large); x.write(1) }, want: good},
		"the same after a small body":  {handle: func(x exchange) { x.declare(5); x.write(5); x.write(1) }, want: good, wantHTTP2: cutMidway},
		"after its own deadline":       {handle: func(x exchange) { x.expire(); x.write(5) }, want: cut},
		"much after its deadline":      {handle: func(x exchange) { x.expire(); x.write(large) }, want: cut},
		"a proxy whose source breaks": {handle: func(x exchange) {
			x.proxy(func(x exchange) { x.write(large); x.flush(); panic(http.ErrAbortHandler) })
		}, want: failed},
		"the client leaves first":         {handle: func(x exchange) { x.awaitLeft(); x.write(large) }, want: left},
		"it leaves with the whole answer": {handle: func(x exchange) { x.declare(5); x.write(5); x.flush(); x.awaitLeft() }, want: good},
	})
	late := deliveryCase{handle: func(x exchange) { x.awaitLeft(); x.expire(); x.write(5) }}
	late.run(t, false, left) // HTTP/2 does not say which has come first
}

func TestClientThatLeavesAfterTheFirstBytesChangesNothing(t *testing.T) {
	runAll(t, onSockets, map[string]deliveryCase{
		"a download":             {handle: func(x exchange) { x.declare(2 * large); x.write(large); x.awaitLeft() }, want: good},
		"a stream":               {handle: func(x exchange) { x.flush(); x.awaitLeft(); x.write(large) }, want: good},
		"a served file":          {peeks: true, handle: serveFile, want: good},
		"a copied file":          {peeks: true, handle: func(x exchange) { _, _ = io.Copy(x.ResponseWriter, x.hugeFile()) }, want: good},
		"a file behind gin":      {peeks: true, handle: func(x exchange) { x.ResponseWriter = plainWriter{x.ResponseWriter}; serveFile(x) }, want: good},
		"a file in outer gin":    {peeks: true, outer: hideErrors, handle: serveFile, want: good},
		"a proxied file":         {peeks: true, handle: func(x exchange) { x.proxy(serveFile) }, want: good},
		"a proxied stream":       {peeks: true, handle: func(x exchange) { x.proxy(sendEvent) }, want: good},
		"a failure":              {peeks: true, handle: func(x exchange) { x.WriteHeader(http.StatusBadGateway); sendEvent(x) }, want: failed},
		"a panic":                {peeks: true, handle: func(x exchange) { sendEvent(x); panic("bug") }, want: failed},
		"a proxy that is silent": {handle: func(x exchange) { x.proxy(exchange.awaitLeft) }, want: failed + ", left green 1/1"},
	})
}

func TestWriteTimeoutCountsByWhatTheClientGot(t *testing.T) {
	const timeout = 10 * time.Second
	late := func(first, last int) func(exchange) {
		return func(x exchange) {
			if first > 0 {
				x.write(first)
			}
			time.Sleep(2 * timeout)
			x.write(last)
		}
	}
	cases := map[string]deliveryCase{
		"in time":                    {handle: func(x exchange) { x.write(5) }, want: good},
		"late":                       {handle: late(0, 5), want: cut},
		"late and large":             {handle: late(0, large), want: cut},
		"late in outer gin":          {outer: hideErrors, handle: late(0, 5), want: cut},
		"a late flush in outer gin":  {outer: hideErrors, handle: func(x exchange) { late(0, 5)(x); x.flush() }, want: cut},
		"a late second part":         {handle: late(large, large), want: cutMidway},
		"a late end":                 {handle: late(large, 5), want: cutMidway},
		"a late part of a length":    {handle: func(x exchange) { x.declare(2 * large); late(large, large)(x) }, want: cut},
		"work after the whole body":  {handle: func(x exchange) { x.declare(5); x.write(5); x.flush(); x.awaitLeft(); time.Sleep(2 * timeout) }, want: good},
		"a stream":                   {mayBreak: true, handle: func(x exchange) { x.flush(); late(0, large)(x) }, want: good},
		"the handler lifts it":       {handle: func(x exchange) { liftDeadline(x.ResponseWriter); late(0, 5)(x) }, want: good},
		"outer middleware lifts it":  {outer: liftDeadline, handle: late(0, 5), want: good},
		"the same with a large body": {outer: liftDeadline, handle: late(0, large), want: good},
		"the same, and the client leaves": {outer: liftDeadline, peeks: true, handle: func(x exchange) {
			x.declare(2 * large)
			late(5, large)(x)
			<-x.request.Context().Done()
		}, want: good},
	}
	for name, c := range cases {
		c.writeTimeout = timeout
		cases[name] = c
	}
	runAll(t, memnet.Test, cases)
}

// The previous SDK has no durations of interrupted downloads, so its update would look slower with them.
func TestOnlyAClientThatInterruptsAWriteHidesTheDuration(t *testing.T) {
	for name, c := range map[string]struct {
		handle    func(exchange)
		wantTimed int64
	}{
		"a download": {handle: func(x exchange) {
			x.declare(huge)
			_, _ = io.Copy(x.ResponseWriter, io.LimitReader(x.hugeFile(), huge))
		}},
		"a proxy":               {handle: func(x exchange) { x.proxy(sendEvent) }},
		"a handler that stalls": {handle: func(x exchange) { x.write(large); <-x.request.Context().Done(); x.write(large) }, wantTimed: 1},
	} {
		t.Run(name, func(t *testing.T) {
			tracer := deliveryCase{peeks: true, handle: c.handle}.run(t, false, good)
			if got := sdktest.Totals(t, tracer.Client(), "shop").Operations[0].Sum(outcome.Timed).All(); got != c.wantTimed {
				t.Errorf("got %d durations, want %d", got, c.wantTimed)
			}
		})
	}
}

func TestCallThatALeavingClientCancelsCountsOnlyBeforeTheFirstBytes(t *testing.T) {
	for _, hasBegun := range []bool{false, true} {
		want := "attempt order green 1/1, canceled order green 1/1, " + left + ", retracted order green 1/1"
		if hasBegun {
			want = "attempt order green 1/1, " + good + ", retracted order green 1/1"
		}
		deliveryCase{handle: func(x exchange) {
			ctx := x.request.Context()
			trail := tracing.FromContext(ctx)
			start := trail.BeginCall(ctx)
			if hasBegun {
				x.flush()
			}
			x.awaitLeft()
			trail.EndAttempt(ctx, &start, trail.Decisions()[0], "order", tracing.Result{Failed: true, IsCanceled: true}, ctx.Err())
		}}.run(t, false, want)
	}
}

// A hedged call may end after its request, when the server has cancelled the context of a client that is content.
func TestCanceledAttemptAfterItsRequestIsJudgedByTheClient(t *testing.T) {
	for hasClientLeft, want := range map[bool]string{
		false: "attempt order green 1/2, entry green 0/1, retracted order green 1/1",
		true:  "attempt order green 1/2, canceled order green 1/1, entry green 0/1, left green 1/1, retracted order green 1/1",
	} {
		tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 0, "order"))
		sdktest.Outcomes(t, tracer.Client(), "shop")
		ctx, cancel := context.WithCancel(t.Context())
		ctx, trail := tracer.Start(ctx, nil)
		loser, winner, d := trail.BeginCall(ctx), trail.BeginCall(ctx), trail.Decisions()[0]
		tracer.Handle(trail, tracing.Operation{}, func() tracing.Result {
			trail.EndAttempt(ctx, &winner, d, "order", tracing.Result{}, nil)
			return tracing.Result{IsCanceled: hasClientLeft}
		})
		cancel()
		trail.EndAttempt(ctx, &loser, d, "order", tracing.Result{Failed: true, IsCanceled: true}, ctx.Err())
		if got := sdktest.Outcomes(t, tracer.Client(), "shop"); got != want {
			t.Errorf("the client has left: %t: got %q, want %q", hasClientLeft, got, want)
		}
	}
}

func TestOnlyOtherCallsExcuseACanceledAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		service   string
		result    tracing.Result
		isRetry   bool
		isExcused bool
	}{
		"the service answers":           {service: "order", isExcused: true},
		"another service answers":       {service: "pay"},
		"another service fails":         {service: "pay", result: tracing.Result{Failed: true}, isExcused: true},
		"another service rejects":       {service: "pay", result: tracing.Result{Code: "404"}, isExcused: true},
		"another call is cancelled too": {service: "pay", result: tracing.Result{Failed: true, IsCanceled: true}},
		"its own first attempt fails":   {service: "order", result: tracing.Result{Failed: true}, isRetry: true},
	} {
		tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 0, "order", "pay"))
		sdktest.Outcomes(t, tracer.Client(), "shop")
		ctx, trail := tracer.Start(t.Context(), nil)
		own, other, d := new(trail.BeginCall(ctx)), new(trail.BeginCall(ctx)), trail.Decisions()[0]
		if c.isRetry {
			other = own
		}
		trail.EndAttempt(ctx, other, d, c.service, c.result, nil)
		trail.EndAttempt(ctx, own, d, "order", tracing.Result{IsCanceled: true}, context.Canceled)
		if got := sdktest.Outcomes(t, tracer.Client(), "shop"); strings.Contains(got, "canceled order") == c.isExcused {
			t.Errorf("%s: got %q, want an excuse: %t", name, got, c.isExcused)
		}
	}
}

func TestCanceledCallByDNSNameCountsAgainstTheService(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, withDNSName(activeChannel("shop", 0, "order")))
	sdktest.Outcomes(t, tracer.Client(), "shop")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	postByName(ctx, tracer.Transport(cancelingTransport(cancel)), "http://api.shop.svc/")
	eventually.True(t, "the call counts", func() bool {
		return strings.Contains(sdktest.Outcomes(t, tracer.Client(), "shop"), "canceled order green 1/1")
	})
}

// cancelingTransport stands for a server that hangs until its caller gives up.
type cancelingTransport context.CancelFunc

func (cancel cancelingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	cancel()
	return nil, r.Context().Err()
}
