package bghttp_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// startApp starts the SDK of a process that uses the Nacos at the address.
func startApp(t *testing.T, address, service string) *bluegreen.App {
	app, err := bluegreen.Start(service, bluegreen.WithNacos(nacos.Config{Address: address, CacheDir: t.TempDir()}), bluegreen.WithStopLimit(eventually.Limit),
		bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = app.Stop() })
	return app
}

// get returns the body of the response, or the error.
func get(ctx context.Context, client *http.Client, url string) string {
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	res, err := client.Do(req)
	if err != nil {
		return err.Error()
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	return string(body)
}

func TestServerAtPortZeroRegistersItsActualPort(t *testing.T) {
	address := devstack.RunT(t).Addr()
	stock := startApp(t, address, "stock")
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "stock") })
	go func() {
		_ = bghttp.ListenAndServe(stock, &http.Server{Addr: "127.0.0.1:0", Handler: handler, ReadHeaderTimeout: eventually.Limit})
	}()
	client := &http.Client{Transport: bghttp.Transport(startApp(t, address, "gateway"), &http.Transport{DisableKeepAlives: true}, "stock")}
	eventually.True(t, "the gateway reaches stock", func() bool { return get(t.Context(), client, "http://stock/") == "stock" })
	if err := stock.Stop(); err != nil {
		t.Error(err)
	}
}

func TestOtherHostsGetNoDecisions(t *testing.T) {
	outside := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, "%q", slices.Concat(r.Header.Values(tracing.Key), r.Header.Values("baggage")))
	}))
	app := startApp(t, devstack.RunT(t).Addr(), "gateway")
	client := &http.Client{Transport: bghttp.Transport(app, outside.Client().Transport, "stock")}
	ctx, _ := app.Tracer().Receive(t.Context(), "#7~checkout:b:1", true)
	if got := get(ctx, client, outside.URL); got != "[]" {
		t.Errorf("got the headers %s", got)
	}
	if got := get(ctx, client, "http://stock:8080/"); !strings.Contains(got, "service stock: no instance") {
		t.Errorf("got %s", got)
	}
}

func TestErrorWithoutAnInstanceNamesTheNamespace(t *testing.T) {
	t.Setenv("BLUE_GREEN_REGISTRY_NAMESPACE", "services")
	app := startApp(t, devstack.RunT(t).Addr(), "gateway")
	client := &http.Client{Transport: bghttp.Transport(app, nil, "stock", "order?namespace=shop&group=web")}
	for url, want := range map[string]string{
		"http://stock/": `service stock: no instance in namespace "services" and group "DEFAULT_GROUP"`,
		"http://order/": `service order: no instance in namespace "shop" and group "web"`,
	} {
		if got := get(t.Context(), client, url); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", url, got, want)
		}
	}
}

func TestAddressInUseStopsTheProcess(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	app := startApp(t, devstack.RunT(t).Addr(), "stock")
	if err := bghttp.ListenAndServe(app, &http.Server{Addr: l.Addr().String(), ReadHeaderTimeout: eventually.Limit}); !strings.Contains(fmt.Sprint(err), "address already in use") {
		t.Errorf("got %v", err)
	}
}
