package panel

import (
	"fmt"
	"html"
	"log/slog"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const planWithoutCommands = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {manual: true}\n"

var planTextareaPattern = regexp.MustCompile(`(?s)<textarea[^>]*>(.*?)</textarea>`)

// extractPlan returns the plan from the page that begins a release.
func extractPlan(t *testing.T, page string) string {
	t.Helper()
	found := planTextareaPattern.FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("there is no plan\n%s", page)
	}
	return html.UnescapeString(found[1])
}

func (e *testPanel) releaseRecord() *record.Record {
	e.t.Helper()
	rec, err := release.NewRunner(e.store).Get(e.t.Context(), "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	return rec
}

// A user begins a release in the browser and the panel runs it. After a restart, the next panel
// continues the release.
func TestPanelRunsReleaseAndResumesItAfterRestart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		quick := WithRuns(release.WithAuthor("the-panel"))
		e := newTestPanel(t, quick)
		b := e.browser()
		page := b.get("/channels/checkout/begin?pattern=quick&color=green&release=r7")
		for _, want := range []string{"Likely takes", "Risks", "drain green"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page does not say %q\n%s", want, page)
			}
		}
		text := extractPlan(t, page) + "gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]\n"
		form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {strings.ReplaceAll(text, "\n", "\r\n")}, "do": {"begin"}}
		if status, body := b.post("/channels/checkout/begin", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		eventually.True(t, "the release to wait for the deployment", func() bool { return e.releaseRecord().State.Status == record.Waiting })
		rec := e.releaseRecord()
		if rec.Release() != "r7" || rec.First() != sdk.Green || rec.Log[0].By != "local" || rec.Log[len(rec.Log)-1].By != "the-panel" {
			t.Errorf("got %s, %s first, %v", rec.Release(), rec.First(), rec.Log)
		}
		if status, body := b.post("/channels/checkout/begin", form); status != http.StatusConflict || !strings.Contains(body, "a release is already running") {
			t.Errorf("a second one: %d\n%s", status, body)
		}

		e.panel.Close()
		if _, err := release.NewRunner(e.store).Submit(t.Context(), "checkout", record.Continue, ""); err != nil {
			t.Fatal(err)
		}
		next, err := New(e.store, quick, WithPoll(10*time.Millisecond), WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			t.Fatal(err)
		}
		defer next.Close()
		eventually.True(t, "the next panel to run the release", func() bool {
			alive, err := release.NewRunner(e.store).HasRunner(t.Context(), e.releaseRecord())
			return alive && err == nil
		})
	})
}

// clickReleaseButton presses a button on the page of the release, confirms, and waits until the release stops
// again.
func (e *testPanel) clickReleaseButton(b *browser, in record.Input) {
	e.t.Helper()
	rec := e.releaseRecord()
	form := url.Values{"at": {fmt.Sprint(rec.Revision)}, "confirm": {"checkout"}}
	e.awaitPoll()
	if page := b.get("/channels/checkout"); !strings.Contains(page, `id="say-`+string(in)+`"`) {
		e.t.Fatalf("there is no button %s\n%s", in, page)
	}
	if status, body := b.post("/channels/checkout/say/"+string(in), form); status != http.StatusSeeOther {
		e.t.Fatalf("%s: %d\n%s", in, status, body)
	}
	eventually.True(e.t, fmt.Sprintf("the release to go on after %s at %s", in, rec.Step()), func() bool {
		now := e.releaseRecord()
		return now.Revision > rec.Revision && (now.State.Over() || now.State.Status == record.Waiting || now.State.Status == record.Aborted)
	})
}

