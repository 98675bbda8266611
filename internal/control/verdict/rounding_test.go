package verdict

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRoundingNeverHidesAMissedLimit(t *testing.T) {
	for want, got := range map[string]string{
		"only 199 requests arrive in 5 s (want 200)": compareWithShare(&plan.Split{}, sdk.Both(1), message.Text("order"), sdk.Both(19.97), 1).Text.String(),
		"0.9999999 is below 1":                       Number(&plan.Query{Min: new(1.0)}, []float64{0.9999999}).Text.String(),
		"1.0000001 is above 1":                       Number(&plan.Query{Max: new(1.0)}, []float64{1.0000001}).Text.String(),
		"1.0000001, compared with 1 ":                Compare(&plan.Comparison{}, 1.0000001, 1).Text.String(),
		"only 199.9999 of the required 200":          enough(199.9999, 200).Text.String(),
		"scores 0.799, below 0.800":                  Total(&plan.Score{Floor: 0.8, Of: make([]plan.Member, 1)}, []Answer{{Verdict: Fails, Score: 0.799}}).Text.String(),
		"200.1ms 200ms":                              fmt.Sprint(roundApart(200100*time.Microsecond, 200*time.Millisecond)),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
