package bghttp_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// echoTransport answers each request itself, with the host of its URL and its decisions.
type echoTransport struct{}

func (echoTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	text := fmt.Sprintf("%s %q", r.URL.Host, r.Header.Get(tracing.Key))
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(text))}, nil
}

func TestHostsOutsideNacos(t *testing.T) {
	rules, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"stock"},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
		DNS: []sdk.DNSName{{Name: "api", Namespace: "shop", Service: "stock"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	app, err := bluegreen.Start("gateway", bluegreen.WithSource(rules))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = app.Stop() })
	if err := app.Client().WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctx, _ := app.Tracer().Receive(t.Context(), "#7~checkout:b:1", true)
	for _, c := range []struct {
		name      string
		transport http.RoundTripper
		url, want string
	}{
		{"Kubernetes Service", bghttp.Transport(app, echoTransport{}), "http://api.shop.svc/", `api-blue.shop.svc:80 "#7~checkout:b:1"`},
		{"fixed host", bghttp.Transport(app, echoTransport{}), "http://balancer.test/", `balancer.test ""`},
		{"fixed host with App.Transport", app.Transport(echoTransport{}), "http://balancer.test/", `balancer.test "#7~checkout:b:1"`},
	} {
		if got := get(ctx, &http.Client{Transport: c.transport}, c.url); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
