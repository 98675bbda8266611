package tracing_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/h2c" //nolint:staticcheck // programs still use it

	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ginContext answers like gin's context without ContextWithFallback.
type ginContext struct {
	context.Context
	Request *http.Request
}

func (c *ginContext) Value(key any) any {
	if key == "_gin-gonic/gin/contextkey" {
		return c
	}
	return nil
}

func lostTargets(tracer *tracing.Tracer) string {
	return fmt.Sprintf("%s", tracer.Client().State().Sections[lostcontext.Section])
}

func TestGinContextHasTheTrail(t *testing.T) {
	ctx, trail := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 50, "order")).Start(t.Context(), nil)
	derived := lostcontext.Mark(&ginContext{t.Context(), new(http.Request).WithContext(ctx)})
	if got := tracing.FromContext(derived); got != trail {
		t.Errorf("got %q, want %q", got.Text(), trail.Text())
	}
	if tracing.FromContext(tracing.NewContext(derived, nil)) != nil || tracing.FromContext(&ginContext{}) != nil {
		t.Error("got a trail that is hidden or does not exist")
	}
	if got := testing.AllocsPerRun(100, func() { tracing.FromContext(derived) }); got != 0 {
		t.Errorf("got %g allocations, want 0", got)
	}
}

func TestCallsWithoutARequestAreNamed(t *testing.T) {
	for _, ch := range []*sdk.Channel{idleChannel("shop", "order"), activeChannel("shop", 50, "order")} {
		tracer := newTracer(t, "gateway", sdk.Neutral, ch)
		for range 10 {
			tracer.StartCall(t.Context(), "before the first request", nil)
		}
		server := httptest.NewTestServer(t, tracer.Middleware()(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			own, _ := tracer.Start(t.Context(), nil)
			tracer.StartCall(own, "own work", nil)
			tracer.StartCall(tracing.Detach(r.Context()), "detached", nil)
			tracer.StartCall(&ginContext{t.Context(), r}, "gin", nil)
			tracer.StartCall(t.Context(), "lost", nil)
		})))
		getRepeatedly(t, server.Client(), "http://example.com/", 10)
		server.Close()
		if got, want := lostTargets(tracer), `[["lost"]]`; got != want {
			t.Errorf("%s: got %s, want %s", ch.State, got, want)
		}
	}
}

func getRepeatedly(t *testing.T, client *http.Client, address string, n int) {
	t.Helper()
	defer client.CloseIdleConnections()
	for range n {
		res, err := client.Get(address)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
	}
}

func TestH2CDecidesEachRequestOrIsNamed(t *testing.T) {
	for isHidden, wantStarts := range map[bool]int64{false: 10, true: 0} {
		tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 100, "order"))
		handler := h2c.NewHandler(http.NotFoundHandler(), &http2.Server{}) //nolint:staticcheck // programs still use it
		if isHidden {
			handler = http.MaxBytesHandler(handler, 1000)
		}
		server := httptest.NewServer(tracer.Middleware()(handler))
		transport := &http.Transport{Protocols: new(http.Protocols)}
		transport.Protocols.SetUnencryptedHTTP2(true)
		var conn net.Conn
		transport.DialContext = func(_ context.Context, network, address string) (_ net.Conn, err error) {
			conn, err = net.Dial(network, address)
			return conn, err
		}
		getRepeatedly(t, &http.Client{Transport: transport}, server.URL, 10)
		conn.Close()
		server.Close()
		if got := tracer.Client().Activity().Counter("shop").Starts(sdk.Blue); got != wantStarts || strings.Contains(lostTargets(tracer), "h2c") != isHidden {
			t.Errorf("hidden %t: got %d requests and the findings %s, want %d requests", isHidden, got, lostTargets(tracer), wantStarts)
		}
	}
}

func TestCutListOfLostContextsSaysSo(t *testing.T) {
	d := lostcontext.Of(newTracer(t, "gateway", sdk.Neutral).Client().Process())
	for i := range 20 {
		d.Add(fmt.Sprint("method", i))
	}
	if got := d.Targets(); len(got) != 17 || got[16] != lostcontext.More {
		t.Errorf("got %q, want 16 targets and %q", got, lostcontext.More)
	}
}
