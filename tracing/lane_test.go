package tracing_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newLaneTracer returns the tracer of a process. The rules have the lanes f-1 and f-2 and an idle
// channel.
func newLaneTracer(t *testing.T, id sdk.Identity) *tracing.Tracer {
	t.Helper()
	source, err := sdk.NewMemorySource(idleChannel("shop", "order"))
	if err != nil {
		t.Fatal(err)
	}
	source.Put(catalog.Index, `{apiVersion: bluegreen/v1, revision: 9, channels: {shop: 17}, owners: {}, settings: {laneHeader: x-lane},
		lanes: {f-1: {services: [order]}, f-2: {services: [order], when: [{attribute: "query:branch", in: [two]}]}}}`)
	return newTracerOf(t, id, source)
}

func TestLaneOfHTTPRequests(t *testing.T) {
	for _, tt := range []struct{ name, url, header, own, want string }{
		{"none", "/", "", "", ""},
		{"asked for in the header", "/", "f-1", "", "f-1"},
		{"asked for one that is not there", "/", "f-9", "", ""},
		{"by the lane's conditions", "/?branch=two", "", "", "f-2"},
		{"in a process of a lane", "/", "", "f-1", "f-1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tracer := newLaneTracer(t, sdk.Identity{Service: "gateway", Lane: tt.own})
			var got *tracing.Trail
			h := tracer.Middleware()(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				got = tracing.FromContext(r.Context())
				if n := tracer.Client().Activity().Lane(tt.want).InFlight(sdk.Neutral); tt.want != "" && n != 1 {
					t.Errorf("%d requests of the lane are under way", n)
				}
			}))
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, tt.url, nil)
			if tt.header != "" {
				r.Header.Set("X-Lane", tt.header)
			}
			h.ServeHTTP(httptest.NewRecorder(), r)
			if got.Lane() != tt.want || tracing.LaneOf(got.Text()) != tt.want {
				t.Errorf("lane %q with the text %q, want %q", got.Lane(), got.Text(), tt.want)
			}
			if n := tracer.Client().Activity().Lane(tt.want).InFlight(sdk.Neutral); n != 0 {
				t.Errorf("%d requests of the lane are left", n)
			}
		})
	}
}

// A request keeps its lane when it passes processes outside of the lane, and proxies that only
// know the header.
func TestLaneIsPropagated(t *testing.T) {
	gateway, other, lane := newLaneTracer(t, sdk.Identity{Service: "gateway"}), newLaneTracer(t, sdk.Identity{Service: "coupon"}), newLaneTracer(t, sdk.Identity{Service: "order", Lane: "f-2"})
	ctx, trail := gateway.Start(tracing.ContextWithAttributes(t.Context(), func(name string) (string, bool) { return "f-1", name == "x-lane" }), nil)
	if trail.Lane() != "f-1" || !strings.HasPrefix(trail.Text(), "@f-1#") {
		t.Fatalf("the root is in lane %q with the text %q", trail.Lane(), trail.Text())
	}
	var sent http.Header
	transport := gateway.Transport(roundTrip(func(r *http.Request) (*http.Response, error) {
		sent = r.Header
		return httptest.NewRecorder().Result(), nil
	}))
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://order/", nil)
	res, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = res.Body.Close()
	if sent.Get("X-Lane") != "f-1" || sent.Get(tracing.Key) != trail.Text() {
		t.Errorf("sent %v", sent)
	}
	_, hop := other.Receive(t.Context(), trail.Text(), true)
	if hop.Text() != trail.Text() {
		t.Errorf("a hop hands on %q, was sent %q", hop.Text(), trail.Text())
	}
	if _, in := lane.Receive(t.Context(), trail.Text(), true); in.Lane() != "f-1" {
		t.Errorf("a process of another lane makes it %q", in.Lane())
	}
	if _, in := lane.Receive(t.Context(), "#4711", true); in.Lane() != "f-2" {
		t.Errorf("a request of nobody's lane is in %q below a process of f-2", in.Lane())
	}
	if _, none := other.Start(t.Context(), nil); none != nil {
		t.Errorf("a request in no lane has the trail %q while no release runs", none.Text())
	}
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
