package web

import (
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The offered moves in each state of a release without a plan. A star marks the usual next step.
func TestLegalMoves(t *testing.T) {
	tests := []struct {
		name  string
		share sdk.PerColor[int]
		stage sdk.PerColor[sdk.Stage]
		zero  bool
		want  string
	}{
		{"begun", sdk.Both(1), sdk.Both(sdk.Full), false, "abort-blue share-32 share-64 share close-blue close-green finish"},
		{"blue is out", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Green: sdk.Full}, false, "open-blue*"},
		{"blue is back", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Registered, Green: sdk.Full}, false, "abort-blue share-1* share close-blue"},
		{"blue has 8 percent", sdk.PerColor[int]{Blue: 2, Green: 23}, sdk.PerColor[sdk.Stage]{Blue: sdk.Consuming, Green: sdk.Full}, false, "abort-blue share-4 share-16* share promote-blue close-blue finish"},
		{"blue has everything", sdk.PerColor[int]{Blue: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Consuming, Green: sdk.Full}, false, "abort-blue share-64 share promote-blue* close-blue finish"},
		{"blue is accepted", sdk.PerColor[int]{Blue: 1}, sdk.Both(sdk.Full), false, "abort-blue share-64 share close-blue close-green* finish"},
		{"green is being drained", sdk.PerColor[int]{Blue: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Registered}, false, "abort-blue share-1 share close-green"},
		{"green is out", sdk.PerColor[int]{Blue: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Full}, false, "open-green*"},
		{"green has its half", sdk.Both(1), sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Consuming}, false, "abort-green share-32 share promote-green close-green finish*"},
		{"blue was taken to zero", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Registered, Green: sdk.Full}, true, "abort-blue lift-blue* close-blue"},
	}
	for _, tt := range tests {
		ch := &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
			Share: tt.share, Stage: tt.stage, Release: sdk.Release{Stable: sdk.Green},
		}
		if tt.zero {
			ch.Zero = &sdk.Zero{Color: sdk.Blue, By: "ann"}
		}
		if err := ch.Validate(); err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		newest := sdk.Blue
		if tt.name == "green has its half" {
			newest = sdk.Green
		}
		var got []string
		for _, m := range legalMoves(ch, newest, sdk.Both(true)) {
			id := m.ID()
			if m.Main {
				id += "*"
			}
			got = append(got, id)
		}
		if text := strings.Join(got, " "); text != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", tt.name, text, tt.want)
		}
	}
}

var moveLinks = regexp.MustCompile(`<a id="move-([^"]+)" class="([^"]*)" href="([^"]+)"`)

// press presses a button on the channel's page, confirms, and waits until the operation has ended.
func (e *testPanel) press(b *browser, id string) {
	e.t.Helper()
	e.awaitPoll()
	for _, m := range moveLinks.FindAllStringSubmatch(b.get("/channels/checkout"), -1) {
		if m[1] != id {
			continue
		}
		link, err := url.Parse(html.UnescapeString(m[3]))
		if err != nil {
			e.t.Fatal(err)
		}
		for _, lang := range languages {
			page := b.with("Accept-Language", lang).get(link.String())
			if strings.Contains(page, "template:") || strings.Contains(page, "%!") {
				e.t.Errorf("%s in %s is broken\n%s", id, lang, page)
			}
		}
		if status, body := b.post(link.Path, link.Query()); status != http.StatusSeeOther {
			e.t.Fatalf("%s: %d\n%s", id, status, body)
		}
		eventually.True(e.t, id+" to end", func() bool { return e.panel.ops.of("checkout").Status != opRunning })
		if op := e.panel.ops.of("checkout"); op.Status != opDone {
			e.t.Fatalf("%s has %s: %s", id, op.Status, op.Text)
		}
		return
	}
	e.t.Fatalf("there is no button %s", id)
}

