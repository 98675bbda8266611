package panel

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// signIn enters a token.
func (p *page) signIn(secret string) {
	p.t.Helper()
	p.fillField("token", secret)
	p.click("go")
}

// awaitLiveUpdates waits until the page receives updates.
func (p *page) awaitLiveUpdates() {
	p.t.Helper()
	p.awaitExpression("the page is live", `document.querySelector("#live:not(.lost):not(:empty)")`)
}

func newTokenOption(t *testing.T, name string, role auth.Role) (panel.Option, string) {
	t.Helper()
	as, secret, err := auth.NewToken(name, role)
	if err != nil {
		t.Fatal(err)
	}
	return panel.WithTokens(as), secret
}

// TestTokenLoginAndViewerRole checks that a panel with tokens requires a login, and that viewers
// see no buttons.
func TestTokenLoginAndViewerRole(t *testing.T) {
	ann, annSecret := newTokenOption(t, "ann", auth.Operator)
	bob, bobSecret := newTokenOption(t, "bob", auth.Viewer)
	e := newTestPanel(t, ann, bob)
	e.startRelease(manualPlan)
	p := e.openPage("/channels/checkout")
	p.checkLayouts("login", "en")
	p.allowError("status of 403")
	p.signIn("bgp_wrong")
	p.awaitExpression("the token is refused", `document.querySelector('[data-testid="login"] [role="alert"]')`)
	p.signIn(bobSecret)
	p.awaitExpression("the page that was asked for", statusExpression(record.Waiting))
	if got := p.buttonIDs(); len(got) > 0 || p.elementText("user") != "bob" {
		t.Errorf("%s has buttons %q", p.elementText("user"), got)
	}
	p.awaitLiveUpdates()
	p.allowError("status of 401") // a poll may follow the sign-out
	p.click("sign-out")
	p.awaitExpression("the sign-in", elementByTestID("login"))
	p.visit("/channels/checkout")
	p.signIn(annSecret)
	p.awaitExpression("the buttons of an operator", elementByTestID("say-promote"))
}

// TestConcurrentOperatorInputIsRejected covers two operators who decide at the same time. The
// second click must have no effect, and the page must show the decision of the first operator.
func TestConcurrentOperatorInputIsRejected(t *testing.T) {
	ann, annSecret := newTokenOption(t, "ann", auth.Operator)
	bob, bobSecret := newTokenOption(t, "bob", auth.Operator)
	e := newTestPanel(t, ann, bob)
	e.startRelease(manualPlan)
	first, second := e.openPage("/channels/checkout"), e.openPage("/channels/checkout")
	first.signIn(annSecret)
	second.signIn(bobSecret)
	first.awaitOperatorPromptOrEnd(0)
	second.awaitOperatorPromptOrEnd(0)
	second.click("say-promote")
	second.awaitExpression("the question", elementByTestID("question"))
	seen := e.releaseRecord().Revision
	first.click("say-promote")
	first.click("go")
	first.awaitOperatorPromptOrEnd(seen)
	now := e.releaseRecord().Revision
	second.allowError("status of 409")
	second.click("go")
	second.awaitExpression("the page says who was faster", elementByTestID("since"))
	if got := second.elementText("since"); strings.Contains(got, "running by") || !strings.Contains(got, "ann") {
		t.Errorf("the page says %q", got)
	}
	if rec := e.releaseRecord(); rec.Revision != now {
		t.Errorf("the release has moved on from revision %d to %d", now, rec.Revision)
	}
}

// TestPageReconnectsAfterRestart restarts the panel while a page is open. The page must show the
// interruption and continue with the new panel. Then the test reloads the page.
func TestPageReconnectsAfterRestart(t *testing.T) {
	e := newTestPanel(t)
	e.startRelease(manualPlan)
	p := e.openPage("/channels/checkout")
	p.awaitOperatorPromptOrEnd(0)
	p.awaitLiveUpdates()
	p.allowError("ERR_")
	address := strings.TrimPrefix(e.address, "http://")
	e.stopServer()
	p.awaitExpression("the page says that it has lost the panel", `document.querySelector("#live.lost")`)
	seen := e.releaseRecord().Revision
	if _, err := release.NewRunner(e.store, release.WithAuthor("ann")).Submit(t.Context(), "checkout", record.Continue, "meanwhile"); err != nil {
		t.Fatal(err)
	}
	p.eval("window.same = true", nil)
	e.startServer(address)
	p.awaitOperatorPromptOrEnd(seen)
	p.awaitExpression("the page is live again, without being loaded", `window.same && document.querySelector("#live:not(.lost)")`)
	line := p.elementText("now-line")
	p.visit("/channels/checkout")
	if p.awaitOperatorPromptOrEnd(seen); p.elementText("now-line") != line {
		t.Errorf("loaded anew the page says %q, before %q", p.elementText("now-line"), line)
	}
}

// TestRestartRequiresNewLogin restarts a panel with tokens, which loses its sessions. An open page must
// lead to the login and then return to its previous path.
func TestRestartRequiresNewLogin(t *testing.T) {
	ann, secret := newTokenOption(t, "ann", auth.Operator)
	e := newTestPanel(t, ann)
	e.startRelease(manualPlan)
	p := e.openPage("/channels/checkout")
	p.signIn(secret)
	p.awaitLiveUpdates()
	p.allowError("ERR_")
	p.allowError("status of 401")
	address := strings.TrimPrefix(e.address, "http://")
	e.stopServer()
	p.awaitExpression("the page says that it has lost the panel", `document.querySelector("#live.lost")`)
	e.startServer(address)
	p.awaitExpression("the sign-in", elementByTestID("login"))
	p.signIn(secret)
	p.awaitExpression("the page that was open", elementByTestID("say-promote"))
}

// TestSwitchLanguage checks that a click changes the language, and that the page still receives updates
// afterwards.
func TestSwitchLanguage(t *testing.T) {
	e := newTestPanel(t)
	p := e.openPage("/channels/checkout")
	p.click("language")
	p.awaitExpression("Chinese", `document.documentElement.lang === "zh" && document.title.includes("checkout")`)
	e.startRelease(manualPlan)
	p.awaitOperatorPromptOrEnd(0)
	if got := p.elementText("say-promote"); strings.Trim(got, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ ") == "" {
		t.Errorf("the button says %q", got)
	}
	p.click("language")
	p.awaitExpression("English", `document.documentElement.lang === "en" && `+elementByTestID("say-promote")+`.innerText === "Promote"`)
}
