package panel

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var moveLinkPattern = regexp.MustCompile(`<a id="move-([^"]+)" class="([^"]*)" href="([^"]+)"`)

// clickMoveButton presses a button on the channel's page, confirms, and waits until the operation has ended.
func (e *testPanel) clickMoveButton(b *browser, id string) {
	e.t.Helper()
	e.awaitPoll()
	for _, m := range moveLinkPattern.FindAllStringSubmatch(b.get("/channels/checkout"), -1) {
		if m[1] != id {
			continue
		}
		link, err := url.Parse(html.UnescapeString(m[3]))
		if err != nil {
			e.t.Fatal(err)
		}
		for _, lang := range i18n.Languages {
			page := b.withHeader("Accept-Language", lang).get(link.String())
			if strings.Contains(page, "template:") || strings.Contains(page, "%!") {
				e.t.Errorf("%s in %s is broken\n%s", id, lang, page)
			}
		}
		if status, body := b.post(link.Path, link.Query()); status != http.StatusSeeOther {
			e.t.Fatalf("%s: %d\n%s", id, status, body)
		}
		eventually.True(e.t, id+" to end", func() bool {
			return e.panel.backgroundRunner.Operations.ForChannel("checkout").Status != state.StatusRunning
		})
		if op := e.panel.backgroundRunner.Operations.ForChannel("checkout"); op.Status != state.StatusDone {
			e.t.Fatalf("%s has %s: %s", id, op.Status, op.Text)
		}
		return
	}
	e.t.Fatalf("there is no button %s", id)
}

// A user runs a whole release without a plan in the browser.
func TestWholeManualReleaseRunsFromTheBrowser(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		for id := range strings.FieldsSeq("activate close-blue open-blue share-1 share-2 share-1 abort-blue open-blue share-1 promote-blue") {
			e.clickMoveButton(b, id)
		}
		if status, body := b.post("/channels/checkout/move/share", url.Values{"at": {fmt.Sprint(e.channelRevision())}, "color": {"blue"}, "percent": {"100"}}); status != http.StatusSeeOther {
			t.Fatalf("a typed share: %d\n%s", status, body)
		}
		eventually.True(t, "the share", func() bool {
			return e.panel.backgroundRunner.Operations.ForChannel("checkout").Status == state.StatusDone
		})
		for id := range strings.FieldsSeq("close-green open-green share-1 finish") {
			e.clickMoveButton(b, id)
		}
		doc, err := e.store.Document(t.Context(), "checkout")
		if err != nil || doc.IsActive() || doc.Release.Stable != sdk.Green || doc.Publish.By != "local" {
			t.Errorf("got %+v, %v", doc.Channel, err)
		}
	})
}

func (e *testPanel) channelRevision() int64 {
	e.t.Helper()
	doc, err := e.store.Document(e.t.Context(), "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	return doc.Revision
}

// The panel refuses the same moves as the commands, and shows the reason.
func TestIllegalManualStepsAreRefusedWithReason(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		seen := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "color": {"blue"}, "percent": {"5"}}
		post := func(kind string, status int, want string) {
			t.Helper()
			if got, body := b.post("/channels/checkout/move/"+kind, seen); got != status || !strings.Contains(html.UnescapeString(body), want) {
				t.Errorf("%s: %d, want %d and %q\n%s", kind, got, status, want, body)
			}
		}
		post("close", http.StatusConflict, "not allowed in the current state")
		post("nothing", http.StatusConflict, "not allowed in the current state")
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		post("share", http.StatusConflict, "by ann (activate)")
		seen.Set("at", fmt.Sprint(e.channelRevision()))
		seen.Set("percent", "105")
		post("share", http.StatusUnprocessableEntity, "0 to 100")
		seen.Set("color", "red")
		post("share", http.StatusBadRequest, "red")
		seen.Set("color", "blue")
		if _, err := e.store.Finish(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		e.beginRelease(nil)
		post("abort", http.StatusConflict, "a release with a plan is in progress")
		e.awaitPoll()
		if page := b.get("/channels/checkout"); moveLinkPattern.MatchString(page) {
			t.Error("a release with a plan is offered moves by hand")
		}
	})
}

