package observe

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

func TestVerdictsBecomeFindings(t *testing.T) {
	type verdicts = []*verdict.Health
	type kinds = []finding.Kind
	order := []verdict.Finding{{Service: "order", Name: "order failures"}}
	search := []verdict.Finding{{Service: "search", Name: "search failures", IsOfBystander: true}}
	caller := []verdict.Finding{{Service: "pay", Name: "search failures", IsOfBystander: true}}
	for name, tt := range map[string]struct {
		verdicts verdicts
		want     kinds
	}{
		"healthy":                  {verdicts{{State: verdict.Healthy, Notes: order}}, nil},
		"two gates, one suspicion": {verdicts{{Findings: order}, {Findings: order, FailsPlainly: true}}, kinds{finding.Suspect, finding.FailsPlainly}},
		"a retest":                 {verdicts{{Retest: finding.Slowness}}, kinds{finding.WorseThanEarlier}},
		"a note on a bystander":    {verdicts{{Notes: search}}, kinds{finding.BystanderNote}},
		"only a bystander":         {verdicts{{Findings: search}}, kinds{finding.Suspect, finding.OnlyBystanders}},
		"a later gate finds more":  {verdicts{{Findings: search}, {Findings: order}}, kinds{finding.Suspect, finding.Suspect}},
		"a bystander differs":      {verdicts{{State: verdict.Different, Findings: search}}, kinds{finding.Different, finding.Suspect, finding.BystanderAlone}},
		"its caller differs":       {verdicts{{State: verdict.Different, Findings: caller}}, kinds{finding.Different, finding.Suspect, finding.OnlyBystanders}},
	} {
		var got kinds
		for _, f := range findingsOf(tt.verdicts, []string{"search"}) {
			got = append(got, f.Kind)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got the kinds %v, want %v", name, got, tt.want)
		}
	}
}
