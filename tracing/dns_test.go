package tracing_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func withDNSName(ch *sdk.Channel) *sdk.Channel {
	ch.DNS = []sdk.DNSName{{Name: "api", Namespace: "shop", Service: "order", IP: "10.96.0.7", Ports: []int{80, 443}}}
	return ch
}

// fakeServices returns a transport that reaches one server for each name. A server answers with its name,
// the host that the caller has asked for, and the body.
func fakeServices(t *testing.T, isTLS bool, names ...string) *http.Transport {
	addresses := map[string]string{}
	for _, name := range names {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.TLS == nil || r.TLS.ServerName == r.Host {
				fmt.Fprintf(w, "%s %s %s", name, r.Host, body)
			}
		}))
		if isTLS {
			s.StartTLS()
		} else {
			s.Start()
		}
		t.Cleanup(s.Close)
		addresses[name] = s.Listener.Addr().String()
	}
	return &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			if name, _, _ := strings.Cut(address, "."); addresses[name] != "" {
				return net.Dial(network, addresses[name])
			}
			return nil, &net.OpError{Op: "dial", Err: errors.New("refused")}
		},
	}
}

func postByName(ctx context.Context, transport http.RoundTripper, url string) string {
	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, url, io.NopCloser(strings.NewReader("body")))
	res, err := transport.RoundTrip(r)
	if err != nil {
		return err.Error()
	}
	return answerOf(res)
}

func TestCallsByDNSNameKeepTheirColorOnOpenConnections(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, withDNSName(activeChannel("shop", 50, "order")))
	for _, scheme := range []string{"http", "https"} {
		transport := tracer.Transport(fakeServices(t, scheme == "https", "api", "api-blue", "api-green"))
		for _, color := range []string{"blue", "green", "blue", "green"} {
			ctx, _ := tracer.Receive(t.Context(), "#1~shop:"+color[:1]+":17", true)
			if got, want := postByName(ctx, transport, scheme+"://api.shop.svc/"), "api-"+color+" api.shop.svc body"; got != want {
				t.Errorf("%s: got %q, want %q", scheme, got, want)
			}
		}
	}
	if got, _ := sdk.ReadSections[inventory.Inventory](new(tracer.Client().State()), inventory.Section); len(got) != 1 || fmt.Sprint(got[0].References) != "[order]" {
		t.Errorf("got the inventory %+v, want a reference to order", got)
	}
}

func TestDestinationOfCallByDNSName(t *testing.T) {
	const all = "api api-blue api-green"
	blue, strict := activeChannel("shop", 100, "order"), activeChannel("shop", 100, "order")
	strict.WhenEmpty = sdk.Fail
	for name, c := range map[string]struct {
		ch               *sdk.Channel
		live, host, want string
	}{
		"without a request": {blue, all, "api.shop.svc", "api-blue "},
		"between releases":  {idleChannel("shop", "order"), all, "api.shop.svc", "api "},
		"other namespace":   {blue, all, "api.test.svc", "api "},
		"other port":        {blue, all, "api.shop.svc:81", "api "},
		"empty colour":      {blue, "api api-green", "api.shop.svc", "api-green api.shop.svc body"},
		"no colour":         {blue, "api", "api.shop.svc", "api api.shop.svc body"},
		"whenEmpty: fail":   {strict, "api api-green", "api.shop.svc", "bluegreen: no live blue instance of service order"},
	} {
		tracer := newTracer(t, "gateway", sdk.Neutral, withDNSName(c.ch))
		waitFor(t, func() bool { return tracer.Client().HasConverged("shop") })
		if got := postByName(t.Context(), tracer.Transport(fakeServices(t, false, strings.Fields(c.live)...)), "http://"+c.host); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCallerThatIgnoresTheColorsIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		url    string
		header http.Header
		want   string
	}{
		"without the SDK": {"http://api.shop.svc/", nil, "[{ api 192.0.2.1}]"},
		"earlier SDK":     {"http://api.shop.svc/", http.Header{"Bluegreen": {"#1~shop:g:17"}, "Bluegreen-To": {"api.shop.svc"}}, "[{ api 192.0.2.1}]"},
		"proxy":           {"http://shop.example/", http.Header{"X-Forwarded-For": {"192.0.2.9"}}, "[{  192.0.2.1}]"},
		"with the SDK":    {"http://api.shop.svc/", http.Header{"Bluegreen": {"#1~shop:b:16"}, "Bluegreen-To": {"api.shop.svc"}}, "[]"},
		"by the registry": {"http://10.244.0.3/", nil, "[]"},
		"probe":           {"http://api.shop.svc/healthz", nil, "[]"},
	} {
		ch := withDNSName(activeChannel("shop", 0, "order"))
		ch.Stage.Blue = sdk.Out
		tracer, r := newTracer(t, "order", sdk.Blue, ch), httptest.NewRequest(http.MethodGet, c.url, nil)
		r.Header = c.header
		tracer.Middleware(tracing.WithTrust())(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), r)
		if got, _ := sdk.ReadSections[kubedns.Unrouted](new(tracer.Client().State()), kubedns.UnroutedSection); fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestPlainCallersReconnectWhileTheOtherColorHasAShare(t *testing.T) {
	onlyBlue := withDNSName(activeChannel("shop", 1, "order"))
	onlyBlue.Share.Green = 0
	for name, c := range map[string]struct {
		ch     *sdk.Channel
		header http.Header
		want   string
	}{
		"no share":           {withDNSName(activeChannel("shop", 0, "order")), nil, "close"},
		"both have a share":  {withDNSName(activeChannel("shop", 1, "order")), nil, "close"},
		"the whole share":    {onlyBlue, nil, ""},
		"outside Kubernetes": {activeChannel("shop", 0, "order"), nil, ""},
		"upgrade":            {withDNSName(activeChannel("shop", 0, "order")), http.Header{"Upgrade": {"websocket"}}, ""},
		"with the SDK":       {withDNSName(activeChannel("shop", 0, "order")), http.Header{"Bluegreen": {"#1~shop:b:16"}, "Bluegreen-To": {"api.shop.svc"}}, ""},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "http://api.shop.svc/", nil)
		r.Header = c.header
		newTracer(t, "order", sdk.Blue, c.ch).Middleware(tracing.WithTrust())(http.NotFoundHandler()).ServeHTTP(w, r)
		if got := w.Header().Get("Connection"); got != c.want {
			t.Errorf("%s: got the header Connection %q, want %q", name, got, c.want)
		}
	}
}
