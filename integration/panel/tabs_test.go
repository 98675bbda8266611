package panel

import (
	"testing"

	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// openTab opens a path in a tab that shares the cookies and the connections of a page.
func (e *testPanel) openTab(first *page, path string) *page {
	e.t.Helper()
	info, err := chromedp.CallBrowser(chromium.ctx, target.GetTargetInfo, target.GetTargetInfoParams{TargetID: chromedp.FromContext(first.ctx).Target.TargetID})
	if err != nil {
		e.t.Fatal(err)
	}
	tab, err := chromedp.CallBrowser(chromium.ctx, target.CreateTarget, target.CreateTargetParams{URL: "about:blank", BrowserContextID: info.TargetInfo.BrowserContextID})
	if err != nil {
		e.t.Fatal(err)
	}
	return e.attachPage(tab.TargetID, path)
}

// TestAbortWithTenTabs opens more tabs than a browser has connections to a host. An abort must work, all tabs must
// show it, and a sign-out in one tab must end the updates of all.
func TestAbortWithTenTabs(t *testing.T) {
	ann, secret := newTokenOption(t, "ann", auth.Operator)
	e := newTestPanel(t, ann, panel.WithPoll(panel.DefaultPoll/4))
	e.startRelease(manualPlan)
	first := e.openPage("/channels/checkout")
	first.signIn(secret)
	first.awaitOperatorPromptOrEnd(0)
	tabs := []*page{first}
	for len(tabs) < 10 {
		tabs = append(tabs, e.openTab(first, "/channels/checkout"))
	}
	for _, tab := range tabs {
		tab.awaitLiveUpdates()
		tab.allowError("status of 401")
	}
	first.click("say-abort")
	first.click("go")
	for _, tab := range tabs {
		tab.awaitExpression("the tab shows the abort", statusExpression(record.Aborted))
	}
	first.click("sign-out")
	for _, tab := range tabs {
		tab.awaitExpression("the tab shows only the sign-in", elementByTestID("login"))
	}
}