// The page shows the process that blocks a wait, and the user can stop the wait. An abort replaces
// the wait at once.
func TestWaitCanBeStoppedOrReplacedByAbort(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		doc, err := e.store.Document(t.Context(), "checkout")
		if err != nil {
			t.Fatal(err)
		}
		behind := newReport(doc.Channel, doc.Hash, "order", sdk.Blue, 0, "")
		behind.Seq++
		behind.Channels[0].Converged--
		e.memory.PutAgent(behind) // until the next publish
		form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "color": {"blue"}}
		if status, body := b.post("/channels/checkout/move/close", form); status != http.StatusSeeOther {
			t.Fatalf("close: %d\n%s", status, body)
		}
		if page := b.get("/channels/checkout"); !strings.Contains(page, "Drain blue, by local: in progress") || !strings.Contains(page, "h:0") {
			t.Errorf("the page does not say who blocks\n%s", page)
		}
		if status, body := b.post("/channels/checkout/move/close", form); status != http.StatusConflict || !strings.Contains(body, "in progress") {
			t.Errorf("a second one: %d\n%s", status, body)
		}
		stop := url.Values{"at": {fmt.Sprint(e.panel.backgroundRunner.Operations.ForChannel("checkout").Number)}}
		if status, body := b.post("/channels/checkout/stop", stop); status != http.StatusSeeOther {
			t.Fatalf("stop: %d\n%s", status, body)
		}
		eventually.True(t, "the wait to end", func() bool {
			return e.panel.backgroundRunner.Operations.ForChannel("checkout").Status == state.StatusFailed
		})
		if op := e.panel.backgroundRunner.Operations.ForChannel("checkout"); !strings.Contains(op.Text.String(), "stopped by local") {
			t.Errorf("the stopped operation says %q", op.Text)
		}
		if status, _ := b.post("/channels/checkout/stop", stop); status != http.StatusConflict {
			t.Errorf("stopped twice: %d", status)
		}
		if status, body := b.post("/channels/checkout/move/close", form); status != http.StatusSeeOther {
			t.Fatalf("close again: %d\n%s", status, body)
		}
		if status, body := b.post("/channels/checkout/move/abort", form); status != http.StatusSeeOther {
			t.Fatalf("abort: %d\n%s", status, body)
		}
		if doc, err = e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 0 {
			t.Errorf("after the abort: %+v, %v", doc.Channel, err)
		}
		eventually.True(t, "the abort to end", func() bool {
			return e.panel.backgroundRunner.Operations.ForChannel("checkout").Status == state.StatusDone
		})
		if op := e.panel.backgroundRunner.Operations.ForChannel("checkout"); !op.IsAbort() {
			t.Errorf("the page shows %+v", op)
		}
	})
}

// An abort is not refused if the release has moved on since the user opened the page.
func TestAbortIsAcceptedFromOutdatedPage(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "color": {"blue"}, "release": {"r0"}}
		if page := b.get("/channels/checkout/move/abort?color=blue"); !strings.Contains(page, `name="release" value="r1"`) {
			t.Errorf("the form does not name the release\n%s", page)
		}
		if _, err := e.store.Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 3, Green: 1}); err != nil {
			t.Fatal(err)
		}
		if status, body := b.post("/channels/checkout/move/abort", form); status != http.StatusConflict {
			t.Errorf("of an earlier release: %d\n%s", status, body)
		}
		form.Set("release", "r1")
		if status, body := b.post("/channels/checkout/move/abort", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 0 {
			t.Errorf("after the abort: %+v, %v", doc.Channel, err)
		}
	})
}

// A user lifts a colour that an alert has set to zero, also in a release with a plan.
func TestOperatorCanLiftZeroShare(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.beginRelease(func(s *record.State) { s.Status = record.Failed })
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		if _, err := e.store.Zero(t.Context(), "checkout", sdk.Blue, "orders fail"); err != nil {
			t.Fatal(err)
		}
		e.awaitPoll()
		if page := b.get("/channels/checkout"); !strings.Contains(page, "blocker-zero") || !strings.Contains(page, "orders fail") || strings.Contains(page, "move-abort") {
			t.Errorf("want the reason and nothing but a lift\n%s", page)
		}
		form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "color": {"blue"}}
		if status, body := b.post("/channels/checkout/move/lift", form); status != http.StatusConflict || !strings.Contains(body, "needs an operator and a reason") {
			t.Errorf("without a reason: %d\n%s", status, body)
		}
		form.Set("why", "fixed")
		if status, body := b.post("/channels/checkout/move/lift", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Zero != nil {
			t.Errorf("got %v, %v", doc.Zero, err)
		}
	})
}
