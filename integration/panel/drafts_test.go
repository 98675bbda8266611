package panel

import (
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
)

// pastePlan replaces the text of the plan.
func (p *page) pastePlan(text string) {
	p.t.Helper()
	p.awaitExpression("the form", `document.readyState === "complete" && `+elementByTestID("text"))
	p.eval(fmt.Sprintf("%s.value = %q", elementByTestID("text"), text), nil)
}

// TestPastedPlanSurvivesLinksAndSignIn leaves the form by links, and sends it after a restart of the panel has ended
// the sign-in.
func TestPastedPlanSurvivesLinksAndSignIn(t *testing.T) {
	ann, secret := newTokenOption(t, "ann", auth.Operator)
	e := newTestPanel(t, ann)
	p := e.openPage("/channels/checkout/begin")
	p.signIn(secret)
	p.pastePlan(manualPlan)
	// The default value is the text that the panel has previewed.
	isPreviewed := fmt.Sprintf(`document.readyState === "complete" && %s?.defaultValue.trim() === %q && %s`, elementByTestID("text"), strings.TrimSpace(manualPlan), elementByTestID("forecast"))
	p.click("look")
	p.awaitExpression("the preview", isPreviewed)
	p.click("language")
	p.awaitExpression("the preview in Chinese", `document.documentElement.lang === "zh" && `+isPreviewed)

	p.click("nav-jobs")
	p.awaitExpression("another page", elementByTestID("jobs"))
	p.visit("/channels/checkout/begin")
	p.awaitExpression("the preview, with a note", isPreviewed+" && !"+elementByTestID("draft")+".hidden")

	e.stopServer()
	e.startServer(strings.TrimPrefix(e.address, "http://"))
	p.click("begin")
	p.awaitExpression("the sign-in says that nothing was done", `document.querySelector('[data-testid="login"] [role="alert"]')`)
	p.signIn(secret)
	p.awaitExpression("the preview after the sign-in", isPreviewed)

	p.click("discard")
	p.awaitExpression("the plan of the pattern", `document.readyState === "complete" && `+elementByTestID("text")+`?.value.includes("manual: true}\ngates") === false`)
	p.pastePlan(manualPlan)
	p.click("begin")
	p.awaitExpression("the release has begun, and no draft is left", `document.readyState === "complete" && `+elementByTestID("now")+" && sessionStorage.length === 0")
}
