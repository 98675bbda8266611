package pick

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// WithMesh receives the names of services, not the addresses of their instances.
func TestMeshFilterReceivesServiceNames(t *testing.T) {
	f := clientListing(serve(t, "blue"), serve(t, "green"))
	s, _ := setup(t, f, checkoutChannel(0, 1))
	c := &http.Client{Transport: s.Transport(&http.Transport{}, tracing.WithMesh(func(host string) bool { return host == "order.internal" }))}
	t.Cleanup(c.CloseIdleConnections)
	for _, tt := range []struct {
		host string
		text bool
	}{{"order.internal", true}, {"order.elsewhere", false}} {
		t.Run(tt.host, func(t *testing.T) {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+tt.host+":80/path", http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			res, err := c.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = res.Body.Close() }()
			answer, err := io.ReadAll(res.Body)
			if err != nil {
				t.Fatal(err)
			}
			var color, host, text string
			_, _ = fmt.Sscan(string(answer), &color, &host, &text) // the text may be missing
			if color != "green" || host != tt.host+":80" || (text != "") != tt.text {
				t.Errorf("answer %q, want green, asked as %s, with decisions: %t", answer, tt.host, tt.text)
			}
		})
	}
}

func TestProxyExceptionsMatchNameOrAddress(t *testing.T) {
	proxy := serve(t, "proxy")
	s, _ := setup(t, clientListing(serve(t, "green")))
	for exception, want := range map[string]string{"order": "green", "127.0.0.1": "green", "other": "proxy"} {
		c := &http.Client{Transport: s.Transport(&http.Transport{Proxy: func(r *http.Request) (*url.URL, error) {
			if r.URL.Hostname() == exception {
				return nil, nil
			}
			return url.Parse("http://" + addressOf(&proxy))
		}})}
		res, err := c.Get("http://order/")
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := io.ReadAll(res.Body); !strings.HasPrefix(string(got), want) {
			t.Errorf("no proxy for %s: got %q, want an answer of %s", exception, got, want)
		}
		res.Body.Close()
		c.CloseIdleConnections()
	}
}

func TestUnclosedResponseInADrain(t *testing.T) {
	for name, tt := range map[string]struct {
		keys    []string
		timeout time.Duration
		want    int64
	}{
		"the server counts it":   {[]string{registry.KeyProto}, time.Hour, 0},
		"the server has no SDK":  {nil, time.Hour, 1},
		"the server has a guard": {[]string{registry.KeyProto, guard.KeyGuard}, time.Hour, 1},
		"the context ends":       {nil, time.Second, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, in := sdktest.NewDrainingClient(t, sdk.Identity{Service: "gateway"}), instance("green", 1, "green", 1)
			for _, key := range tt.keys {
				in.Metadata[key] = "1"
			}
			s, _ := OpenFunc(tracing.New(client), "order", func(deliver func([]model.Instance)) error { deliver([]model.Instance{in}); return nil })
			ctx, cancel := context.WithTimeout(t.Context(), tt.timeout)
			defer cancel()
			ctx, _ = s.tracer.ReceiveDirect(ctx, "#7~shop:g:1")
			_, err := s.Transport(transportFunc(func(*http.Request) (*http.Response, error) {
				return &http.Response{Body: &countedBody{}}, nil
			})).RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "http://order/api", nil))
			if got := fmt.Sprint(client.State().Channels[0].Tasks); err != nil || got != "[call order]" {
				t.Errorf("%s: got %s, %v, want the name of the call", name, got, err)
			}
			time.Sleep(12 * time.Second)
			if got := client.State().Channels[0].InFlight.Green; got != tt.want {
				t.Errorf("%s: got %d in flight, want %d", name, got, tt.want)
			}
		})
	}
}
