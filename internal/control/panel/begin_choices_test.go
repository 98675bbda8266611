package panel

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

var formInputPattern = regexp.MustCompile(`<input (?:type="hidden"|type="text"|id="release") name="([^"]+)" value="([^"]*)"|<input type="radio" name="([^"]+)" value="([^"]*)" checked`)

// parseBeginForm returns what a browser sends from the form with the button Begin if the user changes nothing.
func parseBeginForm(t *testing.T, page string) url.Values {
	t.Helper()
	_, page, _ = strings.Cut(page, `data-testid="plan">`)
	page, _, _ = strings.Cut(page, "</form>")
	form := url.Values{"plan": {strings.ReplaceAll(extractPlan(t, page), "\n", "\r\n")}, "do": {"begin"}}
	for _, m := range formInputPattern.FindAllStringSubmatch(page, -1) {
		form.Set(m[1]+m[3], html.UnescapeString(m[2]+m[4]))
	}
	return form
}

func TestBeginFormAppliesChoicesToPlan(t *testing.T) {
	const own = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: own\nfirst: green # why\ndeploy: {manual: true}\nramp: {steps: [7]}\n"
	const flow = `{apiVersion: bluegreen/v1, channel: checkout, release: own, first: green, deploy: {manual: true}, ramp: {steps: [7]}}`
	for name, tt := range map[string]struct {
		hasLast bool
		changes map[string]string
		status  int
		want    []string // in the plan of the release, or on the page
	}{
		"all choices": {
			false, map[string]string{"pattern": "stepped", "color": "green", "release": "r7"},
			http.StatusSeeOther, []string{"[1, 10, 50]", "first: green", "release: r7"},
		},
		"the last plan with the other colour": {
			true, map[string]string{"color": "green", "release": "r7"},
			http.StatusSeeOther, []string{"hold: 1h", "first: green", "release: r7"},
		},
		"a pasted plan":            {false, map[string]string{"plan": own}, http.StatusSeeOther, []string{own}},
		"a pasted plan and a name": {false, map[string]string{"plan": own, "release": "r7"}, http.StatusSeeOther, []string{"[7]", "first: green # why", "release: r7"}},
		"a pasted plan and a colour": {
			false, map[string]string{"plan": strings.Replace(own, "first: green", "first: blue", 1), "color": "green"},
			http.StatusSeeOther, []string{own},
		},
		"a pasted plan and a pattern": {false, map[string]string{"plan": own, "pattern": "quick"}, http.StatusUnprocessableEntity, []string{`"clash"`, own}},
		"a plan without lines":        {false, map[string]string{"plan": flow, "release": "r7"}, http.StatusUnprocessableEntity, []string{`"clash"`, flow}},
		"write replaces the text":     {false, map[string]string{"plan": own, "pattern": "quick", "do": "write"}, http.StatusOK, []string{"steps: [50]"}},
		"preview":                     {false, map[string]string{"pattern": "quick", "do": "look"}, http.StatusOK, []string{"steps: [50]", `name="shown-pattern" value="quick"`}},
	} {
		t.Run(name, func(t *testing.T) {
			withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
				if tt.hasLast {
					e.beginRelease(func(s *record.State) { *s = record.State{Status: record.Completed} })
				}
				form := parseBeginForm(t, b.get("/channels/checkout/begin"))
				for field, value := range tt.changes {
					if !form.Has(field) {
						t.Fatalf("the form has no field %s: %v", field, form)
					}
					form.Set(field, value)
				}
				status, got := b.post("/channels/checkout/begin", form)
				if status != tt.status {
					t.Fatalf("got status %d, want %d\n%s", status, tt.status, got)
				}
				if status == http.StatusSeeOther {
					got = e.releaseRecord().Plan
				}
				wantContains(t, got, tt.want...)
			})
		})
	}
}

// Each size of a plan begins a release, or gets an answer that names a limit.
func TestLargePlanIsAcceptedOrErrorStatesLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, tt := range []struct {
			size, status int
			want         string
		}{
			{240 << 10, http.StatusSeeOther, ""},
			{252 << 10, http.StatusRequestEntityTooLarge, "limit of 248 KiB"},
			{257 << 10, http.StatusUnprocessableEntity, "limit 262144"},
			{1 << 20, http.StatusRequestEntityTooLarge, "limit of 2 MiB"},
		} {
			e := newTestPanel(t)
			b := e.browser()
			form := parseBeginForm(t, b.get("/channels/checkout/begin"))
			form.Set("plan", form.Get("plan")+"# "+strings.Repeat("长", tt.size/3))
			if status, body := b.post("/channels/checkout/begin", form); status != tt.status || !strings.Contains(body, tt.want) {
				t.Errorf("%d bytes: got status %d, want %d and %q\n%.3000s", tt.size, status, tt.status, tt.want, body)
			}
		}
	})
}

func TestTooLargeFormIsRefused(t *testing.T) {
	withPanel(t, func(t *testing.T, _ *testPanel, b *browser) {
		status, body := b.post("/create", url.Values{"name": {"shop"}, "others": {strings.Repeat("x", 64<<10)}})
		if status != http.StatusRequestEntityTooLarge || !strings.Contains(body, "limit of 64 KiB") {
			t.Errorf("got %d\n%s", status, body)
		}
	})
}
