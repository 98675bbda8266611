package secured

import (
	"net/http"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
)

// rightsOf returns r, rw or - for a document, given as NAMESPACE/GROUP/ID.
func rightsOf(t *testing.T, user nacos.Session, document string) (rights string) {
	t.Helper()
	name := strings.Split(document, "/")
	for i, method := range []string{http.MethodGet, http.MethodDelete} { // no document needs to exist
		switch status, body := user.Call(method, "admin/cs/config", "namespaceId", name[0], "groupName", name[1], "dataId", name[2]); status {
		case http.StatusOK, http.StatusNotFound:
			rights += "rw"[i : i+1]
		case http.StatusForbidden:
		default:
			t.Fatalf("%s %s: got status %d: %s", method, document, status, body)
		}
	}
	return max(rights, "-")
}

func grantInProduction(t *testing.T, s *nacos.Server, kind, user string, env ...string) nacos.Session {
	t.Helper()
	s.GrantRole(t, kind, user, append(env, "NAMESPACE=release", "REGISTRY_NAMESPACE=apps")...)
	return s.LogIn(t, user, nacos.UserPassword)
}

// testRightsOfRoles lists what each role may do, and what Nacos refuses.
func testRightsOfRoles(t *testing.T, w *securedServer) {
	users := []nacos.Session{
		grantInProduction(t, w.server, "service", "cart", "CONFIG_GROUPS=shop.cart"),
		grantInProduction(t, w.server, "service", "stock", "CONFIG_GROUPS=depot:STOCK"),
		grantInProduction(t, w.server, "operator", "bea", "CONFIG_GROUPS=shop.cart depot:STOCK"),
		grantInProduction(t, w.server, "viewer", "board", "CONFIG_GROUPS=shop.cart"),
	}
	md5, sha512 := strings.Repeat("0f", 16), strings.Repeat("0f", 64)
	for document, want := range map[string]string{
		"release/BLUE_GREEN/bluegreen.channel.shop": "r r rw r",
		"release/BLUE_GREEN/bluegreen.pins.shop":    "r r rw r",
		"release/BLUE_GREEN/bluegreen.goodbye.1":    "rw rw rw r",
		"release/BLUE_GREEN/bluegreen.selftest":     "rw rw rw r",
		"release/BLUE_GREEN_JOB/job.cart.sum.0":     "rw rw rw r",
		"release/OTHER/app.yaml":                    "- - - -",
		"release/a/b":                               "- - - -",
		"apps/shop.cart/app.yaml":                   "r - rw -",
		"apps/shop-cart/app.yaml":                   "- - - -",
		"depot/STOCK/app.yaml":                      "- r rw -",
		"apps/STOCK/app.yaml":                       "- - - -",
		"apps/billing/app.yaml":                     "- - - -",
		"apps/3rd-party/app.yaml":                   "- - - -",
		"apps/db/app.yaml":                          "- - - -",
		"apps/DEFAULT_GROUP/app.yaml":               "- - - -",
		"apps/DEFAULT_GROUP/app:db":                 "- - - -",
		"apps/dubbo/cart.condition-router":          "r r - -",
		"apps/mapping/x.Cart":                       "rw rw - -",
		"apps/" + md5 + "/cart":                     "rw rw - -",
		"apps/" + sha512 + "/cart":                  "rw rw - -",
		"apps/DEFAULT_GROUP/cart:" + sha512:         "rw rw - -",
	} {
		var got []string
		for _, user := range users {
			got = append(got, rightsOf(t, user, document))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: cart, stock, the operator and the viewer have the rights %s, want %s", document, got, want)
		}
	}
	// The right to listen to a namespace includes its export.
	users = append(users, grantInProduction(t, w.server, "service", "listener", "LISTEN_NAMESPACES=apps"))
	for i, user := range users {
		export, _ := user.Call(http.MethodGet, "admin/cs/config/export", "namespaceId", "apps")
		if got, want := export != http.StatusForbidden, i == len(users)-1; got != want {
			t.Errorf("user %d exports the namespace of the applications: got status %d, want allowed: %t", i, export, want)
		}
	}
}

// testSecondRunRevokesRights begins with two users in the shared role of 0.3.0.
func testSecondRunRevokesRights(t *testing.T, w *securedServer) {
	admin := w.server.LogIn(t, nacos.Admin, nacos.AdminPassword)
	for _, user := range []string{"moved", "forgotten"} {
		admin.Must(http.MethodPost, "auth/user", "username", user, "password", nacos.UserPassword)
		admin.Must(http.MethodPost, "auth/role", "username", user, "role", "bluegreen-service")
	}
	for _, resource := range []string{"apps:SHARED:config/*", "apps:dubbo:config/*", "apps:DEFAULT_GROUP:config/*:[0-9a-f]+", "apps:[0-9a-f]*:config/*"} {
		admin.Must(http.MethodPost, "auth/permission", "role", "bluegreen-service", "resource", resource, "action", "rw")
	}
	forgotten := w.server.LogIn(t, "forgotten", nacos.UserPassword)
	grantInProduction(t, w.server, "service", "moved", "CONFIG_GROUPS=FIRST")
	moved := grantInProduction(t, w.server, "service", "moved", "CONFIG_GROUPS=SECOND")
	for document, want := range map[string]string{
		"apps/billing/app.yaml": "- -", "apps/DEFAULT_GROUP/app:db": "- -", "apps/dubbo/dubbo.properties": "r r", "apps/0/cart": "rw rw",
		"apps/SHARED/app.yaml": "- rw", "apps/FIRST/app.yaml": "- -", "apps/SECOND/app.yaml": "r -",
	} {
		if got := rightsOf(t, moved, document) + " " + rightsOf(t, forgotten, document); got != want {
			t.Errorf("%s: the moved and the forgotten user have the rights %s, want %s", document, got, want)
		}
	}
}