// A user runs a whole release in the browser, with an abort and a retry in the middle.
func TestWholeReleaseRunsFromTheBrowser(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithRuns())
		b := e.browser()
		text := strings.Replace(extractPlan(t, b.get("/channels/checkout/begin?pattern=stepped")), "[1, 10, 50]", "[10]", 1) +
			"gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]\n"
		form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {text}, "do": {"begin"}}
		if status, body := b.post("/channels/checkout/begin", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		eventually.True(t, "the first stop", func() bool { return e.releaseRecord().State.Status == record.Waiting })
		aborted := false
		for stops := 0; !e.releaseRecord().State.Over(); stops++ {
			rec := e.releaseRecord()
			switch step := rec.Step(); {
			case stops > 20:
				t.Fatalf("the release does not end: %v", rec.Log)
			case step.Phase == plan.Ramping && !aborted:
				aborted = true
				e.clickReleaseButton(b, record.Abort)
				b.awaitText("/channels/checkout", "Abort by local: done")
				e.clickReleaseButton(b, record.Retry)
				e.awaitPoll()
				if page := b.get("/channels/checkout"); strings.Contains(page, "Abort by") {
					t.Errorf("the page still shows the abort after the retry\n%s", page)
				}
				continue
			case step.Kind == plan.Person && step.Phase != plan.Verifying:
				e.deploy(step.Color)
			}
			e.clickReleaseButton(b, record.Continue)
		}
		doc, err := e.store.Document(t.Context(), "checkout")
		if rec := e.releaseRecord(); err != nil || rec.State.Status != record.Completed || doc.IsActive() || !aborted {
			t.Errorf("the release is %s, the channel %+v, %v", rec.State.Status, doc.Channel, err)
		}
	})
}

// The process that has begun a release gets the time to write its first heartbeat.
func TestPanelWaitsForTheRunnerOfANewRelease(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithRuns())
		e.beginRelease(nil)
		e.awaitPoll()
		e.awaitPoll()
		if alive, err := release.NewRunner(e.store).HasRunner(t.Context(), e.releaseRecord()); alive || err != nil {
			t.Errorf("the panel has taken it over, %v", err)
		}
		if page := e.browser().get("/channels/checkout"); !strings.Contains(page, "<code>bluegreen run checkout</code>") {
			t.Errorf("the page does not say how to run it\n%s", page)
		}
		<-time.After(lease.HeartbeatTimeout)
		e.awaitPoll()
		e.awaitPoll()
		if alive, err := release.NewRunner(e.store).HasRunner(t.Context(), e.releaseRecord()); !alive || err != nil {
			t.Errorf("the panel has not taken over a release whose runner never came, %v", err)
		}
	})
}

// The page shows the error in a plan and keeps the typed text.
func TestInvalidPlanShowsErrorAndKeepsText(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		good := extractPlan(t, b.get("/channels/checkout/begin"))
		for name, tt := range map[string]struct{ text, want string }{
			"a typing error":  {strings.Replace(good, "verify:", "verifie:", 1), "verifie"},
			"another channel": {strings.Replace(good, "checkout", "shop", 1), "want checkout"},
			"a bad value":     {good + "ramp: {steps: [50, 25]}\n", "the shares must increase"},
			"no plan":         {"hello", "plan"},
		} {
			form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {tt.text}, "do": {"begin"}}
			status, body := b.post("/channels/checkout/begin", form)
			if status != http.StatusUnprocessableEntity || !strings.Contains(html.UnescapeString(body), tt.want) || extractPlan(t, body) != tt.text {
				t.Errorf("%s: %d, want %q\n%s", name, status, tt.want, body)
			}
		}
	})
}

// A release does not begin if the channel has changed since the page was shown.
func TestBeginIsRefusedAfterChannelChanged(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {extractPlan(t, b.get("/channels/checkout/begin"))}, "do": {"begin"}}
		if _, err := e.store.Configure(t.Context(), "checkout", store.Basics{Services: []string{"order"}}); err != nil {
			t.Fatal(err)
		}
		if status, body := b.post("/channels/checkout/begin", form); status != http.StatusConflict || !strings.Contains(body, "at revision 2, but the page showed revision 1") {
			t.Errorf("%d\n%s", status, body)
		}
	})
}

// Only an admin may begin a plan with commands, unless it is the plan of the last release. A panel
// without a login that runs releases accepts no plan with commands.
func TestCommandsNeedAdmin(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		for _, tt := range []struct {
			name string
			opts []Option
			role auth.Role
			last bool // the same plan ran before
			want int
		}{
			{"operator", []Option{with}, auth.Operator, false, http.StatusForbidden},
			{"admin", []Option{with}, auth.Admin, false, http.StatusSeeOther},
			{"operator, as last time", []Option{with}, auth.Operator, true, http.StatusSeeOther},
			{"without a login", nil, auth.NoRole, false, http.StatusSeeOther},
			{"without a login, with runs", []Option{WithRuns()}, auth.NoRole, false, http.StatusForbidden},
		} {
			e := newTestPanel(t, tt.opts...)
			if tt.last {
				e.beginRelease(func(s *record.State) { *s = record.State{Status: record.Completed} })
			}
			b := e.browser()
			if tt.role > auth.NoRole {
				b.signIn(secrets[tt.role])
			}
			form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {strings.Replace(planWithCommand, "r1", "r2", 1)}, "do": {"begin"}}
			if status, body := b.post("/channels/checkout/begin", form); status != tt.want {
				t.Errorf("%s: %d, want %d\n%s", tt.name, status, tt.want, body)
			}
		}
	})
}

