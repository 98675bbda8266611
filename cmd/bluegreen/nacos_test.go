package main

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

var discardLogger = slog.New(slog.DiscardHandler)

// startProcess starts a process that follows the rules and reports over Nacos.
func startProcess(t *testing.T, addr, service string, color sdk.Color) *sdk.Client {
	t.Helper()
	return startProcessWithIdentity(t, addr, sdk.Identity{Service: service, Color: color})
}

func startProcessWithIdentity(t *testing.T, addr string, id sdk.Identity) *sdk.Client {
	t.Helper()
	return startProcessWithSource(t, addr, nil, id)
}

// startProcessWithSource starts a process that reports over Nacos. It reads its rules from source, or over
// Nacos if source is nil.
func startProcessWithSource(t *testing.T, addr string, source sdk.Source, id sdk.Identity) *sdk.Client {
	t.Helper()
	id.Host, id.PID = "host", 1
	n, err := nacos.Open(nacos.Config{Address: addr, Logger: discardLogger, CacheDir: tempdir.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	if source == nil {
		source = n
	}
	c, err := sdk.NewClient(id, source,
		sdk.WithReporter(n.Reporter()), sdk.WithLogger(discardLogger), sdk.WithLastGoodFile(""))
	if err != nil {
		t.Fatal(err)
	}
	c.OnShutdown(sdk.StopClients, "nacos", n.Close)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := c.Shutdown(ctx); err != nil {
			t.Errorf("shutdown %s: %v", id.Service, err)
		}
	})
	return c
}

// TestCommandsAgainstNacos runs the commands against a Nacos server, with processes that report over it.
func TestCommandsAgainstNacos(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testCommandsAgainstNacos)
}

func testCommandsAgainstNacos(t *testing.T) {
	srv := devstack.RunT(t)
	run := func(line string) (int, string, string) {
		var out, errs bytes.Buffer
		began := time.Now()
		defer func() { t.Logf("%s  %s\n%s", time.Since(began), line, errs.String()) }()
		code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs}, append(strings.Fields(line), "--nacos", srv.Addr()))
		return code, out.String(), errs.String()
	}
	must := func(line string) string {
		t.Helper()
		code, out, errs := run(line)
		if code != exit.OK {
			t.Fatalf("bluegreen %s: exit %d\n%s%s", line, code, out, errs)
		}
		return out
	}
	must("settings --jitter-max 0s")
	for _, c := range sdk.Colors {
		startProcessWithSource(t, srv.Addr(), rulestest.SourceOf(srv), sdk.Identity{Service: "order", Color: c})
	}
	startProcess(t, srv.Addr(), "gateway", sdk.Neutral) // this process also reads the rules over Nacos
	registerInstance(t, srv.Addr(), "order", map[string]string{"bg.service": "order", "bg.color": "green"})
	must("channel create checkout --services order")
	const poll = " --poll 100ms --timeout 30s"
	const fast = " --settle 100ms --quiet 300ms" + poll
	must("wait checkout" + fast)
	must("activate checkout --settle 100ms" + poll)
	var cert store.Certificate
	if err := json.Unmarshal([]byte(must("close checkout blue -o json"+fast)), &cert); err != nil || !cert.Drained || len(cert.Roster) != 3 {
		t.Errorf("got certificate %+v, %v", cert, err)
	}
	must("wait checkout blue --drained" + fast)
	if got := must("explain --from gateway --to order --text #1~checkout:b:2"); !strings.Contains(got, "green: 10.0.0.9:20000") || !strings.Contains(got, "CROSSING, the request was assigned to blue") {
		t.Errorf("got %s", got)
	}
	must("open checkout blue --quiet 300ms" + poll)
	must("share checkout blue=1 green=1" + poll)
	must("promote checkout blue" + poll)
	must("finish checkout" + poll)
	if got := must("lint"); got != "no problems found\n" {
		t.Errorf("lint: %s", got)
	}
	srv.RemoveConfig(sdk.Group, sdk.ChannelDataID("checkout"))
	if code, out, _ := run("lint"); code != exit.ProblemsFound || !strings.Contains(out, "its document is gone") {
		t.Errorf("lint: exit %d: %s", code, out)
	}
	must("repair checkout")
	must("get checkout")
}

// TestZeroCommandStopsNewCalls checks that after one command no caller selects the colour for new
// requests. The log contains the time until then.
func TestZeroCommandStopsNewCalls(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testZeroCommandStopsNewCalls)
}

func testZeroCommandStopsNewCalls(t *testing.T) {
	srv := devstack.RunT(t)
	n, err := nacos.Open(nacos.Config{Address: srv.Addr(), Logger: discardLogger, CacheDir: tempdir.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close(context.Background()) }()
	s := store.New(n, store.WithSettle(0), store.WithPoll(50*time.Millisecond), store.WithAuthor("ann@desk"))
	if err := s.SetJitter(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	callers := []*sdk.Client{
		startProcess(t, srv.Addr(), "order", sdk.Blue), startProcess(t, srv.Addr(), "order", sdk.Green), startProcess(t, srv.Addr(), "gateway", sdk.Neutral),
	}
	if _, err = s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
		t.Fatal(err)
	}
	if _, err = s.Activate(t.Context(), "checkout", sdk.Release{ID: "one", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if _, err := s.Zero(t.Context(), "checkout", sdk.Blue, "errors"); err != nil {
		t.Fatal(err)
	}
	for _, c := range callers {
		eventually.True(t, "blue is at zero at every caller", func() bool {
			ch := c.Rules().Channel("checkout") // nil: a slow process has not read it yet
			return ch != nil && ch.Share.Blue == 0
		})
	}
	t.Logf("blue is at zero at %d callers after %s", len(callers), time.Since(began))
}

// registerInstance adds one instance of a service to the registry.
func registerInstance(t *testing.T, addr, service string, metadata map[string]string) {
	t.Helper()
	target := connect.Target{Nacos: nacos.Config{Address: addr}, RegistryGroup: "DEFAULT_GROUP"}
	proxy, end, err := target.RegistryReader().Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(end)
	_, err = proxy.RegisterInstance(service, "DEFAULT_GROUP", model.Instance{
		Ip: "10.0.0.9", Port: 20000, Enable: true, Healthy: true, Ephemeral: true, Weight: 1, Metadata: metadata,
	})
	if err != nil {
		t.Fatal(err)
	}
}
