package panel

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var inputButtonPattern = regexp.MustCompile(`data-testid="say-([a-z-]+)"`)

// In every state of a release, the page has one button for each input that the state machine
// accepts.
func TestButtonsMatchLegalInputs(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(nil)
		statuses := []record.Status{record.Running, record.Holding, record.Waiting, record.Paused, record.Failed, record.Aborting, record.Aborted}
		seen := map[string]bool{}
		for at, step := range rec.Machine().Steps(rec.State) {
			if at > 0 && step.Phase == rec.Machine().Steps(rec.State)[at-1].Phase {
				continue // one for each phase
			}
			for _, status := range statuses {
				rec := e.changeReleaseState(rec, func(s *record.State) { *s = record.State{Status: status, At: at, Was: record.Running} })
				var want, got []string
				for _, in := range record.Offered(rec.Legal()) {
					want = append(want, string(in))
					seen[string(in)] = true
				}
				e.awaitPoll()
				for _, m := range inputButtonPattern.FindAllStringSubmatch(b.get("/channels/checkout"), -1) {
					got = append(got, m[1])
				}
				slices.Sort(got)
				slices.Sort(want)
				if !slices.Equal(got, want) {
					t.Errorf("%s, %s: buttons %q, legal %q", step.Phase, status, got, want)
				}
			}
		}
		if len(seen) != len(record.Offered(record.OperatorInputs)) {
			t.Errorf("only %v were tried", seen)
		}
	})
}

// The panel neither shows nor executes an action that the user's role does not allow.
func TestEachRouteRequiresItsRole(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with, WithMetrics(http.NotFoundHandler()))
		rec := e.beginRelease(func(s *record.State) { s.Status = record.Paused; s.Was = record.Running })
		at := url.Values{"at": {fmt.Sprint(rec.Revision)}}
		tests := []struct {
			method, path string
			want         map[auth.Role]int // a missing role has the status of the role below it
		}{
			{"GET", "/", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 200}},
			{"GET", "/channels/checkout", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 200}},
			{"GET", "/live?page=channels&has=x", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 200}},
			{"GET", "/metrics", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 404}},
			{"GET", "/static/style.css", map[auth.Role]int{auth.NoRole: 200}},
			{"GET", "/channels/checkout/say/resume", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Operator: 200}},
			{"GET", "/channels/checkout/undo/1", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Admin: 409}},
			{"GET", "/create", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Operator: 200}},
			{"POST", "/create", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Operator: 422}},
			{"GET", "/channels/checkout/edit", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Operator: 200}},
			{"POST", "/channels/checkout/edit", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Operator: 422}},
			{"GET", "/channels/checkout/begin", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Operator: 409}},
			{"POST", "/channels/checkout/begin", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Operator: 409}},
			{"GET", "/channels/checkout/move/abort", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Operator: 409}},
			{"POST", "/channels/checkout/move/abort", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Operator: 409}},
			{"POST", "/channels/checkout/stop", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Operator: 409}},
			{"GET", "/channels/checkout/override/none", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 403, auth.Admin: 409}},
			{"POST", "/channels/checkout/override/none", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Admin: 409}},
			{"GET", "/channels/checkout/commands", map[auth.Role]int{auth.NoRole: 303, auth.Viewer: 200}},
			{"POST", "/channels/checkout/commands", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Admin: 303}},
			{"POST", "/channels/checkout/undo/1", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Admin: 409}},
			{"POST", "/channels/checkout/say/resume", map[auth.Role]int{auth.NoRole: 401, auth.Viewer: 403, auth.Operator: 303, auth.Admin: 409}}, // already resumed
		}
		for _, route := range protectedRoutes(t) {
			if !regexp.MustCompile(`\{` + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(route, `\w+`) + " ").MatchString(fmt.Sprint(tests)) {
				t.Errorf("the route %s has no case", route)
			}
		}
		browsers := map[auth.Role]*browser{auth.NoRole: e.browser()}
		for role, secret := range secrets {
			browsers[role] = e.browser()
			browsers[role].signIn(secret)
		}
		for _, tt := range tests {
			want := 0
			for role := auth.NoRole; role <= auth.Admin; role++ {
				if status, ok := tt.want[role]; ok {
					want = status
				}
				res, body := browsers[role].do(tt.method, tt.path, at)
				if res.StatusCode != want {
					t.Errorf("%s %s as %s: %d, want %d\n%s", tt.method, tt.path, role, res.StatusCode, want, body)
				}
			}
		}
		if page := browsers[auth.Viewer].get("/channels/checkout"); inputButtonPattern.MatchString(page) || strings.Contains(page, "/override/") {
			t.Error("a viewer is shown buttons")
		}
		if res, _ := e.browser().withHeader("Authorization", "Bearer "+secrets[auth.Viewer]).do("GET", "/", nil); res.StatusCode != http.StatusOK {
			t.Errorf("a program with a token: %s", res.Status)
		}
		if res, _ := e.browser().withHeader("Authorization", "Bearer bgp_").do("GET", "/", nil); res.StatusCode != http.StatusUnauthorized {
			t.Errorf("a program with a wrong token: %s", res.Status)
		}
	})
}

