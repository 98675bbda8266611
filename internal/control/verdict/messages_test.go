package verdict

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// With an empty translation of each code, only the arguments of a text remain. None may be a sentence.
func TestVerdictHasCodesForAllItsWords(t *testing.T) {
	onlyArguments := map[string]string{}
	for _, f := range messagetest.Declared(t) {
		onlyArguments[f.Code] = strings.Repeat("%s", f.NumArgs())
	}
	measures := strings.Fields("answer outcome calls sends reports left canceled unfinished new unused untried duration unattended referred brake heap goroutines")
	for _, measure := range append(measures, "") {
		for unit := range textByUnit {
			f := Finding{Service: "S", Of: unit, New: sdk.Blue, Measure: measure, Result: "R", Users: 2, IsAgainstPast: true}
			for _, h := range []Health{
				{State: Worse, New: sdk.Blue, Findings: []Finding{f, {Service: "T"}, {Service: "U", IsPassedOn: true}}, ByKey: true},
				{State: Healthy, New: sdk.Blue, Notes: []Finding{f}, Unproven: []string{"S"}, WithoutRoutes: []string{"S"}},
			} {
				if got, _ := h.Message().Translate(onlyArguments); strings.ContainsAny(got, "aeiou") {
					t.Errorf("%q keeps the words %q", h.String(), got)
				}
			}
		}
	}
}
