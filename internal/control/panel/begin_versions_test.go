package panel

import (
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	beginPath    = "/channels/checkout/begin"
	scriptedPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy:
  command: "true" # the script
  versions: {order: "a/b"}
ramp: {steps: [10], hold: auto}
gates: [{name: up, url: 'http://127.0.0.1/pw0'}]
`
)

func (e *testPanel) completeRelease(text string) {
	e.t.Helper()
	last, err := release.NewRunner(e.store).Begin(e.t.Context(), text)
	if err != nil {
		e.t.Fatal(err)
	}
	e.changeReleaseState(last, func(s *record.State) { *s = record.State{Status: record.Completed} })
}

// submitVersions presses Begin after it has set fields of the form.
func submitVersions(t *testing.T, b *browser, fields map[string]string) (int, string) {
	t.Helper()
	_, page := b.do(http.MethodGet, beginPath, nil) // the last plan may have an error now
	form := parseBeginForm(t, page)
	for name, value := range fields {
		form.Set(name, value)
	}
	return b.post(beginPath, form)
}

func TestChannelAdminRepeatsTheLastPlanWithOtherVersions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, b := newPanelWithGrant(t, "admin:checkout")
		e.completeRelease(scriptedPlan)
		_, refused := submitVersions(t, b, map[string]string{"version:order": "", "version:payment": "2 0", "release": "r2"})
		form := parseBeginForm(t, refused)
		form.Set("version:payment", " 1.10 ")
		form.Set("do", "look")
		_, preview := b.post(beginPath, form)
		if status, body := b.post(beginPath, parseBeginForm(t, preview)); status != http.StatusSeeOther || strings.Contains(refused+preview, "pw0") {
			t.Fatalf("got %d, or a secret on a page\n%s", status, body)
		}
		got := e.releaseRecord()
		if !maps.Equal(got.ParsedPlan().Deploy.Versions, map[string]string{"payment": "1.10"}) || got.Release() != "r2" ||
			!strings.Contains(got.Plan, "/pw0") || !strings.Contains(got.Plan, "# the script") {
			t.Errorf("got the plan\n%s\nwant r2 with only payment 1.10, the comment and the path of the URL", got.Plan)
		}
	})
}

func TestOnlyAdminsChangeTheVersionsOfAScript(t *testing.T) {
	for grant, want := range map[string]bool{"admin": true, "admin:checkout": true, "operator": false, "operator:checkout": false, "no login": false} {
		memnet.Test(t, func(t *testing.T) {
			var e *testPanel
			var b *browser
			if grant == "no login" {
				e = newTestPanel(t, WithRuns())
				b = e.browser()
			} else {
				e, b = newPanelWithGrant(t, grant)
			}
			e.completeRelease(scriptedPlan)
			if got := strings.Contains(b.get(beginPath), `name="version:payment"`); got != want {
				t.Errorf("%s: got rows: %v, want %v", grant, got, want)
			}
			submitVersions(t, b, map[string]string{"version:payment": "v9", "shown-version:payment": ""})
			if got := e.releaseRecord().ParsedPlan().Deploy.Versions["payment"] == "v9"; got != want {
				t.Errorf("%s: has released the version: got %v, want %v", grant, got, want)
			}
		})
	}
}

func TestRowsOfVersionsChangeNothingElse(t *testing.T) {
	edit := func(old, replacement string) func(url.Values) {
		return func(form url.Values) { form.Set("plan", strings.Replace(form.Get("plan"), old, replacement, 1)) }
	}
	set := func(name, value string) func(url.Values) { return func(form url.Values) { form.Set(name, value) } }
	editRunningVersion := func(form url.Values) { // a changed row would replace the edit
		form.Set("version:payment", "v1")
		edit("payment: v1", "payment: a b")(form)
	}
	const plain = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\n"
	type testCase struct {
		last   string
		change func(url.Values)
		want   int
	}
	cases := map[string]testCase{
		"another command":         {scriptedPlan, edit(`"true"`, `"false"`), http.StatusForbidden},
		"another ramp":            {scriptedPlan, edit("[10]", "[90]"), http.StatusForbidden},
		"another colour":          {scriptedPlan, set("color", "green"), http.StatusForbidden},
		"a version in the text":   {plain + "deploy: {command: 'true', versions: {payment: v9}}", editRunningVersion, http.StatusForbidden},
		"a plan without versions": {plain + "deploy: {command: 'true'}", edit("'true'", "'true', versions: {payment: v9}"), http.StatusForbidden},
		"a command by an alias":   {plain + "note: &v other\ndeploy: {versions: {order: &v 'true'}, command: *v}", set("version:order", "v9"), http.StatusUnprocessableEntity},
	}
	for _, version := range []string{"a b", "a;b", "$(a)", "`a`", "-a", "../a", "a/c", "a:b", "a'", "a\nb", "*", "一", strings.Repeat("1", 129)} {
		cases["the version "+version] = testCase{scriptedPlan, set("version:order", version), http.StatusUnprocessableEntity}
	}
	for name, c := range cases {
		memnet.Test(t, func(t *testing.T) {
			e, b := newPanelWithGrant(t, "admin:checkout")
			e.completeRelease(c.last)
			form := parseBeginForm(t, b.get(beginPath))
			form.Set("version:payment", "v9")
			c.change(form)
			if got, body := b.post(beginPath, form); got != c.want || e.releaseRecord().Release() != "r1" {
				t.Errorf("%s: got %d, want %d and no release\n%s", name, got, c.want, body)
			}
		})
	}
}

// The service payment has moved to another channel since the last release.
func TestRowsOfVersionsReachNoForeignService(t *testing.T) {
	for name, c := range map[string]struct {
		lastFields, payment string
		want                int
	}{
		"a field without a row":       {"versions: {order: v2}}", "v9", http.StatusSeeOther},
		"a version of the last plan":  {"versions: {payment: v2}}", "v9", http.StatusUnprocessableEntity},
		"a service that it has added": {"versions: {payment: v2}}\nadd: [payment]", "v9", http.StatusForbidden},
		"an emptied row":              {"versions: {payment: v2}}", "", http.StatusSeeOther},
	} {
		memnet.Test(t, func(t *testing.T) {
			e, b := newPanelWithGrant(t, "admin:checkout")
			e.completeRelease("apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {command: 'true', " + c.lastFields)
			_, leaveErr := e.store.Configure(t.Context(), "checkout", store.Basics{Services: []string{"order"}, WhenEmpty: sdk.UseOther})
			if _, err := e.store.Create(t.Context(), "search", []string{"payment"}); err != nil || leaveErr != nil {
				t.Fatal(err, leaveErr)
			}
			got, body := submitVersions(t, b, map[string]string{"version:order": "v9", "version:payment": c.payment})
			if rec := e.releaseRecord(); got != c.want || rec.Release() != "r1" && rec.ParsedPlan().Deploys("payment") {
				t.Errorf("%s: got %d and the plan\n%s\nwant %d and no release of payment\n%s", name, got, rec.Plan, c.want, body)
			}
		})
	}
}
