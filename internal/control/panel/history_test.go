package panel

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storeCompletedRelease stores a completed release.
func (e *testPanel) storeCompletedRelease() *record.Record {
	e.t.Helper()
	rec := e.beginRelease(nil)
	if _, err := e.store.Activate(e.t.Context(), "checkout", sdk.Release{ID: rec.Release()}); err != nil {
		e.t.Fatal(err)
	}
	if _, err := e.store.Finish(e.t.Context(), "checkout"); err != nil {
		e.t.Fatal(err)
	}
	defer e.awaitPoll()
	return e.changeReleaseState(rec, func(s *record.State) { s.Status, s.At = record.Completed, len(rec.Machine().Steps(*s)) })
}

func TestCompletedReleaseCanBeRolledBackAndHasReport(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		rec, b := e.storeCompletedRelease(), e.browser()
		wantContains(t, b.get("/channels/checkout"), `data-testid="say-rollback"`)
		wantContains(t, b.get("/channels/checkout/say/rollback"), "green is drained and gets the old code", `name="confirm"`)
		form := url.Values{"at": {fmt.Sprint(rec.Revision)}, "why": {"<b>slow</b>"}, "confirm": {"checkout"}}
		if status, body := b.post("/channels/checkout/say/rollback", form); status != http.StatusSeeOther {
			t.Fatalf("got %d\n%s", status, body)
		}
		wantContains(t, b.get("/channels/checkout"), `data-testid="phase-switching"`, "deploy the old code to green")
		wantContains(t, b.get("/channels/checkout/history"), `data-testid="report-r1"`, "&lt;b&gt;slow")
		resp, report := b.do(http.MethodGet, "/channels/checkout/releases/r1", nil)
		wantContains(t, resp.Header.Get("Content-Disposition")+report, "attachment; filename=checkout-r1.md", "# Release r1 of checkout", "&lt;b&gt;slow")
	})
}

func TestPanelListsDifferencesOfNewCode(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		reports, _ := e.memory.Agents(t.Context())
		for _, r := range reports {
			if r.Identity.Service == "order" && r.Identity.Color == sdk.Blue {
				r.Seq, r.Messages.Consumers = r.Seq+1, []sdk.Consumer{{Group: "<points>", Topics: []string{"orders"}}}
				e.memory.PutAgent(r)
			}
		}
		e.awaitPoll()
		for language, want := range map[string]string{"en": "adds the consumer group", "zh": "新增 消费组"} {
			page := b.withHeader("Accept-Language", language).get("/channels/checkout")
			if !strings.Contains(page, "<strong>order</strong> "+want+" <code>&lt;points&gt;</code>") {
				t.Errorf("%s: want %q in\n%s", language, want, page)
			}
		}
	})
}

func TestPanelListsChangedConfiguration(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.memory.Put(catalog.Release+"checkout", `apiVersion: bluegreen/v1.3
channel: checkout
state: {status: paused, was: running}
plan: "{apiVersion: bluegreen/v1, channel: checkout, release: c1, first: blue, config: [{dataId: a.yaml, file: a.yaml}]}"
facts: {config: [{namespace: public, group: SHOP, dataId: a.yaml, before: aa, after: bb, reload: [order]}]}
`)
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), "<strong>order</strong> changes configuration <code>public/SHOP/a.yaml</code>", "aa → bb")
	})
}