func TestWarmUpCommandsNeedAdmin(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for gate, want := range map[string]int{
			`{command: "true"}`:           http.StatusForbidden,
			`{url: "http://127.0.0.1:1"}`: http.StatusForbidden,
			`{uptime: 1m}`:                http.StatusSeeOther,
		} {
			e := newTestPanel(t, WithRuns())
			text := planWithoutCommands + "gates: [{name: warm, warmUp: " + gate + "}]\n"
			form := url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {text}, "do": {"begin"}}
			if status, body := e.browser().post("/channels/checkout/begin", form); status != want {
				t.Errorf("warmUp: %s: got %d, want %d\n%s", gate, status, want, body)
			}
		}
	})
}

// A receiver reads the panel's environment, so it needs an admin. The panel does not begin a release
// whose messages it cannot send.
func TestNotificationsNeedAdminAndEnvironmentVariables(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		text := planWithoutCommands + "notify: [{urlFromEnv: BLUEGREEN_TEST_UNSET}]\n"
		for role, want := range map[auth.Role]int{auth.Operator: http.StatusForbidden, auth.Admin: http.StatusUnprocessableEntity} {
			e := newTestPanel(t, with, WithRuns())
			b := e.browser()
			b.signIn(secrets[role])
			status, body := b.post("/channels/checkout/begin", url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {text}, "do": {"begin"}})
			if status != want || strings.Contains(body, "BLUEGREEN_TEST_UNSET is not set") != (role == auth.Admin) {
				t.Errorf("%s: got %d, want %d\n%s", role, status, want, body)
			}
		}
	})
}

// A user creates and changes a channel in the browser. The services come from the registry.
func TestFormCreatesAndEditsChannel(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.reportCurrentRules()
		if page := b.get("/create"); !strings.Contains(page, `value="payment"`) || !strings.Contains(page, "also in checkout") {
			t.Errorf("the services are not offered\n%s", page)
		}
		if status, body := b.post("/create", url.Values{"name": {"shop"}}); status != http.StatusUnprocessableEntity || !strings.Contains(body, "at least one") {
			t.Errorf("without services: %d\n%s", status, body)
		}
		if status, body := b.post("/create", url.Values{"name": {"a b"}, "service": {"cart"}}); status != http.StatusUnprocessableEntity || !strings.Contains(body, `value="cart"`) {
			t.Errorf("a bad name: %d\n%s", status, body)
		}
		if status, body := b.post("/create", url.Values{"name": {"shop"}, "service": {"order"}, "others": {"cart，ledger"}}); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		if page := b.get("/channels/shop/begin"); strings.Count(page, "no process reports as service") != 2 {
			t.Errorf("the page does not warn of services without processes\n%s", page)
		}
		doc, err := e.store.Document(t.Context(), "shop")
		if err != nil || !reflect.DeepEqual(doc.Services, []string{"order", "cart", "ledger"}) {
			t.Fatalf("got %+v, %v", doc.Channel, err)
		}
		form := url.Values{"at": {fmt.Sprint(doc.Revision)}, "service": {"cart"}, "empty": {"fail"}}
		if status, body := b.post("/channels/shop/edit", form); status != http.StatusSeeOther {
			t.Fatalf("%d\n%s", status, body)
		}
		if doc, err = e.store.Document(t.Context(), "shop"); err != nil || len(doc.Services) != 1 || doc.WhenEmpty != sdk.Fail {
			t.Errorf("got %+v, %v", doc.Channel, err)
		}
		if status, body := b.post("/channels/shop/edit", form); status != http.StatusConflict || !strings.Contains(body, "by local (configure)") {
			t.Errorf("on an older revision: %d\n%s", status, body)
		}
	})
}
