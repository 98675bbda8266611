package panel

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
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

func TestRepeatedNameIsNotSuggestedAndHasItsOwnReport(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		suggested := parseBeginForm(t, b.get(beginPath)).Get("release")
		for i, name := range []string{suggested, "own", suggested, "other"} {
			time.Sleep(time.Second)
			e.completeRelease(strings.Replace(planWithoutCommands, "r1", name, 1) + fmt.Sprintln("note: number", i))
		}
		if got := parseBeginForm(t, b.get(beginPath)).Get("release"); got <= suggested {
			t.Errorf("got the suggestion %s, want one after %s", got, suggested)
		}
		links := regexp.MustCompile(`href="([^"]+)" data-testid="report-`).FindAllStringSubmatch(b.get("/channels/checkout/history"), -1)
		if len(links) != 4 {
			t.Fatalf("got %d links, want 4", len(links))
		}
		for i, link := range links {
			wantContains(t, b.get(link[1]), fmt.Sprint("number ", 3-i))
		}
	})
}

func TestHistorySaysWhoRolledBack(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with, WithRuns(release.WithAuthor("root@host")))
		b := e.browser()
		b.signIn(secrets[auth.Operator])
		text := strings.Replace(planWithoutCommands, "manual: true", "manual: true, versions: {order: v2}", 1)
		e.changeReleaseState(e.storeAbortedRelease(text, record.Abort), func(s *record.State) { s.At, s.Deployed = 1, false })
		before := e.channelRevision()
		e.clickReleaseButton(b, record.Rollback)
		page := b.get("/channels/checkout/history")
		wantContains(t, page, `rolled back <span class="dim">by the-operator`, `"Begun by">ann<`, "order v1 → v2", "until <time", `"Failed requests"`)
		entries, err := e.store.History(t.Context(), "checkout")
		if err != nil || e.channelRevision() == before {
			t.Fatalf("the rollback has published nothing: %v", err)
		}
		for _, entry := range entries {
			if entry.Revision > before && entry.By != "the-operator" {
				t.Errorf("revision %d is by %s, want the operator of the rollback", entry.Revision, entry.By)
			}
		}
	})
}

func TestReleaseByHandIsTheLastOne(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.storeCompletedRelease()
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "manual-7"}); err != nil {
			t.Fatal(err)
		}
		if _, err := e.store.Finish(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		e.awaitPoll()
		for _, path := range []string{"/", "/channels/checkout"} {
			page := b.get(path)
			wantContains(t, page, "manual-7", "finished by hand")
			wantLacks(t, page, "r1", "say-rollback", "All processes have the new code")
		}
	})
}

func TestReportHasTheErrorOfAnEarlierAttempt(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(nil)
		rec.Log = append(rec.Log,
			record.Change{Input: record.Fail, Status: record.Failed, Why: message.Text("deploy.sh: exit status 3: no such image")},
			record.Change{Input: record.Rollback, Status: record.Running, Why: message.Text("try tomorrow")})
		e.changeReleaseState(rec, func(s *record.State) { *s = record.State{Status: record.GivenUp} })
		time.Sleep(time.Second)
		e.beginRelease(nil)
		wantContains(t, b.get("/channels/checkout/releases/r1"), "## Earlier attempts", "try tomorrow", "no such image")
	})
}
