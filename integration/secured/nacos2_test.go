package secured

import (
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/registry/guard"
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
	t.Run("rights", func(t *testing.T) { testRightsOfRoles(t, w) })
	t.Run("admin API", func(t *testing.T) { testAdminAPI(t, w) })
	t.Run("roles", func(t *testing.T) { testRolePermissions(t, w) })
	logins := &journey.Logins{GrantRole: s.GrantRole, Password: nacos.UserPassword}
	journey.RunWithLogins(t, journey.Servers{Nacos: s.Addr()}, logins, []journey.Row{journey.DubboWithJobRow()})
}

// testAdminAPI checks that the client of the guard lists and edits the instances of all clusters.
func testAdminAPI(t *testing.T, w *securedServer) {
	const group, service = "GUARDED", "providers:x.Legacy::"
	ctx := t.Context()
	admin, err := guard.NewAdmin(guard.AdminConfig{
		Addresses: []string{w.server.Addr()}, Username: nacos.Admin, Password: nacos.AdminPassword, Client: &http.Client{Timeout: eventually.Limit},
	})
	if err != nil {
		t.Fatal(err)
	}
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
