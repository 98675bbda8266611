package tracing_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// entry is one process of the service web. Its mux answers with the colour and the body of the request.
type entry struct {
	*memnet.Server
	t      testing.TB
	tracer *tracing.Tracer
	mux    *http.ServeMux
	peers  []hop.Peer
	self   hop.Peer
	config *hop.Config
}

// newEntry returns an entry that has not started yet. config may be nil.
func newEntry(t testing.TB, color sdk.Color, ch *sdk.Channel, config *tls.Config, opts ...tracing.MiddlewareOption) *entry {
	e := &entry{Server: memnet.NewUnstartedServer(t, nil), t: t, tracer: newTracer(t, "web", color, ch), mux: http.NewServeMux()}
	server := &http.Server{TLSConfig: config}
	link, err := hop.NewLink(server)
	if err != nil {
		t.Fatal(err)
	}
	e.TLS, e.self = server.TLSConfig, hop.Peer{Address: e.Listener.Addr().String(), Secret: link.Secret}
	e.mux.HandleFunc("/{$}", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%s%s", color, body)
	})
	e.config = &hop.Config{
		Link: link, IsEntry: true, Assets: []string{"/assets/"}, Balanced: context.Background, Peers: func() []hop.Peer { return e.peers },
	}
	e.Config.Handler = e.tracer.Middleware(append(opts, tracing.WithPeers(e.config))...)(e.mux)
	t.Cleanup(link.Reset)
	return e
}

func startPeers(a, b *entry) (*entry, *entry) {
	a.peers, b.peers = append(a.peers, b.self), append(b.peers, a.self)
	for _, e := range []*entry{a, b} {
		if e.TLS != nil {
			e.StartTLS()
		} else {
			e.Start()
		}
	}
	return a, b
}

func startEntries(t testing.TB, ch *sdk.Channel, opts ...tracing.MiddlewareOption) (blue, green *entry) {
	return startPeers(newEntry(t, sdk.Blue, ch, nil, opts...), newEntry(t, sdk.Green, ch, nil, opts...))
}

// send sends a request such as "GET /". headers has names and values in turn.
func (e *entry) send(request string, body io.Reader, headers ...string) *http.Response {
	e.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, _ := http.NewRequestWithContext(e.t.Context(), method, e.URL+path, body)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	res, err := e.Client().Do(r)
	if err != nil {
		e.t.Fatal(err)
	}
	return res
}

// answerOf returns the body of a response, or its status if that is not 200.
func answerOf(res *http.Response) string {
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return fmt.Sprint(res.StatusCode)
	}
	return string(body)
}

func (e *entry) expect(want, request, body string, headers ...string) {
	e.t.Helper()
	if got := answerOf(e.send(request, strings.NewReader(body), headers...)); got != want {
		e.t.Errorf("%s with %q: got %q, want %q", request, headers, got, want)
	}
}
