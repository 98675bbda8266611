package tracing_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// exchange is a request in its handler.
type exchange struct {
	http.ResponseWriter
	awaitLeft func() // lets the client leave, and waits until the server knows
}

func (x exchange) declare(n int) { x.Header().Set("Content-Length", strconv.Itoa(n)) }
func (x exchange) write(n int)   { _, _ = x.Write(make([]byte, n)) }
func (x exchange) flush()        { _ = http.NewResponseController(x.ResponseWriter).Flush() }

// expire lets the write deadline pass.
func (x exchange) expire() {
	_ = http.NewResponseController(x.ResponseWriter).SetWriteDeadline(time.Now().Add(-time.Second))
}

func TestResponseCountsByWhatTheClientGot(t *testing.T) {
	const (
		good  = "entry green 0/1"
		cut   = "cut entry green 1/1"
		left  = good + ", left green 1/1"
		large = 100 << 10
	)
	for name, c := range map[string]struct {
		method       string
		writeTimeout time.Duration
		handle       func(exchange)
		want         string
	}{
		"a declared length": {handle: func(x exchange) { x.declare(large); x.write(large) }, want: good},
		"a copied body": {handle: func(x exchange) {
			x.declare(large)
			_, _ = io.CopyN(x.ResponseWriter, strings.NewReader(strings.Repeat("x", large)), large)
		}, want: good},
		"HEAD":                    {method: http.MethodHead, handle: func(x exchange) { x.declare(10) }, want: good},
		"not modified":            {handle: func(x exchange) { x.declare(10); x.WriteHeader(http.StatusNotModified) }, want: good},
		"a short body":            {handle: func(x exchange) { x.declare(10); x.write(5) }, want: cut},
		"a short large body":      {handle: func(x exchange) { x.declare(2 * large); x.write(large) }, want: cut},
		"a long body":             {handle: func(x exchange) { x.declare(10); x.write(20) }, want: cut},
		"in time":                 {writeTimeout: time.Hour, handle: func(x exchange) { x.write(5) }, want: good},
		"after WriteTimeout":      {writeTimeout: 1, handle: func(x exchange) { x.write(5) }, want: cut},
		"after its own deadline":  {handle: func(x exchange) { x.expire(); x.write(5) }, want: cut},
		"much after its deadline": {handle: func(x exchange) { x.expire(); x.write(large) }, want: cut},
		"a removed deadline": {writeTimeout: 1, handle: func(x exchange) {
			_ = http.NewResponseController(x.ResponseWriter).SetWriteDeadline(time.Time{})
			x.write(5)
		}, want: good},
		"the client leaves first":         {handle: func(x exchange) { x.awaitLeft(); x.write(large) }, want: left},
		"it leaves before the deadline":   {handle: func(x exchange) { x.awaitLeft(); x.expire(); x.write(5) }, want: left},
		"it leaves during a download":     {handle: func(x exchange) { x.declare(2 * large); x.write(large); x.awaitLeft() }, want: left},
		"it leaves with the whole answer": {handle: func(x exchange) { x.declare(5); x.write(5); x.flush(); x.awaitLeft() }, want: good},
		"it leaves a stream":              {handle: func(x exchange) { x.flush(); x.awaitLeft(); x.write(large) }, want: good},
	} {
		t.Run(name, func(t *testing.T) {
			tracer := newTracer(t, "order", sdk.Green, activeChannel("shop", 0, "order"))
			sdktest.Outcomes(t, tracer.Client(), "shop")
			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			server := httptest.NewUnstartedServer(tracer.Middleware()(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				c.handle(exchange{w, func() { leave(); <-r.Context().Done() }})
			})))
			server.Config.WriteTimeout = c.writeTimeout
			server.Start()
			r, _ := http.NewRequestWithContext(ctx, c.method, server.URL, http.NoBody)
			res, err := server.Client().Do(r)
			if err == nil {
				_, err = io.Copy(io.Discard, res.Body)
				_ = res.Body.Close()
			}
			if ctx.Err() == nil && (err != nil) != (c.want == cut) {
				t.Errorf("the client got the error %v, which does not fit %q", err, c.want)
			}
			server.Close() // waits for the handler
			if got := sdktest.Outcomes(t, tracer.Client(), "shop"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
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
