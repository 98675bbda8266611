package timeline

import (
	"testing"
)

func TestStepsHaveTheFullLoadOnce(t *testing.T) {
	for _, verify := range []string{"", "verify: {hold: 1m}", "verify: {hold: 0s}", "verify: {hold: auto}", "verify: {manual: true}"} {
		count := 0
		for _, s := range Preview(begin(t, tutorial+"\n"+verify).ParsedPlan(), Input{Traffic: map[string]float64{"order": 20}}).Steps {
			if s.Title.Code() == titleFullLoad.Code {
				count++
			}
		}
		if count != 1 {
			t.Errorf("%q: got the full load %d times, want once", verify, count)
		}
	}
}
