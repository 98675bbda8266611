package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// runOnServer runs a command against a server, and returns its exit code and both outputs.
func runOnServer(t *testing.T, srv *devstack.Server, line string) (int, string) {
	var out safeBuffer
	code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, append(strings.Fields(line), "--nacos", srv.Addr()))
	return code, out.String()
}

func TestUnfitServerIsNamed(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testUnfitServerIsNamed)
}

func testUnfitServerIsNamed(t *testing.T) {
	const want = "this Nacos lacks batch registration"
	srv := devstack.RunT(t)
	for _, line := range []string{"channel create checkout --services order", "lint"} {
		if code, out := runOnServer(t, srv, line); code != exit.OK {
			t.Fatalf("%s: got exit %d on a fit server\n%s", line, code, out)
		}
	}
	srv.Control("BatchInstanceRequest", func(devstack.Request) (bool, error) { return false, errors.New("RequestHandler Not Found") })
	for line, wantCode := range map[string]int{"lint": exit.ProblemsFound, "apply " + writePlanFile(t, manualPlan): exit.Refused} {
		if code, out := runOnServer(t, srv, line); code != wantCode || !strings.Contains(out, want) {
			t.Errorf("%s: got exit %d, want %d and %q\n%s", line, code, wantCode, want, out)
		}
	}
}

// startProvider starts a process of the service order that registers one instance.
func startProvider(t *testing.T, srv *devstack.Server, color sdk.Color, ip string) {
	server := srv.ServerConfig()
	instance := vo.RegisterInstanceParam{ServiceName: "order.http", Ip: ip, Port: 80, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}
	reader := registry.WithServers([]constant.ServerConfig{server}, constant.ClientConfig{TimeoutMs: uint64(eventually.Limit.Milliseconds()), CacheDir: tempdir.New(t)})
	naming := namingtest.Open(t, server.IpAddr, server.Port)
	_, err := registry.Follow(startProcess(t, srv.Addr(), "order", color), naming, []vo.RegisterInstanceParam{instance},
		reader, registry.WithReconcileInterval(time.Second), registry.WithFarewell(0))
	if err != nil {
		t.Fatal(err)
	}
}

func TestOfflineInstanceIsNamedBeforeTheFirstStep(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testOfflineInstanceIsNamedBeforeTheFirstStep)
}

func testOfflineInstanceIsNamedBeforeTheFirstStep(t *testing.T) {
	const remedy = "bluegreen registry restore order --record order.http --instance 192.0.2.1:80"
	srv := devstack.RunT(t)
	if code, out := runOnServer(t, srv, "channel create checkout --services order"); code != exit.OK {
		t.Fatal(out)
	}
	startProvider(t, srv, sdk.Blue, "192.0.2.1")
	startProvider(t, srv, sdk.Green, "192.0.2.2")
	if err := srv.UpdateInstance("", "order.http", "192.0.2.1", 80, devstack.Overlay{Enabled: new(false)}); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "plan names the edit", func() bool {
		_, out := runOnServer(t, srv, "plan "+writePlanFile(t, manualPlan))
		return strings.Contains(out, "overrides instance 192.0.2.1:80") && strings.Contains(out, remedy)
	})
	before, _ := srv.Config(sdk.Group, sdk.ChannelDataID("checkout"))
	code, out := runOnServer(t, srv, "activate checkout --stable green --timeout 1s")
	after, _ := srv.Config(sdk.Group, sdk.ChannelDataID("checkout"))
	if code == exit.OK || !strings.Contains(out, remedy) || after != before {
		t.Errorf("activate: got exit %d, want the remedy and no publish; the rules are unchanged: %t\n%s", code, after == before, out)
	}
}
