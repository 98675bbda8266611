package panel

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// status returns an expression that is true if the page shows the release in a status.
func status(s run.Status) string {
	return fmt.Sprintf(`document.querySelector("#now.%s")`, s)
}

// stop waits until the release waits for an operator at a revision later than seen, or is over.
func (p *page) stop(seen int64) (over bool) {
	p.t.Helper()
	p.wait(fmt.Sprintf("the release waits after revision %d, or is over", seen), status(run.Completed)+" || "+status(run.Waiting)+
		fmt.Sprintf(` && Number(new URL(%s.href).searchParams.get("at")) > %d`, at("say-promote"), seen))
	p.eval("Boolean("+status(run.Completed)+")", &over)
	return over
}

func (p *page) buttons() (all []string) {
	p.t.Helper()
	p.eval(`[...document.querySelectorAll('[data-testid^="say-"]')].map((e) => e.dataset.testid)`, &all)
	slices.Sort(all)
	return all
}

// TestRelease performs a whole release with clicks only. At each stop, the page must contain
// exactly the buttons for the allowed inputs.
func TestRelease(t *testing.T) {
	e := newTestPanel(t)
	p := e.open("/")
	e.release(byHand)
	p.wait("the channel waits for a person", `document.querySelector(".channel.needs h2 a")`)
	p.eval(`document.querySelector(".channel h2 a").click()`, nil)
	stops, seen := 0, int64(0)
	for ; !p.stop(seen); stops++ {
		rec := e.record()
		if got, want := p.buttons(), legal(rec); !slices.Equal(got, want) {
			t.Errorf("%s: buttons %q, legal %q", rec.Step(), got, want)
		}
		seen = rec.Revision
		p.click("say-promote")
		p.click("go")
	}
	if got := p.buttons(); stops != 6 || !slices.Equal(got, []string{"say-rollback"}) {
		t.Errorf("%d stops, and buttons %q at the end; want 6 and only the rollback", stops, got)
	}
	p.wait("the times of the steps", at("times")+`.innerText.includes("close blue")`)
	p.checkLayouts("finished", "en")
	for key, c := range e.clients {
		if c.Identity().Version != "v2" {
			t.Errorf("%s has the old code", key)
		}
	}
}

// TestAbort checks that an abort needs one click on its confirmation page, and that giving up the
// release needs the name of the channel.
func TestAbort(t *testing.T) {
	e := newTestPanel(t)
	e.release(byHand)
	p := e.open("/channels/checkout")
	p.stop(0)
	p.click("say-abort")
	p.wait("the keyboard is on the button", `document.activeElement === `+at("go"))
	p.click("go")
	p.wait("everything is on the old code", status(run.Aborted))
	if got, want := p.buttons(), legal(e.record()); !slices.Equal(got, want) {
		t.Errorf("buttons %q, legal %q", got, want)
	}
	p.click("say-give-up")
	p.fill("confirm", "chekcout")
	p.fill("why", "no fix")
	p.allowError("status of 422")
	p.click("go")
	p.wait("the page says that it was another word", `document.getElementById("wrong")`)
	if rec := e.record(); rec.State.Status != run.Aborted {
		t.Errorf("given up without its confirmation: %s", rec.State.Status)
	}
	p.fill("confirm", "checkout")
	p.click("go")
	p.wait("the release goes back to the old code", `document.getElementById("log")?.innerText.includes("no fix")`)
}

// TestUndo checks that an undo shows its changes and needs the name of the channel.
func TestUndo(t *testing.T) {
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
	p := e.open("/channels/checkout")
	p.click("tab-history")
	p.click(fmt.Sprint("undo-", before.Revision))
	p.wait("what the undo changes", `[...document.querySelectorAll('[data-testid="question"] .diff .added')].some((e) => e.textContent.includes("share: {blue: 1, green: 3}"))`)
	p.fill("confirm", "checkout")
	p.click("go")
	p.wait("the page says that it is done", at("operation")+`?.innerText.includes("done")`)
	if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 1 {
		t.Errorf("got %+v, %v", doc.Share, err)
	}
}

// TestKeyboard checks that the keyboard alone is sufficient while the page changes.
func TestKeyboard(t *testing.T) {
	e := newTestPanel(t)
	e.release(byHand)
	p := e.open("/channels/checkout")
	p.stop(0)
	seen := e.record().Revision
	p.tab("say-promote")
	p.run(chromedp.KeyEvent(kb.Enter))
	p.wait("the question", at("question")+` && document.readyState === "complete"`)
	p.tab("why")
	p.run(chromedp.KeyEvent("by keyboard"))
	p.tab("go")
	p.run(chromedp.KeyEvent(kb.Enter))
	p.stop(seen)
	if got := p.text("log"); !slices.ContainsFunc(e.record().Log, func(c run.Change) bool { return c.Why == "by keyboard" }) {
		t.Errorf("the reason is lost\n%s", got)
	}
}

// tab presses Tab until an element has the focus.
func (p *page) tab(id string) {
	p.t.Helper()
	const most = 60
	for range most {
		p.run(chromedp.KeyEvent(kb.Tab))
		there := false
		if p.eval("document.activeElement === "+at(id), &there); there {
			return
		}
	}
	p.t.Fatalf("%s is not reached with %d tabs", id, most)
}