func (b *browser) signIn(secret string) {
	b.t.Helper()
	res, body := b.do("POST", "/login", url.Values{"token": {secret}, "back": {"/jobs"}})
	if res.StatusCode != http.StatusSeeOther || res.Header.Get("Location") != "/jobs" {
		b.t.Fatalf("sign in: %s to %q\n%s", res.Status, res.Header.Get("Location"), body)
	}
	for _, c := range res.Cookies() {
		if !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || strings.Contains(c.Value, secret) {
			b.t.Errorf("cookie %+v", c)
		}
	}
}

func TestSignOutInvalidatesCookie(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with)
		b := e.browser()
		if status, body := b.post("/login", url.Values{"token": {"bgp_x"}}); status != http.StatusForbidden || !strings.Contains(body, "The token is invalid") {
			t.Errorf("wrong token: %d", status)
		}
		b.signIn(secrets[auth.Viewer])
		cookie, _ := url.Parse(b.baseURL)
		kept := b.client.Jar.Cookies(cookie)
		b.post("/logout", nil)
		b.client.Jar.SetCookies(cookie, kept)
		if res, _ := b.do("GET", "/", nil); res.StatusCode != http.StatusSeeOther {
			t.Errorf("the cookie still holds after signing out: %s", res.Status)
		}
	})
}

// A form from another site has no effect, even with valid cookies.
func TestCrossOriginFormsAreRefused(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		rec := e.beginRelease(nil)
		form := url.Values{"at": {fmt.Sprint(rec.Revision)}}
		for _, b := range []*browser{
			e.browser().withHeader("Sec-Fetch-Site", "cross-site"), e.browser().withHeader("Sec-Fetch-Site", "same-site"), e.browser().withHeader("Origin", "https://evil.example"),
		} {
			if status, _ := b.post("/channels/checkout/say/pause", form); status != http.StatusForbidden {
				t.Errorf("%v: %d", b.header, status)
			}
		}
		if status, _ := e.browser().withHeader("Sec-Fetch-Site", "same-origin").post("/channels/checkout/say/pause", form); status != http.StatusSeeOther {
			t.Errorf("the panel's own form: %d", status)
		}
	})
}

// Without tokens, the panel answers only requests from this machine that use one of its local
// names.
func TestPanelWithoutLoginServesOnlyLocalRequests(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		if res, _ := b.withHeader("Host", "panel.example").do("GET", "/", nil); res.StatusCode != http.StatusForbidden {
			t.Errorf("a foreign host name is answered with %s", res.Status)
		}
		for _, host := range []string{"localhost:8850", "localhost", "127.0.0.1", "[::1]:8850", "[::1]"} {
			if res, _ := b.withHeader("Host", host).do("GET", "/", nil); res.StatusCode != http.StatusOK {
				t.Errorf("%s: %s", host, res.Status)
			}
		}
	})
}

// The panel refuses an action that is based on an older revision, and shows the changes since
// then.
func TestOutdatedActionIsRefusedAndShowsNewerChanges(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with)
		rec := e.beginRelease(func(s *record.State) { s.Status, s.At = record.Waiting, 2 })
		one, two := e.browser(), e.browser()
		one.signIn(secrets[auth.Operator])
		two.signIn(secrets[auth.Admin])
		saw := url.Values{"at": {fmt.Sprint(rec.Revision)}, "why": {"looks good"}}
		if status, body := one.post("/channels/checkout/say/promote", saw); status != http.StatusSeeOther {
			t.Fatalf("promote: %d\n%s", status, body)
		}
		status, body := two.post("/channels/checkout/say/promote", saw)
		if status != http.StatusConflict || !strings.Contains(body, "<strong>the-operator</strong> · ") || strings.Contains(body, "running by") {
			t.Errorf("the second one: %d\n%s", status, body)
		}
		now, err := release.NewRunner(e.store).Get(t.Context(), "checkout")
		if err != nil || now.State.At != 3 {
			t.Errorf("at step %d, %v: want one step further", now.State.At, err)
		}
		if last := now.Log[len(now.Log)-1]; last.By != "the-operator" || last.Input != record.Continue {
			t.Errorf("the log says %s", last)
		}
	})
}

