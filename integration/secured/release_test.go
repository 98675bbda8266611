package secured

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/job/cron"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// testReleaseWithRolePermissions runs a release of a dubbo-go service and a timed job, with only
// the permissions of their roles. The short form ends with the first share.
func testReleaseWithRolePermissions(t *testing.T, service, operator sdknacos.Config) {
	const channel = "trips"
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	records := &sources.Registry{Nacos: operator, Group: "DEFAULT_GROUP"}
	desk := store.New(openNacos(t, operator), store.WithRegistry(records.InstancesByService), store.WithReplicas(map[string]int{"seat": 1, "fare": 1}),
		store.WithPoll(250*time.Millisecond), store.WithSettle(200*time.Millisecond), store.WithQuiet(200*time.Millisecond), store.WithTimeout(eventually.Limit))
	must(desk.Create(ctx, channel, []string{"seat", "fare"}))
	seats, runs := map[sdk.Color]*dubbotest.Node{}, map[sdk.Color]*atomic.Int64{}
	for _, color := range sdk.Colors {
		seats[color], runs[color] = startDubboProcess(t, service, "seat", color.String(), "v1"), startJob(t, service, color)
	}
	gateway := startDubboProcess(t, service, "gateway", "", "v1")
	awaitReports := func() {
		eventually.True(t, "all processes report", func() bool {
			all, _ := desk.Agents(ctx)
			return len(all) == 5
		})
	}
	awaitReports()
	must(desk.Activate(ctx, channel, sdk.Release{ID: "r1", Stable: sdk.Green}))
	must(desk.Share(ctx, channel, sdk.PerColor[int]{Green: 1}))
	checkCallsReachColor(t, gateway, sdk.Green)
	eventually.True(t, "the job runs", func() bool { return runs[sdk.Blue].Load()+runs[sdk.Green].Load() > 0 })
	if !soak.On() {
		return
	}
	for _, color := range sdk.Colors {
		must(desk.Close(ctx, channel, color))
		drained, other := runs[color].Load(), runs[color.Other()].Load()
		seats[color].Stop()
		startDubboProcess(t, service, "seat", color.String(), "v2")
		checkCallsReachColor(t, gateway, color.Other())
		eventually.True(t, "the other colour runs the job", func() bool { return runs[color.Other()].Load() >= other+2 })
		if n := runs[color].Load() - drained; n > 0 {
			t.Errorf("%d runs on %s after its certificate", n, color)
		}
		awaitReports()
		must(desk.Open(ctx, channel, color))
		must(desk.Share(ctx, channel, map[sdk.Color]sdk.PerColor[int]{sdk.Blue: {Blue: 1}, sdk.Green: {Green: 1}}[color]))
		checkCallsReachColor(t, gateway, color)
		must(desk.Promote(ctx, channel, color))
	}
	must(desk.Share(ctx, channel, sdk.Both(1)))
	must(desk.Finish(ctx, channel))
}

func checkCallsReachColor(t *testing.T, caller *dubbotest.Node, color sdk.Color) {
	t.Helper()
	got := caller.Call("x.seat", "", 30, 1)
	if len(got.Errors) > 0 {
		t.Errorf("failed calls: %v", got.Errors)
	}
	for reply, n := range got.Replies {
		if !strings.HasPrefix(reply, "seat/"+color.String()) {
			t.Errorf("%d replies from %s, want all from %s", n, reply, color)
		}
	}
}

// startDubboProcess starts a provider, or a caller if it has no colour. Only dubbo-go's configuration
// contains the address and the login. Providers register in both modes; the caller finds them by
// application, which needs the most permissions.
func startDubboProcess(t *testing.T, login sdknacos.Config, app, color, version string) *dubbotest.Node {
	t.Helper()
	cfg := dubbotest.Config{App: app, Color: color, Version: version, Env: []string{sdknacos.EnvGroup + "=" + login.Group}}
	mode, role := "service", "consumer: {check: false, request-timeout: 2m, references: {x.seat: {interface: x.seat, check: false}}}"
	if color == "" {
		cfg.Consume = []string{"x.seat"}
	} else {
		cfg.Provide, cfg.Port = []string{"x.seat"}, freeport.New(t)
		mode, role = "all", fmt.Sprintf("provider: {services: {x.seat: {interface: x.seat}}}\n  protocols: {triple: {name: tri, ip: 127.0.0.1, port: %d}}", cfg.Port)
	}
	cfg.YAML = &dubbotest.YAML{Text: fmt.Sprintf(`dubbo:
  application: {name: %s, metadata-type: remote}
  logger: {driver: zap, level: error, format: text, appender: console}
  registries:
    nacos: {protocol: nacos, address: %q, username: %q, password: %q, registry-type: %s, timeout: 2m, use-as-config-center: false, use-as-meta-report: true}
  %s
`, app, login.Address, login.Username, login.Password, mode, role)}
	return dubbotest.Start(t, cfg)
}

// startJob starts a member of a job, and returns the number of its runs.
func startJob(t *testing.T, login sdknacos.Config, color sdk.Color) *atomic.Int64 {
	t.Helper()
	id := sdk.Identity{Service: "fare", Color: color, Host: color.String(), PID: 1}
	app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithNacos(login), bluegreen.WithoutAdapters(),
		bluegreen.WithStopLimit(eventually.Limit), bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(login.Logger)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := app.Stop(); err != nil {
			t.Error(err)
		}
	})
	runs := new(atomic.Int64)
	if err := cron.Add(app, "reprice", "* * * * * *", func(context.Context, time.Time) error { runs.Add(1); return nil }); err != nil {
		t.Fatal(err)
	}
	return runs
}
