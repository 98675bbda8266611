package release

import (
	"cmp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestPreviewGivesTheAnswerOfTheBeginning(t *testing.T) {
	unchanged := versionsPlan("r2", "order: v1")
	for name, tt := range map[string]struct {
		text          string
		isReplacement bool
		want          string // a part of the refusal; "": the release begins
	}{
		"a sound plan":                     {text: versionsPlan("r2", "order: v2")},
		"no change":                        {text: unchanged, want: "nothing to release"},
		"no change, and a credential":      {text: strings.Replace(unchanged, "none", "'DB_PASSWORD=S3CRET none'", 1), want: "credential"},
		"an unknown service":               {text: versionsPlan("r2", "ordre: v2"), want: "ordre is not in channel"},
		"a hotfix":                         {text: versionsPlan("r1", "order: v3"), isReplacement: true},
		"a hotfix with an unknown service": {text: versionsPlan("r1", "ordre: v3"), isReplacement: true, want: "ordre is not in channel"},
	} {
		t.Run(name, func(t *testing.T) {
			withTrain(t, func(t *testing.T, w *train) {
				if tt.isReplacement {
					w.apply(versionsPlan("r1", "order: v2"), record.Waiting)
				}
				r, before := w.newRunner(), w.formatPublishedStates()
				preview, err := r.PreviewBegin(t.Context(), tt.text, "")
				if err != nil || (preview.Replaces != "") != tt.isReplacement || w.formatPublishedStates() != before {
					t.Fatalf("got %+v and %v, want a replacement: %t, and no publish", preview, err, tt.isReplacement)
				}
				previewed, refusal := preview.Instead, ""
				for _, o := range preview.Refusals {
					previewed = cmp.Or(previewed, o.Text)
				}
				if _, err := r.Replace(t.Context(), tt.text, ""); err != nil {
					refusal = err.Error()
				}
				if previewed != refusal || !strings.Contains(refusal, tt.want) || (refusal == "") != (tt.want == "") {
					t.Errorf("the preview says %q, and the beginning %q; want %q in both", previewed, refusal, tt.want)
				}
				if refusal != "" && w.formatPublishedStates() != before {
					t.Errorf("a refused plan has published\n%s", w.formatPublishedStates())
				}
			})
		})
	}
}
