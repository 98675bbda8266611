package panel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// wantAbortButton checks that all pages of the channel have the abort button in its own place.
func (e *testPanel) wantAbortButton(id string) {
	e.t.Helper()
	e.awaitPoll()
	for _, path := range []string{"", "/services/order", "/history"} {
		wantContains(e.t, e.browser().get("/channels/checkout"+path), `</nav>`+"\n"+`<div id="abort" class="right"><a id="`+id+`"`)
	}
}

// An abort drains green only after green has got new code, whatever its stage is.
func TestAbortNeverDrainsOldCode(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.clickMoveButton(b, "activate")
		if _, err := e.store.Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 1}); err != nil {
			t.Fatal(err)
		}
		e.clickMoveButton(b, "close-green")
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), "<button disabled>Abort", "first open green")
		e.clickMoveButton(b, "open-green")
		e.wantAbortButton("move-abort-blue")
		if status, _ := b.post("/channels/checkout/move/abort", url.Values{"at": {fmt.Sprint(e.channelRevision())}, "color": {"green"}}); status != http.StatusConflict {
			t.Fatalf("abort of the old code: got %d, want a conflict", status)
		}
		e.clickMoveButton(b, "close-green")
		e.deploy(sdk.Green)
		for _, id := range []string{"open-green", "share-1", "promote-green"} {
			e.clickMoveButton(b, id)
			e.wantAbortButton("move-abort-green")
		}
	})
}

func TestServicePageHasAbortAndBlockers(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.beginRelease(func(s *record.State) { s.Status, s.Was = record.Paused, record.Running })
		e.wantAbortButton("say-abort")
		wantContains(t, b.get("/channels/checkout/services/order"), "next-resume")
	})
}

func TestNextActionIsTheOnlyMainButton(t *testing.T) {
	for status, want := range map[record.Status]string{record.Aborted: "rollback", record.Failed: "retry", record.Paused: "resume", record.Waiting: "promote"} {
		withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
			e.beginRelease(func(s *record.State) { s.Status = status })
			e.awaitPoll()
			page := b.get("/channels/checkout")
			wantContains(t, page, `Available actions">`+"\n"+`<a id="say-`+want+`" class="button main"`, "bluegreen "+want+" checkout")
			if n := strings.Count(page, "button main"); n != 1 {
				t.Errorf("%s: got %d main buttons, want 1", status, n)
			}
			wantContains(t, b.get("/"), "What to do:")
		})
	}
}

func TestPagesShowWaitsAndStepDurations(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		wantContains(t, b.get("/channels/checkout/begin"), "Likely takes", "the forecast assumes", "+ baseline: ", "drain blue", "deploy to blue by hand")
		rec := e.beginRelease(nil)
		e.awaitPoll()
		page := b.get("/channels/checkout")
		wantContains(t, page, "Waits until all processes follow the rules")
		if strings.Contains(page, `data-testid="left"`) {
			t.Error("got a time left before the first reports can show the traffic")
		}
		time.Sleep(15 * time.Second)
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), `data-testid="left"`)
		c := *e.panel.poller.LatestSnapshot().Channel("checkout")
		c.Board = &status.Board{Status: &store.Status{Channel: c.Doc}, Timeline: timeline.Of(rec, timeline.Input{Wait: message.Text("blue stays quiet"), WaitLeft: 7 * time.Second})}
		wantContains(t, e.renderChannel(&c, "en"), "blue stays quiet", "at least 7 s more")
		began := rec.Log[0].At
		rec.Log = append(rec.Log, record.Change{At: began.Add(3 * time.Second), Step: "activate", Status: record.Waiting}, record.Change{At: began.Add(time.Minute), Step: "finish", Status: record.Completed})
		e.changeReleaseState(rec, func(s *record.State) { s.Status = record.Completed })
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), "Where the time went", ">3 s<", ">57 s<", ">1 min<")
	})
}

func TestReleasePageNamesWorkThatIsNotControlled(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(nil)
		if err := json.Unmarshal([]byte(`{"gaps": [{"text": "order runs a <consumer>"}]}`), &rec.Facts); err != nil {
			t.Fatal(err)
		}
		e.changeReleaseState(rec, func(s *record.State) { s.Status = record.Completed })
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), "Not controlled:", "order runs a &lt;consumer&gt;")
	})
}

// The preview has the warnings of the command plan.
func TestPreviewShowsRisksAndInputWarnings(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithRisks(func(reports []sdk.Report, services []string) []preview.Risk {
			return []preview.Risk{{Text: message.Text(fmt.Sprint(len(reports), services))}}
		}))
		text := strings.Replace(planWithCommand, "{manual: true}", "{manual: true, services: [order，payment]}", 1)
		for lang, want := range map[string]string{"en": "the comma is full-width", "zh": "全角逗号"} {
			_, page := e.browser().withHeader("Accept-Language", lang).post("/channels/checkout/begin", url.Values{"at": {"1"}, "plan": {text}})
			wantContains(t, page, want, "4 [order payment]")
		}
	})
}

func TestChannelFormOffersRegisteredServices(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithServices(func(context.Context) ([]string, error) { return []string{"ledger", "order"}, nil }))
		page := e.browser().get("/create")
		wantContains(t, page, `ledger <span class="dim">(no SDK reports)`, "service-payment")
		if strings.Count(page, "service-order") != 1 || strings.Count(page, "no SDK reports") != 1 {
			t.Errorf("want order once, as a service that reports\n%s", page)
		}
		e = newTestPanel(t, WithServices(func(context.Context) ([]string, error) { return nil, errors.New("no permission") }))
		wantContains(t, e.browser().get("/create"), "no permission", "service-payment")
	})
}

// The page offers the next moves only with rules that were read after the last move.
func TestNoManualStepsAreOfferedFromOutdatedRules(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		e.clickMoveButton(e.browser(), "activate")
		e.awaitPoll()
		before := e.panel.poller.LatestSnapshot()
		e.clickMoveButton(e.browser(), "close-blue")
		for _, f := range e.panel.livePages.RenderFragments(render.PageKey{Page: render.PageRelease, Channel: "checkout", Lang: "en", Role: auth.Admin}, before) {
			if f.ID == "now" && moveLinkPattern.MatchString(string(f.HTML)) {
				t.Errorf("got outdated moves\n%s", f.HTML)
			}
		}
	})
}

// A poll of a page makes the panel read a channel that it does not know yet.
func TestPollFindsUnreadChannel(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithPoll(time.Hour))
		e.awaitPoll()
		if _, err := e.store.Create(t.Context(), "unread", []string{"cart"}); err != nil {
			t.Fatal(err)
		}
		const path = "/live?page=release&has=x&channel=unread"
		b := e.browser()
		b.do(http.MethodGet, path, nil)
		time.Sleep(DefaultPoll)
		wantContains(t, b.get(path), "/channels/unread/begin")
	})
}