// A user runs a whole release without a plan in the browser.
func TestReleaseByHand(t *testing.T) {
	e := newTestPanel(t)
	b := e.browser()
	for id := range strings.FieldsSeq("activate close-blue open-blue share-1 share-2 share-1 abort-blue open-blue share-1 promote-blue") {
		e.press(b, id)
	}
	if status, body := b.post("/channels/checkout/move/share", url.Values{"at": {fmt.Sprint(e.revision())}, "color": {"blue"}, "percent": {"100"}}); status != http.StatusSeeOther {
		t.Fatalf("a typed share: %d\n%s", status, body)
	}
	eventually.True(t, "the share", func() bool { return e.panel.ops.of("checkout").Status == opDone })
	for id := range strings.FieldsSeq("close-green open-green share-1 finish") {
		e.press(b, id)
	}
	doc, err := e.store.Document(t.Context(), "checkout")
	if err != nil || doc.IsActive() || doc.Release.Stable != sdk.Green || doc.Publish.By != "local" {
		t.Errorf("got %+v, %v", doc.Channel, err)
	}
}

func (e *testPanel) revision() int64 {
	e.t.Helper()
	doc, err := e.store.Document(e.t.Context(), "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	return doc.Revision
}

// The panel refuses the same moves as the commands, and shows the reason.
func TestMovesAreRefused(t *testing.T) {
	e := newTestPanel(t)
	b := e.browser()
	seen := url.Values{"at": {fmt.Sprint(e.revision())}, "color": {"blue"}, "percent": {"5"}}
	post := func(kind string, status int, want string) {
		t.Helper()
		if got, body := b.post("/channels/checkout/move/"+kind, seen); got != status || !strings.Contains(html.UnescapeString(body), want) {
			t.Errorf("%s: %d, want %d and %q\n%s", kind, got, status, want, body)
		}
	}
	post("close", http.StatusConflict, "not possible now")
	post("nothing", http.StatusConflict, "not possible now")
	if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	post("share", http.StatusConflict, "by ann (activate)")
	seen.Set("at", fmt.Sprint(e.revision()))
	seen.Set("percent", "105")
	post("share", http.StatusUnprocessableEntity, "0 to 100")
	seen.Set("color", "red")
	post("share", http.StatusBadRequest, "red")
	seen.Set("color", "blue")
	if _, err := e.store.Finish(t.Context(), "checkout"); err != nil {
		t.Fatal(err)
	}
	e.begin(nil)
	post("abort", http.StatusConflict, "a release runs by its plan")
	e.awaitPoll()
	if page := b.get("/channels/checkout"); moveLinks.MatchString(page) {
		t.Error("a release with a plan is offered moves by hand")
	}
}

// The page shows the process that blocks a wait, and the user can stop the wait. An abort replaces
// the wait at once.
func TestAbortEndsWait(t *testing.T) {
	e := newTestPanel(t)
	if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	doc, err := e.store.Document(t.Context(), "checkout")
	if err != nil {
		t.Fatal(err)
	}
	behind := agent(doc.Channel, doc.Hash, "order", sdk.Blue, 0, "")
	behind.Seq++
	behind.Channels[0].Converged--
	e.memory.PutAgent(behind) // until the next publish
	b := e.browser()
	form := url.Values{"at": {fmt.Sprint(e.revision())}, "color": {"blue"}}
	if status, body := b.post("/channels/checkout/move/close", form); status != http.StatusSeeOther {
		t.Fatalf("close: %d\n%s", status, body)
	}
	if page := b.get("/channels/checkout"); !strings.Contains(page, "Drain blue, by local: in progress") || !strings.Contains(page, "h:0") {
		t.Errorf("the page does not say who blocks\n%s", page)
	}
	if status, body := b.post("/channels/checkout/move/close", form); status != http.StatusConflict || !strings.Contains(body, "in progress") {
		t.Errorf("a second one: %d\n%s", status, body)
	}
	stop := url.Values{"at": {fmt.Sprint(e.panel.ops.of("checkout").Number)}}
	if status, body := b.post("/channels/checkout/stop", stop); status != http.StatusSeeOther {
		t.Fatalf("stop: %d\n%s", status, body)
	}
	eventually.True(t, "the wait to end", func() bool { return e.panel.ops.of("checkout").Status == opFailed })
	if op := e.panel.ops.of("checkout"); !strings.Contains(op.Text, "stopped by local") {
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
	eventually.True(t, "the abort to end", func() bool { return e.panel.ops.of("checkout").Status == opDone })
	if op := e.panel.ops.of("checkout"); !op.isAbort() {
		t.Errorf("the page shows %+v", op)
	}
}

// An abort is not refused if the release has moved on since the user opened the page.
func TestAbortOnOlderRevision(t *testing.T) {
	e := newTestPanel(t)
	if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	form := url.Values{"at": {fmt.Sprint(e.revision())}, "color": {"blue"}, "release": {"r0"}}
	b := e.browser()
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
}

// A user lifts a colour that an alert has set to zero, also in a release with a plan.
func TestLift(t *testing.T) {
	e := newTestPanel(t)
	e.begin(func(s *run.State) { s.Status = run.Failed })
	if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	if _, err := e.store.Zero(t.Context(), "checkout", sdk.Blue, "orders fail"); err != nil {
		t.Fatal(err)
	}
	e.awaitPoll()
	b := e.browser()
	if page := b.get("/channels/checkout"); !strings.Contains(page, "blocker-zero") || !strings.Contains(page, "orders fail") || strings.Contains(page, "move-abort") {
		t.Errorf("want the reason and nothing but a lift\n%s", page)
	}
	form := url.Values{"at": {fmt.Sprint(e.revision())}, "color": {"blue"}}
	if status, body := b.post("/channels/checkout/move/lift", form); status != http.StatusConflict || !strings.Contains(body, "say why") {
		t.Errorf("without a reason: %d\n%s", status, body)
	}
	form.Set("why", "fixed")
	if status, body := b.post("/channels/checkout/move/lift", form); status != http.StatusSeeOther {
		t.Fatalf("%d\n%s", status, body)
	}
	if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Zero != nil {
		t.Errorf("got %v, %v", doc.Zero, err)
	}
}

// The end of an operation does not hide the abort that has replaced it.
func TestOperationsReplaced(t *testing.T) {
	all := newOperations()
	var cause error
	old := &operation{Channel: "a", Status: opRunning, cancel: func(err error) { cause = err }}
	abort := &operation{Channel: "a", Status: opRunning, Abort: true}
	if !all.start(old) || all.start(&operation{Channel: "a"}) || !all.start(abort) || all.start(&operation{Channel: "a", Abort: true}) {
		t.Fatal("want one operation for each channel, and an abort in its place")
	}
	if !errors.Is(cause, errAborted) {
		t.Errorf("the old operation ended with %v", cause)
	}
	old.Status, old.ended = opFailed, time.Now()
	all.set(*old)
	if now := all.of("a"); !now.Abort {
		t.Errorf("got %+v", now)
	}
}

func TestPercentText(t *testing.T) {
	for _, tt := range []struct{ name, number, slider, shown, want string }{
		{"nothing changed", "12.5", "13", "12.5", "12.5"},
		{"the number", "20", "13", "12.5", "20"},
		{"the slider alone", "12.5", "40", "12.5", "40"},
		{"both, by the script", "40", "40", "12.5", "40"},
		{"both, without the script", "20", "40", "12.5", "20"},
		{"no slider", "20", "", "", "20"},
		{"a bad number", "x", "40", "12.5", "x"},
	} {
		if got := percentText(tt.number, tt.slider, tt.shown); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestNewReleaseName(t *testing.T) {
	day := time.Date(2026, 11, 21, 9, 0, 0, 0, time.UTC)
	for last, want := range map[string]string{"": "2026-11-21-a", "2026-11-20-c": "2026-11-21-a", "2026-11-21-a": "2026-11-21-b", "2026-11-21-z": "2026-11-21-a"} {
		if got := newReleaseName(last, day); got != want {
			t.Errorf("after %q: %q, want %q", last, got, want)
		}
	}
}
