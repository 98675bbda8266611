package tracing_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A drain waits for a stream of server-sent events, which is in flight until it ends.
func TestEventStreamIsInFlight(t *testing.T) {
	checkout := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 2, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Blue: 1, Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Full},
	}
	tracer := newTracer(t, "order", sdk.Blue, checkout)
	inFlight := func() int64 { return int64(tracer.Client().Activity().Counter("checkout").InFlight(sdk.Blue)) }
	end := make(chan struct{})
	srv := httptest.NewTestServer(t, tracer.Middleware()(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "data: 1\n\n")
		_ = http.NewResponseController(w).Flush()
		<-end
	})))
	res, err := srv.Client().Get("http://example.com/")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	if _, err := io.ReadFull(res.Body, make([]byte, 9)); err != nil {
		t.Fatal(err)
	}
	if n := inFlight(); n != 1 {
		t.Errorf("%d in flight while the stream is open, want 1", n)
	}
	close(end)
	eventually.True(t, "nothing is in flight", func() bool { return inFlight() == 0 })
}
