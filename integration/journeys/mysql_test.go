package journeys_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// rightsCache is on in production. Nacos then reloads the rights every 15 s.
const rightsCache = "nacos.core.auth.caching.enabled"

// productionOptions require a login.
func productionOptions(db *nacos.MySQL) nacos.Options {
	return nacos.Options{Database: db, Properties: map[string]string{rightsCache: "true"}}.WithLogin(5 * time.Hour)
}

func loginsOf(s *nacos.Server) *journey.Logins {
	return &journey.Logins{GrantRole: s.GrantRole, Password: nacos.UserPassword, Delay: 25 * time.Second}
}

func TestProductionOnMySQL(t *testing.T) {
	t.Parallel()
	db := nacos.RunMySQL(t)
	options := productionOptions(db)
	options.Properties[rightsCache] = "false"
	s := nacos.RunT(t, options)
	logins := loginsOf(s)
	logins.Delay = 0
	t.Run("roles", func(t *testing.T) { testRolesAreStored(t, s, db) })
	t.Run("originals", func(t *testing.T) { testOriginals(t, s, db) })
	journey.RunWithLogins(t, journey.Servers{Nacos: s.Addr()}, logins, []journey.Row{journey.ProductionRow(db.SetReadOnly)})
}

func TestJourneysOnMySQL(t *testing.T) {
	if !wantsAllRows() {
		t.Skip("run `make real-journeys`")
	}
	s := nacos.RunT(t, productionOptions(nacos.RunMySQL(t)))
	journey.RunWithLogins(t, journey.Servers{Nacos: s.Addr(), NameServer: rocketmq.Shared(t).NameServer().Addr()}, loginsOf(s), journey.Rows())
}

func TestClusterOnMySQL(t *testing.T) {
	if !wantsAllRows() {
		t.Skip("run `make real-journeys`")
	}
	cluster := nacos.RunClusterT(t, 3, productionOptions(nacos.RunMySQL(t)))
	servers := journey.Servers{Nacos: cluster[0].Addr() + "," + cluster[1].Addr() + "," + cluster[2].Addr()}
	journey.RunWithLogins(t, servers, loginsOf(cluster[0]), journey.RowsNamed(t, "grpc/given up", "job/released", "config/with code"))
}

// testRolesAreStored checks that roles.sh succeeds only if the database has the rights.
func testRolesAreStored(t *testing.T, s *nacos.Server, db *nacos.MySQL) {
	db.Query(t, "insert into nacos.roles (username, role) values ('cart', 'bluegreen.cart')") // as by another server of a cluster
	granted := strings.Count(s.GrantRole(t, "service", "cart", "CONFIG_GROUPS=SHOP"), "granted")
	if got := db.Query(t, "select count(*) from nacos.permissions where role = 'bluegreen.cart'"); granted == 0 || got != fmt.Sprint(granted) {
		t.Errorf("got %s rights in the database, and the script has listed %d", got, granted)
	}
	db.SetReadOnly(t, true)
	defer db.SetReadOnly(t, false)
	if out, err := s.RolesCommand(t, "service", "cart").CombinedOutput(); err == nil || !strings.Contains(string(out), "DELETE permission") {
		t.Errorf("got %v and %q, want a failure to revoke the right to SHOP", err, out)
	}
}

// testOriginals checks what a release needs of an original, in the namespace where Nacos stores it twice.
func testOriginals(t *testing.T, s *nacos.Server, db *nacos.MySQL) {
	s.GrantRole(t, "operator", "ann", "NAMESPACE=release", "REGISTRY_NAMESPACE=public", "CONFIG_GROUPS=SHOP")
	n, err := sdknacos.Open(sdknacos.Config{
		Address: s.Addr(), Namespace: "release", Username: "ann", Password: nacos.UserPassword, Timeout: eventually.Limit, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, console := t.Context(), s.LogIn(t, nacos.Admin, nacos.AdminPassword)
	defer n.Close(ctx)
	group, _ := n.ConfigGroup("public", "SHOP", "text")
	inspector := group.(appconfig.Inspector)
	for _, id := range []string{"plain", "imported", "tried"} {
		console.Must(http.MethodPost, "admin/cs/config", "groupName", "SHOP", "dataId", id, "content", "a=1", "type", "properties", "desc", "限额", "configTags", "pay", "appName", "shop")
	}
	db.Query(t, `use nacos; update config_info set md5 = md5('a=0') where data_id = 'imported';
		insert into config_info_gray (data_id, group_id, tenant_id, content, md5, gray_name, gray_rule)
		values ('tried', 'SHOP', 'public', 'a=9', md5('a=9'), 'beta', '{"type":"beta","version":"1.0.0","expr":"192.0.2.1","priority":1}')`)
	for id, want := range map[string]string{"plain": "<nil>", "imported": "its md5", "tried": "has a beta"} {
		var obstacle error
		eventually.NoError(t, "the HTTP port answers", func() error { obstacle, err = inspector.FindObstacle(ctx, id, "a=1"); return err })
		if !strings.Contains(fmt.Sprint(obstacle), want) {
			t.Errorf("%s: got the obstacle %v, want %q", id, obstacle, want)
		}
	}
	eventually.True(t, "the outdated checksum is a definite refusal", func() bool { return errors.Is(inspector.Rehearse(ctx, "imported", "a=1"), sdk.ErrPermanent) })
	eventually.True(t, "an emoji is a definite refusal", func() bool { return errors.Is(group.Publish(ctx, "copy", "a=🎉", ""), sdk.ErrPermanent) })
	eventually.NoError(t, "the rehearsal passes", func() error { return inspector.Rehearse(ctx, "plain", "a=1") })
	eventually.NoError(t, "the original is replaced", func() error { return group.Publish(ctx, "plain", "a=2", "a=1") })
	got := console.Must(http.MethodGet, "admin/cs/config", "groupName", "SHOP", "dataId", "plain")
	for _, want := range []string{`"content":"a=2"`, `"type":"properties"`, `"desc":"限额"`, `"configTags":"pay"`, `"appName":"shop"`} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
