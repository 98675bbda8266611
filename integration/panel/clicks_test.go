package panel

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// disabledGatesYAML is added to the plan of a pattern. The default gates observe the services for
// several seconds before they return a result.
const disabledGatesYAML = "gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]\n"

// deployNewVersion starts the new code of a colour, as an operator does when the page asks for it.
func (e *testPanel) deployNewVersion(c sdk.Color) {
	e.t.Helper()
	if err := e.Deploy(e.t.Context(), record.Deployment{Services: serviceNames, Color: c}); err != nil {
		e.t.Fatal(err)
	}
}

// checkReleaseFinished checks that the release has ended with the new code in all processes.
func (e *testPanel) checkReleaseFinished() {
	e.t.Helper()
	if doc, err := e.store.Document(e.t.Context(), "checkout"); err != nil || doc.IsActive() {
		e.t.Errorf("the channel is still active: %+v, %v", doc.Channel, err)
	}
	for key, c := range e.clients {
		if c.Identity().Version != "v2" {
			e.t.Errorf("%s has the old code", key)
		}
	}
}

// beginFirstRelease fills in the form of a new channel, edits the plan of a pattern and begins it.
func (p *page) beginFirstRelease() {
	p.t.Helper()
	p.fillField("name", "checkout")
	for _, s := range serviceNames {
		p.click("service-" + s)
	}
	p.click("go")
	p.click("begin")
	p.click("pattern-stepped")
	p.click("write")
	p.awaitExpression("the plan of the pattern", elementByTestID("text")+`?.value.includes("[1, 10, 50]")`)
	p.eval(`((e) => { e.value = e.value.replace("[1, 10, 50]", "[10]") })(`+elementByTestID("text")+")", nil) // each step takes seconds on a real Nacos
	p.fillField("text", disabledGatesYAML)
	p.click("look")
	p.awaitExpression("the steps of the edited plan", elementByTestID("text")+`?.defaultValue.includes("gates:") && `+elementByTestID("forecast"))
	p.click("begin")
}

// TestFirstDrainOnNacos goes from an empty group of a real Nacos to the first drained colour.
func TestFirstDrainOnNacos(t *testing.T) {
	p := newNacosPanel(t, panel.WithRuns()).openPage("/create")
	p.awaitExpression("a service that only the registry knows", elementByTestID("service-ledger"))
	p.beginFirstRelease()
	p.awaitExpression("blue is drained and waits for its code", elementByTestID("next-promote")+`?.innerText.includes("deploy") && document.querySelector(".blue .certificate.drained")`)
}

// TestFirstReleaseFromEmptyPanel begins with a panel without channels. Clicks create a channel,
// write a plan and perform the release. The new code is bad at first: the release is aborted and
// continues with a fix. The panel runs the release. The long form uses a real Nacos and takes two
// minutes.
func TestFirstReleaseFromEmptyPanel(t *testing.T) {
	var e *testPanel
	if soak.On() {
		e = newNacosPanel(t, panel.WithRuns())
	} else {
		e = newMemoryPanel(t, panel.WithRuns(release.WithPoll(20*time.Millisecond)))
	}
	p := e.openPage("/")
	p.click("create")
	p.beginFirstRelease()
	aborted, seen := false, int64(0)
	for !p.awaitOperatorPromptOrEnd(seen) {
		rec := e.releaseRecord()
		seen = rec.Revision
		step := rec.Step()
		if step.Phase == plan.Ramping && !aborted {
			aborted = true
			p.click("say-abort")
			p.click("go")
			p.awaitExpression("everything is on the old code", statusExpression(record.Aborted))
			seen = e.releaseRecord().Revision
			p.click("say-retry")
			p.click("go")
			continue
		}
		if step.Kind == plan.Person && step.Phase != plan.Verifying {
			p.awaitExpression("the page asks for the new code", elementByTestID("next-promote")+`?.innerText.includes("deploy")`)
			e.deployNewVersion(step.Color)
		}
		p.click("say-promote")
		p.click("go")
	}
	t.Logf("times of the steps: %v", e.releaseRecord().Times())
	if !aborted {
		t.Error("the release was never aborted")
	}
	e.checkReleaseFinished()
}

// clickAndConfirm presses the button of a move and confirms.
func (p *page) clickAndConfirm(move string) {
	p.t.Helper()
	p.click("move-" + move)
	p.click("go")
}

// setShareWithSlider sets the share with the slider and the keyboard.
func (p *page) setShareWithSlider(keys, want string) {
	p.t.Helper()
	p.click("move-share")
	p.awaitExpression("the slider", elementByTestID("slider"))
	p.eval(elementByTestID("slider")+".focus()", nil)
	p.run(chromedp.KeyEvent(keys))
	p.awaitExpression("the number follows the slider", elementByTestID("percent")+`.value === "`+want+`"`)
	p.click("go")
}

// TestManualReleaseWithoutPlan performs a release without a plan, with an abort and a fix. While a
// step waits for processes, the page offers no next one, so each click waits until the step before
// it has ended.
func TestManualReleaseWithoutPlan(t *testing.T) {
	e := newTestPanel(t)
	p := e.openPage("/channels/checkout")
	p.clickAndConfirm("activate")
	p.clickAndConfirm("close-blue")
	p.awaitExpression("blue is drained", elementByTestID("move-open-blue"))
	e.deployNewVersion(sdk.Blue)
	p.clickAndConfirm("open-blue")
	p.clickAndConfirm("share-1")
	p.awaitExpression("blue has its first share", elementByTestID("move-share-2"))
	p.clickAndConfirm("abort-blue")
	p.awaitExpression("all traffic is on the old code", elementByTestID("move-open-blue"))
	if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 0 || doc.Stage.Green != sdk.Full {
		t.Fatalf("after the abort: %+v, %v", doc.Channel, err)
	}
	e.deployNewVersion(sdk.Blue) // the fix
	p.clickAndConfirm("open-blue")
	p.setShareWithSlider(kb.End, "100")
	p.clickAndConfirm("promote-blue")
	p.clickAndConfirm("close-green")
	p.awaitExpression("green is drained", elementByTestID("move-open-green"))
	e.deployNewVersion(sdk.Green)
	p.clickAndConfirm("open-green")
	p.setShareWithSlider(kb.Home+strings.Repeat(kb.PageUp, 5), "50")
	p.clickAndConfirm("finish")
	p.awaitExpression("the release is over", elementByTestID("status")+`?.innerText === "finished by hand" && `+elementByTestID("operation")+`?.innerText.includes("done")`)
	e.checkReleaseFinished()
}
