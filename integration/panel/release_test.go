package panel

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// statusExpression returns an expression that is true if the page shows the release in a status.
func statusExpression(s record.Status) string {
	return fmt.Sprintf(`document.querySelector("#now.%s")`, s)
}

// awaitOperatorPromptOrEnd waits until the release waits for an operator at a revision later than
// seen, or is over.
func (p *page) awaitOperatorPromptOrEnd(seen int64) (over bool) {
	p.t.Helper()
	p.awaitExpression(fmt.Sprintf("the release waits after revision %d, or is over", seen), statusExpression(record.Completed)+" || "+statusExpression(record.Waiting)+
		fmt.Sprintf(` && Number(new URL(%s.href).searchParams.get("at")) > %d`, elementByTestID("say-promote"), seen))
	p.eval("Boolean("+statusExpression(record.Completed)+")", &over)
	return over
}

func (p *page) buttonIDs() (all []string) {
	p.t.Helper()
	p.eval(`[...document.querySelectorAll('[data-testid^="say-"]')].map((e) => e.dataset.testid)`, &all)
	slices.Sort(all)
	return all
}

// TestReleaseWithMouseOnly performs a whole release with clicks only. At each stop, the page must
// contain exactly the buttons for the allowed inputs.
func TestReleaseWithMouseOnly(t *testing.T) {
	e := newTestPanel(t)
	p := e.openPage("/")
	e.startRelease(manualPlan)
	p.awaitExpression("the channel waits for a person", `document.querySelector(".channel.needs h2 a")`)
	p.eval(`document.querySelector(".channel h2 a").click()`, nil)
	stops, seen := 0, int64(0)
	for ; !p.awaitOperatorPromptOrEnd(seen); stops++ {
		rec := e.releaseRecord()
		if got, want := p.buttonIDs(), expectedButtons(rec); !slices.Equal(got, want) {
			t.Errorf("%s: buttons %q, legal %q", rec.Step(), got, want)
		}
		seen = rec.Revision
		p.click("say-promote")
		p.click("go")
	}
	if got := p.buttonIDs(); stops != 6 || !slices.Equal(got, []string{"say-rollback"}) {
		t.Errorf("%d stops, and buttons %q at the end; want 6 and only the rollback", stops, got)
	}
	p.awaitExpression("the times of the steps", elementByTestID("times")+`.innerText.includes("Total") && /drain blue (< )?\d/.test(`+elementByTestID("steps")+`.textContent)`)
	p.checkLayouts("finished", "en")
	for key, c := range e.clients {
		if c.Identity().Version != "v2" {
			t.Errorf("%s has the old code", key)
		}
	}
}

// TestAbortAndRollbackNeedConfirmation checks that an abort needs one click on its confirmation page,
// and that a rollback needs the name of the channel.
func TestAbortAndRollbackNeedConfirmation(t *testing.T) {
	e := newTestPanel(t)
	e.startRelease(manualPlan)
	p := e.openPage("/channels/checkout")
	p.awaitOperatorPromptOrEnd(0)
	p.click("say-abort")
	p.awaitExpression("the keyboard is on the button", `document.activeElement === `+elementByTestID("go"))
	p.click("go")
	p.awaitExpression("everything is on the old code", statusExpression(record.Aborted))
	if got, want := p.buttonIDs(), expectedButtons(e.releaseRecord()); !slices.Equal(got, want) {
		t.Errorf("buttons %q, legal %q", got, want)
	}
	p.click("say-rollback")
	p.fillField("confirm", "chekcout")
	p.fillField("why", "no fix")
	p.allowError("status of 422")
	p.click("go")
	p.awaitExpression("the page says that it was another word", `document.getElementById("wrong")`)
	if rec := e.releaseRecord(); rec.State.Status != record.Aborted {
		t.Errorf("rolled back without its confirmation: %s", rec.State.Status)
	}
	p.fillField("confirm", "checkout")
	p.click("go")
	p.awaitExpression("the release goes back to the old code", `document.getElementById("log")?.innerText.includes("no fix")`)
}

// TestUndoShowsDiffAndNeedsConfirmation checks that an undo shows its changes and needs the name of
// the channel.
func TestUndoShowsDiffAndNeedsConfirmation(t *testing.T) {
	e := newTestPanel(t)
	if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	before, err := e.store.Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 1, Green: 3})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.store.Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 2, Green: 3}); err != nil {
		t.Fatal(err)
	}
	p := e.openPage("/channels/checkout")
	p.click("tab-history")
	p.click(fmt.Sprint("undo-", before.Revision))
	p.awaitExpression("what the undo changes", `[...document.querySelectorAll('[data-testid="question"] .diff .added')].some((e) => e.textContent.includes("share: {blue: 1, green: 3}"))`)
	p.fillField("confirm", "checkout")
	p.click("go")
	p.awaitExpression("the page says that it is done", elementByTestID("operation")+`?.innerText.includes("done")`)
	if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 1 {
		t.Errorf("got %+v, %v", doc.Share, err)
	}
}

// TestKeyboardNavigation checks that the keyboard alone is sufficient while the page changes.
func TestKeyboardNavigation(t *testing.T) {
	e := newTestPanel(t)
	e.startRelease(manualPlan)
	p := e.openPage("/channels/checkout")
	p.awaitOperatorPromptOrEnd(0)
	seen := e.releaseRecord().Revision
	p.tabToElement("say-promote")
	p.run(chromedp.KeyEvent(kb.Enter))
	p.awaitExpression("the question", elementByTestID("question")+` && document.readyState === "complete"`)
	p.tabToElement("why")
	p.run(chromedp.KeyEvent("by keyboard"))
	p.tabToElement("go")
	p.run(chromedp.KeyEvent(kb.Enter))
	p.awaitOperatorPromptOrEnd(seen)
	if got := p.elementText("log"); !slices.ContainsFunc(e.releaseRecord().Log, func(c record.Change) bool { return c.Why.String() == "by keyboard" }) {
		t.Errorf("the reason is lost\n%s", got)
	}
}

// tabToElement presses Tab until an element has the focus.
func (p *page) tabToElement(id string) {
	p.t.Helper()
	const most = 60
	for range most {
		p.run(chromedp.KeyEvent(kb.Tab))
		there := false
		if p.eval("document.activeElement === "+elementByTestID(id), &there); there {
			return
		}
	}
	p.t.Fatalf("%s is not reached with %d tabs", id, most)
}
