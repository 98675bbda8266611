package panel

import (
	"net/http"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestPanelWithoutTokensAdmitsOnlyTheOwnerOfItsLink(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		asByDefault := optionFunc(func(c *config) { c.isOpen = defaultConfig().isOpen })
		e := newTestPanel(t, asByDefault, WithLocalUser("Ann Lee"), WithMetrics(http.NotFoundHandler()))
		b := e.browser()
		for _, c := range []struct {
			method, path string
			want         int
		}{
			{"GET", "/channels/checkout/begin", http.StatusSeeOther}, {"POST", "/channels/checkout/begin", http.StatusUnauthorized},
			{"POST", "/alerts", http.StatusUnauthorized}, {"GET", "/metrics", http.StatusUnauthorized}, {"GET", "/healthz", http.StatusOK},
			{"GET", "/login?token=", http.StatusForbidden}, {"GET", e.panel.Link("") + "x", http.StatusForbidden},
			{"GET", "/", http.StatusSeeOther}, {"GET", e.panel.Link(""), http.StatusSeeOther},
		} {
			if res, _ := b.do(c.method, c.path, nil); res.StatusCode != c.want {
				t.Errorf("%s %s: got %s, want %d", c.method, c.path, res.Status, c.want)
			}
		}
		wantContains(t, b.get("/channels/checkout/begin"), "Ann Lee", "sign-out")
		e.browser().withHeader("Authorization", "Bearer "+e.panel.StartToken()).withHeader("Host", "release.example").get("/")
	})
}

func TestLinkAcceptsNoLastingToken(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		tokens, secrets := newTokens(t)
		e := newTestPanel(t, tokens)
		b := e.browser()
		b.get("/login?token=" + secrets[auth.Admin])
		if res, _ := b.do("GET", "/", nil); res.StatusCode != http.StatusSeeOther || e.panel.Link("http://a") != "http://a" {
			t.Errorf("got %s and the link %s, want the sign-in page and a link without a token", res.Status, e.panel.Link("http://a"))
		}
	})
}
