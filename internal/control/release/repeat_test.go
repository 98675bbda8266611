package release

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

func TestRepeatComparesDocuments(t *testing.T) {
	document := func(id, before, after string) ConfigPreview {
		return ConfigPreview{Name: appconfig.NewName("", "", id), Before: before, After: after}
	}
	same := document("a", "1", "2")
	rec := &record.Record{Facts: record.Facts{Config: []record.ConfigChange{same.ConfigChange}}}
	for want, documents := range map[string][]ConfigPreview{
		"": {same, document("b", "5", "5")},
		`has the hash "2", and its file now has "3"`: {document("a", "1", "3")},
		`has the hash "2", and its file now has "1"`: {document("a", "1", "1")},
		`has the hash "5", and its file now has "6"`: {same, document("b", "5", "6")},
		"and this plan does not":                     nil,
	} {
		if got := strings.Join(documentDifferences(rec, documents), "; "); !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDifferenceHidesSecretsInURLs(t *testing.T) {
	withToken := func(token string) *plan.Plan {
		return &plan.Plan{Deploy: plan.Deploy{URL: "https://ci.example/deploy?token=" + token}}
	}
	if got := strings.Join(codeDifferences(withToken("a"), withToken("b")), "; "); got != "deploy.url has another URL" {
		t.Errorf("got %q", got)
	}
}

func TestCommandDependsOnEnvironment(t *testing.T) {
	for command, want := range map[string]bool{
		"./deploy.sh 2.3": false, `"$HOME"/deploy.sh ${BLUE_GREEN_RELEASE}`: false, "awk '{print $1}'": false,
		"./deploy.sh $TAG": true, "./deploy.sh $(cat VERSION)": true, `./deploy.sh "${BLUE_GREEN_VERSION}"`: true,
	} {
		if got := dependsOnEnvironment(command); got != want {
			t.Errorf("%s: got %t, want %t", command, got, want)
		}
	}
}

func TestOlderPlanIsAnnounced(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat, older := newFakeChat(t), strings.Replace(quickPlan, "none", "none, version: v2", 1)
		w.beginAndRun(older, record.Completed)
		w.beginAndRun(withReleaseName(quickPlan, "r2"), record.Completed)
		const warning = "this plan repeats release r1 (completed), and replaces the newer release r2"
		for text, want := range map[string]string{
			quickPlan: warning, withReleaseName(older, "r3"): warning, withReleaseName(quickPlan, "r2"): "", withReleaseName(quickPlan, "r3"): "",
		} {
			p, _ := plan.Parse(text)
			if got, err := w.newRunner().OlderPlanWarning(t.Context(), p); err != nil || got.String() != want {
				t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
			}
		}
		w.runUntilStep(older+strings.Replace(chatLine, "finished", "step-ended", 1), "close blue", record.Running)
		if !strings.Contains(chat.text, warning) {
			t.Errorf("want %q in the chat:\n%s", warning, chat.text)
		}
	})
}
