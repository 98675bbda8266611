package record

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Version 0.7.0 refuses a plan with optionalReferences, and ignores the field planAfter070.
func TestEarlierRunnersDoNotSeeOptionalReferences(t *testing.T) {
	for _, deploy := range []string{"{manual: true}", "{command: x, versions: {order: 2}}"} {
		rec, text := renderBegun(t, planHead+"optionalReferences: [shop.Coupons]\ndeploy: "+deploy+"\n", "")
		var stored storedRecord
		if err := yaml.Unmarshal([]byte(text), &stored); err != nil {
			t.Fatal(err)
		}
		older := cmp.Or(stored.PlanFor070, stored.LatestPlan, stored.CompletePlan, stored.WrittenPlan, stored.Plan)
		if quoted, hasEnvelope := strings.CutPrefix(older, envelopePrefix); hasEnvelope {
			quoted, standIn, _ := strings.Cut(quoted, "\n")
			var e envelope
			content, err := strconv.Unquote(quoted)
			if err := errors.Join(err, yaml.Unmarshal([]byte(content), &e)); err != nil {
				t.Fatal(err)
			}
			older = e.Plan + standIn
		}
		if strings.Contains(older, "optionalReferences") || !strings.Contains(older, "deploy") {
			t.Errorf("got\n%s\nwant plans without optionalReferences", older)
		}
		if got, err := Parse(rec.Channel, text); err != nil || !slices.Equal(got.Course().OptionalReferences, []string{"shop.Coupons"}) {
			t.Errorf("got %v, want the references of the plan", err)
		}
	}
}
