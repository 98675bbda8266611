package panel

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestFormAfterEndOfSignInLeadsToSignIn(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, _ := newTokens(t)
		b := newTestPanel(t, with).browser().withHeader("Accept", "text/html,*/*")
		for from, back := range map[string]string{b.baseURL + "/channels/checkout?x=1": "/channels/checkout?x=1", "https://other.example/jobs": "/", "": "/"} {
			res, _ := b.withHeader("Referer", from).do(http.MethodPost, "/channels/checkout/say/pause", url.Values{"at": {"1"}})
			if res.StatusCode != http.StatusSeeOther {
				t.Fatalf("from %q: %s", from, res.Status)
			}
			wantContains(t, b.get(res.Header.Get("Location")), "Nothing was done: your sign-in has ended", `name="back" value="`+back+`"`)
		}
	})
}

func TestTokenMayHaveSpacesAroundIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		b := newTestPanel(t, with).browser()
		b.signIn(" " + secrets[auth.Viewer] + " \n")
		wantContains(t, b.get("/"), "the-viewer")
	})
}

func TestPagesNameTheLimitOfARole(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const role = "read only; admin only in search, cart"
		_, b := newPanelWithGrant(t, "admin:search+cart")
		_, refusal := b.do(http.MethodGet, "/channels/checkout/begin", nil)
		wantContains(t, refusal, "Your role: "+role)
		_, b = newPanelWithGrant(t, "admin:checkout")
		wantContains(t, b.get("/channels/checkout"), `title="read only; admin only in checkout"`)
	})
}

func TestBadChannelNameIsExplainedInWords(t *testing.T) {
	withPanel(t, func(t *testing.T, _ *testPanel, b *browser) {
		_, page := b.post("/create", url.Values{"name": {"My Shop"}, "others": {"cart"}})
		wantContains(t, page, "want up to 64 lower-case letters, digits or characters of . _ -, with a letter or digit first")
	})
}