// An abort needs only one click on its confirmation page, and acts before the panel answers.
func TestAbortIsConfirmedWithOneClick(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(func(s *record.State) { s.At = 2 })
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		if page := b.get("/channels/checkout/say/abort"); strings.Contains(page, " required") || !strings.Contains(page, " autofocus") {
			t.Errorf("the page asks for more than a click\n%s", page)
		}
		form := url.Values{"at": {fmt.Sprint(rec.Revision)}, "why": {"orders fail"}}
		if status, body := b.post("/channels/checkout/say/abort", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		// No process runs the release, so the panel has aborted it itself.
		if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Share.Blue != 0 {
			t.Errorf("share %+v, %v; want none for blue", doc.Share, err)
		}
		if page := b.get("/channels/checkout"); !strings.Contains(page, "Abort by local") || !strings.Contains(page, "orders fail") {
			t.Errorf("the page does not tell\n%s", page)
		}
	})
}

// The operator types the channel's name to give up a release, because nothing continues it later.
func TestGiveUpRequiresTypedChannelName(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(func(s *record.State) { s.Status = record.Aborted })
		form := url.Values{"at": {fmt.Sprint(rec.Revision)}, "confirm": {"chekcout"}, "why": {"no fix"}}
		if status, body := b.post("/channels/checkout/say/give-up", form); status != http.StatusUnprocessableEntity || !strings.Contains(body, `value="no fix"`) {
			t.Errorf("wrong word: %d\n%s", status, body)
		}
		form.Set("confirm", "checkout")
		if status, body := b.post("/channels/checkout/say/give-up", form); status != http.StatusSeeOther {
			t.Errorf("right word: %d\n%s", status, body)
		}
	})
}

func TestOverriddenGateIsShown(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(nil)
		steps := rec.Machine().Steps(rec.State)
		at := slices.IndexFunc(steps, func(s plan.Step) bool { return s.Phase == plan.Ramping && len(s.Gates) > 0 })
		rec = e.changeReleaseState(rec, func(s *record.State) { s.Status, s.At = record.Holding, at })
		b.get("/channels/checkout/override/errors")
		form := url.Values{"at": {fmt.Sprint(rec.Revision)}, "why": {"known"}}
		if status, body := b.post("/channels/checkout/override/errors", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		if page := b.get("/channels/checkout"); !strings.Contains(page, "overridden by local: known") {
			t.Errorf("the page does not tell\n%s", page)
		}
	})
}

func TestUndoPublishesEarlierRules(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		before, err := e.store.Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 1, Green: 3})
		if err != nil {
			t.Fatal(err)
		}
		now, err := e.store.Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 2, Green: 3})
		if err != nil {
			t.Fatal(err)
		}
		undo := fmt.Sprintf("/channels/checkout/undo/%d", before.Revision)
		if page := b.get("/channels/checkout/history"); !strings.Contains(page, undo) || strings.Contains(page, "/channels/checkout/undo/1\"") {
			t.Errorf("want undo within the release only\n%s", page)
		}
		if page := b.get(undo); !strings.Contains(page, "share: {blue: 1, green: 3}") {
			t.Errorf("the page does not say what changes\n%s", page)
		}
		form := url.Values{"at": {fmt.Sprint(before.Revision)}, "confirm": {"checkout"}, "why": {"too early"}}
		if status, body := b.post(undo, form); status != http.StatusConflict || !strings.Contains(body, "by ann (share 2:3)") {
			t.Errorf("decided on an older revision: %d\n%s", status, body)
		}
		form.Set("at", fmt.Sprint(now.Revision))
		if status, body := b.post(undo, form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		doc, err := e.store.Document(t.Context(), "checkout")
		if err != nil || doc.Share.Blue != 1 || doc.Publish.By != "local" || !strings.Contains(doc.Publish.Note, "too early") {
			t.Errorf("got %+v, %v", doc.Channel, err)
		}
		b.awaitText("/channels/checkout", fmt.Sprintf("Undo to revision %d by local: done", before.Revision))
	})
}

// protectedRoutes returns the patterns in routes.go that need more than the role viewer.
func protectedRoutes(t *testing.T) (routes []string) {
	t.Helper()
	source, err := os.ReadFile("routes.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`handle(Action)?\("([^"]+)", auth\.(?:Operator|Admin)`).FindAllStringSubmatch(string(source), -1) {
		if m[1] == "" {
			routes = append(routes, m[2])
		} else {
			routes = append(routes, "GET "+m[2], "POST "+m[2])
		}
	}
	if len(routes) < 10 {
		t.Fatalf("found only the routes %q: the pattern does not fit routes.go", routes)
	}
	return routes
}
