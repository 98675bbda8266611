package panel

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/web"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// withoutGates is added to the plan of a pattern. The default gates observe the services for several
// seconds before they return a result.
const withoutGates = "gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]\n"

// upgrade starts the new code of a colour, as an operator does when the page asks for it.
func (e *testPanel) upgrade(c sdk.Color) {
	e.t.Helper()
	if err := e.Deploy(e.t.Context(), run.Deployment{Services: services, Color: c}); err != nil {
		e.t.Fatal(err)
	}
}

// finished checks that the release has ended with the new code in all processes.
func (e *testPanel) finished() {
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
	p.fill("name", "checkout")
	for _, s := range services {
		p.click("service-" + s)
	}
	p.click("go")
	p.click("begin")
	p.click("pattern-stepped")
	p.click("write")
	p.wait("the plan of the pattern", at("text")+`?.value.includes("[1, 10, 50]")`)
	p.eval(`((e) => { e.value = e.value.replace("[1, 10, 50]", "[10]") })(`+at("text")+")", nil) // each step takes seconds on a real Nacos
	p.fill("text", withoutGates)
	p.click("look")
	p.wait("the steps of the edited plan", at("text")+`?.defaultValue.includes("gates:") && `+at("forecast"))
	p.click("begin")
}

// TestFirstDrainOnNacos goes from an empty group of a real Nacos to the first drained colour.
func TestFirstDrainOnNacos(t *testing.T) {
	p := newNacosPanel(t, web.WithRuns()).open("/create")
	p.wait("a service that only the registry knows", at("service-ledger"))
	p.beginFirstRelease()
	p.wait("blue is drained and waits for its code", at("blocker-deploy")+` && document.querySelector(".blue .certificate.drained")`)
}

// TestFirstRelease begins with a panel without channels. Clicks create a channel, write a plan and
// perform the release. The new code is bad at first: the release is aborted and continues with a
// fix. The panel runs the release. The long form uses a real Nacos and takes two minutes.
func TestFirstRelease(t *testing.T) {
	var e *testPanel
	if soak.On() {
		e = newNacosPanel(t, web.WithRuns())
	} else {
		e = newMemoryPanel(t, web.WithRuns(run.WithPoll(20*time.Millisecond)))
	}
	p := e.open("/")
	p.click("create")
	p.beginFirstRelease()
	aborted, seen := false, int64(0)
	for !p.stop(seen) {
		rec := e.record()
		seen = rec.Revision
		step := rec.Step()
		if step.Phase == plan.Ramping && !aborted {
			aborted = true
			p.click("say-abort")
			p.click("go")
			p.wait("everything is on the old code", status(run.Aborted))
			seen = e.record().Revision
			p.click("say-retry")
			p.click("go")
			continue
		}
		if step.Kind == plan.Person && step.Phase != plan.Verifying {
			p.wait("the page asks for the new code", at("blocker-deploy"))
			e.upgrade(step.Color)
		}
		p.click("say-promote")
		p.click("go")
	}
	t.Logf("times of the steps: %v", e.record().Times())
	if !aborted {
		t.Error("the release was never aborted")
	}
	e.finished()
}

// press presses the button of a move and confirms.
func (p *page) press(move string) {
	p.t.Helper()
	p.click("move-" + move)
	p.click("go")
}

// slide sets the share with the slider and the keyboard.
func (p *page) slide(keys, want string) {
	p.t.Helper()
	p.click("move-share")
	p.wait("the slider", at("slider"))
	p.eval(at("slider")+".focus()", nil)
	p.run(chromedp.KeyEvent(keys))
	p.wait("the number follows the slider", at("percent")+`.value === "`+want+`"`)
	p.click("go")
}

// TestReleaseByHand performs a release without a plan, with an abort and a fix. While a step waits
// for processes, the page offers no next one, so each click waits until the step before it has ended.
func TestReleaseByHand(t *testing.T) {
	e := newTestPanel(t)
	p := e.open("/channels/checkout")
	p.press("activate")
	p.press("close-blue")
	p.wait("blue is drained", at("move-open-blue"))
	e.upgrade(sdk.Blue)
	p.press("open-blue")
	p.press("share-1")
	p.wait("blue has its first share", at("move-share-2"))
	p.press("abort-blue")
	p.wait("all traffic is on the old code", at("move-open-blue"))
	if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 0 || doc.Stage.Green != sdk.Full {
		t.Fatalf("after the abort: %+v, %v", doc.Channel, err)
	}
	e.upgrade(sdk.Blue) // the fix
	p.press("open-blue")
	p.slide(kb.End, "100")
	p.press("promote-blue")
	p.press("close-green")
	p.wait("green is drained", at("move-open-green"))
	e.upgrade(sdk.Green)
	p.press("open-green")
	p.slide(kb.Home+strings.Repeat(kb.PageUp, 5), "50")
	p.press("finish")
	p.wait("the release is over", `document.querySelector("#now.none") && `+at("operation")+`?.innerText.includes("done")`)
	e.finished()
}
