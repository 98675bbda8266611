package panel

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const planWithVersions = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {command: "true", versions: {order: v2, payment: v1}}
`

// storeAbortedRelease stores a release that an input has aborted in its ramp. Blue is drained.
func (e *testPanel) storeAbortedRelease(text string, by record.Input) *record.Record {
	e.t.Helper()
	ctx := e.t.Context()
	rec, err := release.NewRunner(e.store, release.WithAuthor("ann")).Begin(ctx, text)
	if err == nil {
		_, err = e.store.Activate(ctx, "checkout", sdk.Release{ID: rec.Release(), Stable: sdk.Green})
	}
	if err == nil {
		_, err = e.store.Abort(ctx, "checkout", sdk.Blue, false)
	}
	if err != nil {
		e.t.Fatal(err)
	}
	rec.Log = append(rec.Log, record.Change{Revision: rec.Revision, By: "bob", Input: by, Status: record.Aborting, Why: message.Text("order fails")})
	defer e.awaitPoll()
	return e.changeReleaseState(rec, func(s *record.State) { *s = record.State{Status: record.Aborted, At: 5, Deployed: true} })
}

func wantLacks(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("want no %q in\n%s", part, text)
		}
	}
}

func TestFixReplacesAnAbortedRelease(t *testing.T) {
	unnamed := strings.Replace(planWithVersions, "release: r1\n", "", 1)
	for text, by := range map[string]record.Input{planWithVersions: record.GateBad, unnamed: record.Abort} {
		memnet.Test(t, func(t *testing.T) {
			e, b := newPanelWithGrant(t, "admin:checkout")
			aborted := e.storeAbortedRelease(text, by)
			wantContains(t, b.get("/channels/checkout"), `href="/channels/checkout/begin" data-testid="fix"`)
			wantContains(t, b.get("/channels/checkout/say/retry"), "It deploys the same versions: order v2.", "Release a fix")
			page := b.get(beginPath)
			wantContains(t, page, `name="version:order" value="v2"`, `data-testid="rejected-order">v2 was aborted`, "it continues from the unfinished release")
			wantLacks(t, page, "rejected-payment", "release-in-progress", "unfit-release")

			if status, body := submitVersions(t, b, nil); status != http.StatusUnprocessableEntity || !strings.Contains(body, `"same-versions"`) {
				t.Errorf("the aborted versions: got %d, want the form with an error\n%s", status, body)
			}
			if status, _ := submitVersions(t, b, map[string]string{"version:order": "v3", "replaces": "0"}); status != http.StatusConflict {
				t.Errorf("a form that has not shown this abort: got %d, want a conflict", status)
			}
			if status, body := submitVersions(t, b, map[string]string{"version:order": "v3"}); status != http.StatusSeeOther {
				t.Fatalf("got %d\n%s", status, body)
			}
			if fix := e.releaseRecord(); fix.Replaces == nil || fix.Replaces.Release != aborted.Release() || fix.ChangeOf("order").To != "v3" {
				t.Errorf("got a release that replaces %+v, with the plan\n%s\nwant order v3 in place of %s", fix.Replaces, fix.Plan, aborted.Release())
			}
		})
	}
}

func TestFixNeedsTheRoleOfANewRelease(t *testing.T) {
	for grant, want := range map[string]bool{"admin": true, "operator": false, "admin:search": false, "viewer": false} {
		memnet.Test(t, func(t *testing.T) {
			e, b := newPanelWithGrant(t, grant)
			aborted := e.storeAbortedRelease(planWithVersions, record.GateBad)
			text := strings.NewReplacer("r1", "r2", "v2", "v3").Replace(planWithVersions)
			status, _ := b.post(beginPath, url.Values{"at": {fmt.Sprint(e.channelRevision())}, "replaces": {fmt.Sprint(aborted.Revision)}, "plan": {text}, "do": {"begin"}})
			if got := e.releaseRecord().Release() == "r2"; got != want || !want && status != http.StatusForbidden {
				t.Errorf("%s: got %d and a fix: %t, want %t", grant, status, got, want)
			}
		})
	}
}

// storeRejectedRelease stores a release that a gate has aborted, and that is rolled back.
func (e *testPanel) storeRejectedRelease() {
	e.t.Helper()
	rec, err := release.NewRunner(e.store).Begin(e.t.Context(), planWithVersions)
	if err != nil {
		e.t.Fatal(err)
	}
	rec.Log = append(rec.Log, record.Change{Revision: rec.Revision, Input: record.GateBad, Status: record.Aborting, Why: message.Text("order fails")})
	e.changeReleaseState(rec, func(s *record.State) { *s = record.State{Status: record.GivenUp} })
}

func TestNewReleaseStartsFromTheRunningVersions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, b := newPanelWithGrant(t, "admin:checkout")
		e.storeRejectedRelease()
		_, switched := b.post(beginPath, url.Values{"at": {"1"}, "shown-pattern": {"quick"}, "pattern": {"last"}, "do": {"write"}})
		for _, page := range []string{b.get(beginPath), switched} {
			wantContains(t, page, `name="version:order" value="v1"`, "v2 was aborted", `data-testid="begin"`)
			wantLacks(t, extractPlan(t, page), "v2")
		}
		_, page := submitVersions(t, b, map[string]string{"version:order": "v2", "do": "look"})
		wantContains(t, page, "[older-plan]", "this plan repeats release r1, which was aborted: order fails")
		_, page = submitVersions(t, b.withHeader("Accept-Language", "zh"), map[string]string{"version:order": "v2", "do": "look"})
		wantContains(t, page, "与已中止的发布 r1 相同")
	})
}

func TestFormProposesNoRejectedVersionToAnOperator(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, b := newPanelWithGrant(t, "operator")
		e.storeRejectedRelease()
		wantLacks(t, extractPlan(t, b.get(beginPath)), "v2")
	})
}

func TestPreviewSaysThatAPlanChangesNothing(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.completeRelease(planWithVersions)
		page := b.get(beginPath)
		wantContains(t, page, `data-testid="unchanged"`)
		wantLacks(t, page, `data-testid="forecast"`)
		if status, body := submitVersions(t, b, nil); status != http.StatusUnprocessableEntity || extractPlan(t, body) != extractPlan(t, page) {
			t.Errorf("got %d, want the form with its plan\n%s", status, body)
		}
	})
}

// Enter in a field presses the first button of its form.
func TestEnterKeepsAPastedPlan(t *testing.T) {
	withPanel(t, func(t *testing.T, _ *testPanel, b *browser) {
		page := b.get(beginPath)
		form := parseBeginForm(t, page)
		form.Set("plan", planWithoutCommands+"note: pasted\n")
		form.Set("release", "own")
		form.Set("do", regexp.MustCompile(`(?s)data-testid="plan">.*?<button[^>]* value="(\w+)"`).FindStringSubmatch(page)[1])
		status, body := b.post(beginPath, form)
		if status != http.StatusOK {
			t.Fatalf("got %d, want a preview", status)
		}
		wantContains(t, extractPlan(t, body), "note: pasted", "release: own")
	})
}
