package panel

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/chromedp/chromedp"
)

// awaitOnScreen waits until the user can see an element without scrolling.
func (p *page) awaitOnScreen(id string) {
	p.t.Helper()
	p.awaitExpression(id+" is on the screen", `((box) => box && box.height > 0 && box.top >= 0 && box.bottom <= innerHeight && box.left >= 0 && box.right <= innerWidth)(`+
		elementByTestID(id)+"?.getBoundingClientRect())")
}

// TestBadNightOnAPhone makes an error in a plan, aborts a release and opens the history, in Chinese.
func TestBadNightOnAPhone(t *testing.T) {
	e := newTestPanel(t)
	p := e.openPage("/preferences?lang=zh&back=/channels/checkout/begin")
	p.run(chromedp.EmulateViewport(phoneWidth, phoneHeight))
	p.allowError("status of 422")
	p.pastePlan(manualPlan + "colour: blue\n")
	p.click("look")
	p.awaitOnScreen("wrong")

	e.startRelease(manualPlan)
	p.visit("/channels/checkout")
	p.awaitOperatorPromptOrEnd(0)
	p.click("say-abort")
	p.fillField("why", fmt.Sprintf("%0400d", 0)) // as long as a cause with its examples
	p.click("go")
	p.awaitExpression("the abort", statusExpression(record.Aborted))
	p.awaitOnScreen("say-rollback")
	p.saveScreenshot("aborted-zh-phone.png")

	p.click("tab-history")
	p.awaitExpression("no text of the table is hidden or squeezed", `((table) => table && table.scrollWidth <= table.parentElement.clientWidth &&
		[...table.querySelectorAll("tbody td")].every((cell) => cell.clientWidth === 0 || cell.clientWidth > 200))(document.querySelector('[data-testid="releases"] table'))`)
	p.saveScreenshot("history-zh-phone.png")
}

// TestAbortedPageBeginsWithTheCost lets a gate abort a release. The first screen of a phone must have the cost and the
// way back.
func TestAbortedPageBeginsWithTheCost(t *testing.T) {
	e := newTestPanel(t)
	e.startRelease(manualPlan)
	p := e.openPage("/channels/checkout")
	p.run(chromedp.EmulateViewport(phoneWidth, phoneHeight))
	for p.awaitOperatorPromptOrEnd(0); e.releaseRecord().State.At < 5; { // until the share is 10
		seen := e.releaseRecord().Revision
		p.click("say-promote")
		p.click("go")
		p.awaitOperatorPromptOrEnd(seen)
	}
	e.sendTraffic()
	p.awaitExpression("the abort", statusExpression(record.Aborted))
	p.awaitExpression("the first line has the cost, and is not green", `((line) => line.matches('[data-testid="users"]:not(.as-before, .healthy)') &&
		/[1-9][\d,]* of [\d,]+ requests failed/.test(line.innerText))(document.querySelector("#now .what > :first-child"))`)
	p.awaitOnScreen("users")
	p.awaitOnScreen("say-rollback")
	p.saveScreenshot("cost-en-phone.png")
}
