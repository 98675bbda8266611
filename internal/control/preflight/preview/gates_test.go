package preview

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// describeGateRisks returns the risks of gates with the ramp of the README. The service order gets the rate.
func describeGateRisks(t *testing.T, gates string, rate float64) (text string) {
	t.Helper()
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: v2\nfirst: blue\ndeploy: {manual: true}\nramp: {startRate: 1, steps: doubling, hold: auto}\n" + gates)
	if err != nil {
		t.Fatal(err)
	}
	f, err := lookAt(p, newEstate(newIdleChannel(p, []string{"mail", "order"})).withTraffic(map[string]float64{"order": rate, "mail": 0}))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range f.Risks {
		if r.Field == "gates" {
			text += r.String()
		}
	}
	return text
}

func TestGatesThatCannotGetTheirSamplesAreNamed(t *testing.T) {
	counted := func(series string, n int) string {
		return fmt.Sprintf("query: x, samples: 'sum(increase(%s[{{interval}}]))', minSamples: %d", series, n)
	}
	for name, c := range map[string]struct{ query, settings, want string }{
		"one scrape in the range": {`query: 'sum(rate(x{code=~"[45](..)"}[1m]))'`, "", "range of 1m0s"},
		"two scrapes":             {"query: 'rate(x[2m])'", "", ""},
		"one scrape is enough":    {"query: 'max_over_time(x[1m])'", "", ""},
		"a subquery":              {"query: 'deriv(x[1m:5s])'", "", ""},
		"the default patience":    {"query: 'rate(x[{{interval}}])'", "", "waits only 1m0s"},
		"enough requests":         {counted("x", 200), "patience: 6m", ""},
		"too little time":         {counted("x", 200), "patience: 4m", "needs about 4m20s"},
		"one of four is timed":    {counted("bluegreen_request_duration_seconds_count", 200), "patience: 1h", "gets about 75 in 5m0s"},
		"a quiet service":         {counted(`x{bluegreen_service="mail"}`, 1), "patience: 6m", "gets about 0"},
		"after the ramp":          {counted("x", 5000), "patience: 6m, in: [verifying]", ""},
	} {
		query := "prometheus: {address: 'http://prometheus', max: 1, " + c.query + "}"
		for _, kind := range []string{query, "score: {floor: 1, of: [{name: m, " + query + "}]}"} {
			got := describeGateRisks(t, "gates: [{name: g, "+kind+", "+c.settings+"}]", 100)
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		}
	}
}

func TestGatesOfTheManualGetTheirSamples(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/gates.md")
	blocks := regexp.MustCompile("```yaml\n([^`]*prometheus:[^`]*)").FindAllStringSubmatch(string(page), -1)
	if err != nil || len(blocks) < 3 {
		t.Fatalf("got %d examples and the error %v, want 3", len(blocks), err)
	}
	for _, block := range blocks {
		for _, rate := range []float64{2, 20, 90, 5000} {
			if got := describeGateRisks(t, block[1], rate); got != "" {
				t.Errorf("%g requests a second: got %q, want no risk", rate, got)
			}
		}
	}
}
