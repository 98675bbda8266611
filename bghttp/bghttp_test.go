package bghttp_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// cluster has the services order and stock. The gateway calls order, and order calls stock.
type cluster struct {
	t     *testing.T
	nacos nacos.Config
	apps  map[sdk.Color][]*bluegreen.App

	responseCounts map[string]int
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	cfg := nacos.Config{Address: devstack.RunT(t).Addr(), CacheDir: t.TempDir()}
	return &cluster{t: t, nacos: cfg, apps: map[sdk.Color][]*bluegreen.App{}, responseCounts: map[string]int{}}
}

func (c *cluster) start(id sdk.Identity) *bluegreen.App {
	app := bluegreen.MustStart(id.Service, bluegreen.WithIdentity(id), bluegreen.WithNacos(c.nacos), bluegreen.WithStopLimit(eventually.Limit),
		bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))))
	c.t.Cleanup(func() { _ = app.Stop() }) // deploy checks that processes stop in order
	return app
}

// serve starts a process that answers with its version, and that of its callee if it has one.
func (c *cluster) serve(id sdk.Identity, callees ...string) {
	app := c.start(id)
	c.apps[id.Color] = append(c.apps[id.Color], app)
	client := &http.Client{Transport: bghttp.Transport(app, &http.Transport{DisableKeepAlives: true}, callees...)}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := id.Version
		for _, callee := range callees {
			answer += " " + get(r.Context(), client, "http://"+callee+"/")
		}
		_, _ = io.WriteString(w, answer)
	})
	go func() {
		_ = bghttp.ListenAndServe(app, &http.Server{Addr: "127.0.0.1:0", Handler: handler, ReadHeaderTimeout: eventually.Limit})
	}()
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

func (c *cluster) deploy(color sdk.Color, version string) (err error) {
	for _, app := range c.apps[color] {
		err = errors.Join(err, app.Stop())
	}
	c.apps[color] = nil
	c.serve(sdk.Identity{Service: "stock", Color: color, Version: version})
	c.serve(sdk.Identity{Service: "order", Color: color, Version: version}, "stock")
	return err
}

// Deploy implements run.Deployer.
func (c *cluster) Deploy(_ context.Context, d run.Deployment) error { return c.deploy(d.Color, "v2") }

const plan = `{apiVersion: bluegreen/v1, channel: checkout, release: r1, first: blue, deploy: {command: none}, ramp: {steps: [50], hold: 2s},
  waits: {clientTimeout: 1ms}, gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]}`

func TestReleaseUnderLoad(t *testing.T) {
	c := newCluster(t)
	backend, err := nacos.Open(c.nacos)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = backend.Close(context.Background()) })
	operator := store.New(backend)
	_, err = operator.Create(t.Context(), "checkout", []string{"order", "stock"})
	if err := errors.Join(err, operator.SetJitter(t.Context(), time.Millisecond), c.deploy(sdk.Blue, "v1"), c.deploy(sdk.Green, "v1")); err != nil {
		t.Fatal(err)
	}
	gateway := &http.Client{Transport: bghttp.Transport(c.start(sdk.Identity{Service: "gateway"}), &http.Transport{DisableKeepAlives: true}, "order")}
	eventually.NoError(t, "all processes see each other", func() error {
		for range 30 {
			if answer := get(t.Context(), gateway, "http://order/"); answer != "v1 v1" {
				return errors.New(answer)
			}
		}
		return nil
	})
	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	load.Go(func() {
		for pause.For(ctx, 10*time.Millisecond) {
			c.responseCounts[get(t.Context(), gateway, "http://order/")]++
		}
	})
	r := run.NewRunner(operator, run.WithDeployer(c), run.WithFailFast(true))
	rec, err := r.Begin(t.Context(), plan)
	if err == nil {
		rec, err = r.Run(t.Context(), "checkout")
	}
	stop()
	load.Wait()
	if err != nil || rec.State.Status != run.Completed {
		t.Fatalf("got %v, %+v", err, rec)
	}
	if len(c.responseCounts) != 2 || c.responseCounts["v1 v1"] == 0 || c.responseCounts["v2 v2"] == 0 {
		t.Errorf("got the answers %v, want both versions and never both in one request", c.responseCounts)
	}
}

func TestOtherHostsGetNoDecisions(t *testing.T) {
	outside := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, "%q", slices.Concat(r.Header.Values(tracing.Key), r.Header.Values("baggage")))
	}))
	defer outside.Close()
	app := newCluster(t).start(sdk.Identity{Service: "gateway"})
	client := &http.Client{Transport: bghttp.Transport(app, outside.Client().Transport, "stock")}
	ctx, _ := app.Tracer().Receive(t.Context(), "#7~checkout:b:1", true)
	if got := get(ctx, client, outside.URL); got != "[]" {
		t.Errorf("got the headers %s", got)
	}
	if got := get(ctx, client, "http://stock:8080/"); !strings.Contains(got, "service stock: no instance") {
		t.Errorf("got %s", got)
	}
}

func TestAddressInUseStopsTheProcess(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	app := newCluster(t).start(sdk.Identity{Service: "stock"})
	if err := bghttp.ListenAndServe(app, &http.Server{Addr: l.Addr().String(), ReadHeaderTimeout: eventually.Limit}); !strings.Contains(fmt.Sprint(err), "address already in use") {
		t.Errorf("got %v", err)
	}
}
