package panel

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// versionDeployer starts the versions that a deployment names.
type versionDeployer struct{ *testPanel }

// Deploy implements [steps.Deployer].
func (e versionDeployer) Deploy(ctx context.Context, d record.Deployment) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, service := range d.Services {
		err := e.clients[service+"/"+d.Color.String()].Shutdown(ctx)
		if err = errors.Join(err, e.startProcess(service, d.Color, d.Versions[service])); err != nil {
			return err
		}
	}
	return nil
}

// TestAbortAndItsFix aborts a release in its ramp and releases a fix, with the panel as the only runner.
func TestAbortAndItsFix(t *testing.T) {
	token, secret, err := auth.NewToken("ann", auth.Admin)
	if err != nil {
		t.Fatal(err)
	}
	deployer := &versionDeployer{}
	e := newTestPanel(t, panel.WithTokens(token), panel.WithRuns(release.WithDeployer(deployer), release.WithPoll(20*time.Millisecond)))
	deployer.testPanel = e
	p := e.openPage("/channels/checkout/begin")
	p.signIn(secret)
	p.replaceField("text", scriptedPlan+"ramp: {steps: [10], manual: true}\n")
	p.replaceField("release", "first"+kb.Enter)
	p.awaitExpression("Enter previews the pasted plan", elementByTestID("forecast")+`?.innerText.includes("v2")`)
	p.click("begin")
	p.awaitOperatorPromptOrEnd(0)
	p.click("say-abort")
	p.click("go")
	p.awaitExpression("everything is on the old code", statusExpression(record.Aborted))

	p.click("say-retry")
	p.awaitExpression("Retry names its versions", elementByTestID("effect")+`?.innerText.includes("order v2")`)
	p.click("back")
	p.click("fix")
	p.awaitExpression("the aborted version is marked", elementByTestID("rejected-order"))
	p.allowError("status of 422")
	p.click("begin")
	p.awaitExpression("the aborted version is refused", elementByTestID("same-versions"))
	p.checkLayouts("fix", "en")
	p.replaceField("version-order", "v3")
	p.click("begin")
	for seen := int64(0); !p.awaitOperatorPromptOrEnd(seen); {
		seen = e.releaseRecord().Revision
		p.click("say-promote")
		p.click("go")
	}

	eventually.True(t, "the fix to complete", func() bool { return e.releaseRecord().State.Status == record.Completed })
	for _, c := range sdk.Colors {
		if got := e.clients["order/"+c.String()].Identity().Version; got != "v3" {
			t.Errorf("order/%s has version %s, want v3", c, got)
		}
	}
	p.click("tab-history")
	p.awaitExpression("the history", elementByTestID("releases"))
	if text := p.elementText("releases"); !strings.Contains(text, "order v1 → v3") || !strings.Contains(text, "replaced by ann") {
		t.Errorf("got the releases\n%s\nwant the fix, and the release that ann has replaced", text)
	}
	p.checkLayouts("releases", "en")
}

// replaceField empties a field and types a text into it.
func (p *page) replaceField(id, text string) {
	p.t.Helper()
	p.awaitExpression("the field "+id, elementByTestID(id))
	p.eval(elementByTestID(id)+`.value = ""`, nil)
	p.fillField(id, text)
}
