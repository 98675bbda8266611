package render

import (
	"html"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestEveryVerdictHasTexts renders each state and each kind of finding in each language.
func TestEveryVerdictHasTexts(t *testing.T) {
	many := []string{"a", "b", "c", "d", "e"}
	all := []*verdict.Health{
		{State: verdict.Different, Findings: []verdict.Finding{{Of: "calls", Hosts: "h1", IsAgainstPast: true}}}, {State: verdict.Healthy, Notes: []verdict.Finding{{Of: "calls", Users: 2}}},
		{State: verdict.Different, Findings: []verdict.Finding{{Service: "a", Of: "calls", Bad: sdk.Both[int64](9), All: sdk.Both[int64](9)}}},
		{State: verdict.NoEvidence}, {State: verdict.NoEvidence, Uncounted: many}, {State: verdict.Undecided, Requests: 1},
		{State: verdict.Healthy, Requests: 200, Unproven: many, ByKey: true}, {State: verdict.Undecided, Findings: []verdict.Finding{{Of: "calls", Limit: time.Second}}},
	}
	for measure := range strings.FieldsSeq("answer outcome calls sends reports unfinished new unused unattended referred untried duration brake heap goroutines") {
		all = append(all, &verdict.Health{State: verdict.Different, Findings: []verdict.Finding{{Service: "a", Measure: measure, Result: "r"}}})
	}
	all = append(all, &verdict.Health{State: verdict.Healthy, Operations: []verdict.Operation{{Service: "a", State: verdict.Untried}}, WithoutRoutes: many})
	for _, of := range []string{"calls", "requests", "messages", "runs", "attempts", "logs", "processes"} {
		all = append(all, &verdict.Health{State: verdict.Worse, Findings: []verdict.Finding{{Service: "a", Of: of}, {Service: "b", Of: of}, {Service: "c", IsPassedOn: true}}})
	}
	views, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	for lang, v := range views {
		for _, h := range all {
			h.New, h.Services = sdk.Blue, map[string]verdict.State{"a": h.State}
			for i := range h.Findings {
				h.Findings[i].New = sdk.Blue
			}
			_, verdict := v.serviceHealth(h, "a")
			text := string(v.Render("health", v.Health(&state.Channel{Board: &status.Board{Status: &store.Status{}, Health: h}}))) + verdict
			if lang == "en" && !strings.Contains(html.UnescapeString(text), h.String()) {
				t.Errorf("got %s, want the words of the command: %s", text, h)
			}
			if slices.ContainsFunc([]string{"health.", "finding.", "compare.is", "%!", `lang="en"`}, func(s string) bool { return strings.Contains(text, s) }) {
				t.Errorf("%s: %s", lang, text)
			}
		}
	}
}

func TestUsersLineComesWithOnlyTheVerdictOfTheTimeline(t *testing.T) { synctest.Test(t, testUsersLine) }

func testUsersLine(t *testing.T) {
	views, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	v, h := views["en"], &verdict.Health{State: verdict.Healthy, New: sdk.Blue}
	for _, verdict := range []string{"", h.String()} {
		account := &timeline.Timeline{Health: h, Verdict: message.Text(verdict), Users: timeline.Users{Text: message.Text("5 of 10 failed")}}
		got := string(v.Render("health", v.Health(&state.Channel{Release: beginRelease(t, ""), Board: &status.Board{Health: h, Timeline: account}})))
		if !strings.Contains(got, "Users:</strong> 5 of 10 failed") || strings.Contains(got, "healthy after") != (verdict != "") {
			t.Errorf("with the verdict %q: got %s", verdict, got)
		}
	}
}
