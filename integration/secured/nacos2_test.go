package secured

import (
	"fmt"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// TestNacos2 repeats the tests of rights on a Nacos 2 with MySQL, and runs a release there.
func TestNacos2(t *testing.T) {
	t.Parallel()
	s := nacos.RunNacos2(t, nacos.Options{Properties: map[string]string{rightsCache: "false"}}.WithLogin(time.Hour))
	w := &securedServer{server: s, adminConfig: sdknacos.Config{
		Address: s.Addr(), Username: nacos.Admin, Password: nacos.AdminPassword, Timeout: eventually.Limit, Logger: slog.New(slog.DiscardHandler),
	}}
	t.Run("second run", func(t *testing.T) { testSecondRunRevokesRights(t, w) })
	for name, test := range map[string]func(*testing.T, *securedServer){
		"rights": testRightsOfRoles, "roles": testRolePermissions, "admin API": testAdminAPI, "console": testOfflineAndOnlineIsUndone,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, w)
		})
	}
	logins := &journey.Logins{GrantRole: s.GrantRole, Password: nacos.UserPassword}
	journey.RunWithLogins(t, journey.Servers{Nacos: s.Addr()}, logins, []journey.Row{journey.DubboWithJobRow()})
}

// testAdminAPI checks that the client of the guard lists and edits the instances of all clusters.
func testAdminAPI(t *testing.T, w *securedServer) {
	const group, service = "GUARDED", "providers:x.Legacy::"
	ctx := t.Context()
	admin := openAdmin(t, w)
	if list, err := admin.List(ctx, group, service); err != nil || len(list) > 0 {
		t.Errorf("a missing service: got %v, %v, want nothing", list, err)
	}
	for _, cluster := range []string{"east", "west"} {
		instance := model.Instance{Ip: "127.0.0.1", Port: 20880, ClusterName: cluster, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}
		if _, err := openNaming(t, w.adminConfig).RegisterInstance(service, group, instance); err != nil {
			t.Fatal(err)
		}
	}
	edit := guard.Edit{IP: "127.0.0.1", Port: 20880, Cluster: "west", Weight: 7, Metadata: map[string]string{"zone": "b"}}
	if err := admin.Edit(ctx, group, service, edit); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the list has both instances, and the edit of the second", func() bool {
		list, err := admin.List(ctx, group, service)
		if err != nil {
			t.Fatal(err)
		}
		return len(list) == 2 && list[0].Enabled && !list[1].Enabled && list[1].Weight == 7 && list[1].Metadata["zone"] == "b"
	})
}

// testOfflineAndOnlineIsUndone checks that a process removes the edit that the console leaves behind.
func testOfflineAndOnlineIsUndone(t *testing.T, w *securedServer) {
	const group, record = "EDITED", "cart.http"
	cfg := w.adminConfig
	cfg.Group = group
	desk := openNacos(t, cfg)
	publishRules(t, desk, newCheckoutChannel(1, "cart"))
	naming, err := libraryclient.Open(tempdir.New(t), cfg.ClientParam)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = naming.Close() })
	client := sdktest.NewClient(t, sdk.Identity{Service: "cart", Color: sdk.Blue}, desk)
	instance := vo.RegisterInstanceParam{ServiceName: record, GroupName: group, Ip: "127.0.0.1", Port: 80, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}
	_, err = registry.Follow(client, naming.Client, []vo.RegisterInstanceParam{instance},
		registry.WithServers(naming.Param.ServerConfigs, *naming.Param.ClientConfig), registry.WithFarewell(0))
	if err != nil {
		t.Fatal(err)
	}
	reader := openNaming(t, cfg)
	awaitWeight := func(want float64) {
		eventually.True(t, fmt.Sprint("the instance has the weight ", want), func() bool {
			list, _ := reader.Instances(group, record)
			return len(list) == 1 && list[0].Weight == want
		})
	}
	awaitWeight(registry.FullWeight)
	for _, isOnline := range []bool{false, true} {
		edit := guard.Edit{IP: instance.Ip, Port: int(instance.Port), Enabled: isOnline, Weight: registry.FullWeight}
		if err := openAdmin(t, w).Edit(t.Context(), group, record, edit); err != nil {
			t.Fatal(err)
		}
	}
	rules := newCheckoutChannel(2, "cart")
	rules.Share = sdk.PerColor[int]{Blue: 1, Green: 4}
	publishRules(t, desk, rules)
	awaitWeight(registry.FullWeight / 4)
}

func openAdmin(t *testing.T, w *securedServer) *guard.Admin {
	admin, err := guard.NewAdmin(guard.AdminConfig{
		Addresses: []string{w.server.Addr()}, Username: nacos.Admin, Password: nacos.AdminPassword, Client: &http.Client{Timeout: eventually.Limit},
	})
	if err != nil {
		t.Fatal(err)
	}
	return admin
}
