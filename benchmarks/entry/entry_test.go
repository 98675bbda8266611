package entry

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	armPlain = "without the SDK"
	armHop   = "passed to the other colour"
	armProxy = "`httputil.ReverseProxy` with a buffer pool"
)

var page = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	_, _ = io.WriteString(w, "page")
})

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func serve(t *testing.T, handler http.Handler) (address string) {
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// startEntry starts a process of a channel whose release sends all requests to blue.
func startEntry(t *testing.T, color sdk.Color, state sdk.State, peers ...hop.Peer) hop.Peer {
	ch := rulestest.Active("shop", "web", sdk.PerColor[int]{Blue: 1}, sdk.Both(sdk.Full))
	ch.Revision, ch.State = 1, state
	client := must(sdk.NewClient(sdk.Identity{Service: "web", Color: color}, must(sdk.NewMemorySource(ch)),
		sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))))
	link, handler := must(hop.NewLink(new(http.Server))), page
	t.Cleanup(func() { link.Reset(); _ = client.Shutdown(context.Background()) })
	if peers != nil {
		handler = http.NotFound
	}
	config := &hop.Config{Link: link, IsEntry: true, Balanced: context.Background, Peers: func() []hop.Peer { return peers }}
	return hop.Peer{Address: serve(t, tracing.New(client).Middleware(tracing.WithPeers(config))(handler)), Secret: link.Secret}
}

// bufferPool has one buffer, because the requests run one at a time.
type bufferPool chan []byte

func (p bufferPool) Get() []byte  { return <-p }
func (p bufferPool) Put(b []byte) { p <- b }

func TestHopCostComparedWithReverseProxy(t *testing.T) {
	plain, blue, transport := serve(t, page), startEntry(t, sdk.Blue, sdk.Active), new(http.Transport)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: plain})
	proxy.Transport, proxy.BufferPool = new(http.Transport), make(bufferPool, 1)
	proxy.BufferPool.Put(make([]byte, 32<<10))
	rounds, table := 5, []string{"| request | | CPU time | allocations | ratio |", "|---|---|--:|--:|--:|"}
	if benchmarks.InFull() {
		rounds = 61
	}
	for _, c := range []struct{ method, body string }{{"GET", ""}, {"POST", strings.Repeat("x", 1000)}} {
		arm := func(name, address string) benchmarks.Arm {
			return benchmarks.Arm{Name: name, Do: func(n int) {
				for range n {
					res := must(transport.RoundTrip(must(http.NewRequest(c.method, "http://"+address, strings.NewReader(c.body)))))
					if must(io.Copy(io.Discard, res.Body)); res.Body.Close() != nil || res.StatusCode != http.StatusOK {
						t.Fatalf("%s: got %s, want 200", name, res.Status)
					}
				}
			}}
		}
		arms := []benchmarks.Arm{
			arm(armPlain, plain), arm("between releases", startEntry(t, sdk.Blue, sdk.Idle).Address), arm("in a release, own colour", blue.Address),
			arm(armHop, startEntry(t, sdk.Green, sdk.Active, blue).Address), arm(armProxy, serve(t, proxy)),
		}
		side := benchmarks.BySide(rounds, 20*time.Millisecond, arms...)
		table = append(table, side.Rows(c.method, armPlain, arms...)...)
		t.Logf("%s: the hop takes %v times the CPU time of the proxy", c.method, side.Ratio(armHop, armProxy))
		if side.Allocs[armHop] > side.Allocs[armProxy] {
			t.Errorf("%s: got %.0f allocations, want at most the proxy's %.0f", c.method, side.Allocs[armHop], side.Allocs[armProxy])
		}
	}
	benchmarks.Show(t, "hop", table)
}
