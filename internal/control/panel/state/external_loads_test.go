package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Measured loads replace the values of the reports if both colours have them. The values of the
// channel stay.
func TestExternalLoadsReplaceReportedOnes(t *testing.T) {
	reported := func(rate float64) Load { return Load{RequestRate: rate, FailureRatio: 0.1, P50: 0.01, P99: 0.1} }
	ms := time.Millisecond
	for _, c := range []struct {
		name    string
		order   sdk.PerColor[ServiceLoad]
		service string // rate, failed requests, p50 and p99 of blue and green
		from    string
	}{
		{"none", sdk.PerColor[ServiceLoad]{}, "10 10% 10 ms 100 ms, 20 10% 10 ms 100 ms", ""},
		{
			"all",
			sdk.PerColor[ServiceLoad]{Blue: ServiceLoad{90, 45, 20 * ms, 200 * ms}, Green: ServiceLoad{60, 0, 5 * ms, 50 * ms}},
			"90 50% 20 ms 200 ms, 60 0% 5 ms 50 ms", "rate failed p50 p99",
		},
		{
			"no failures: the reports may have some",
			sdk.PerColor[ServiceLoad]{Blue: ServiceLoad{Requests: 90}, Green: ServiceLoad{Requests: 60}},
			"90 10% 10 ms 100 ms, 60 10% 10 ms 100 ms", "rate",
		},
		{
			"latency alone",
			sdk.PerColor[ServiceLoad]{Blue: ServiceLoad{P99: 500 * ms}, Green: ServiceLoad{P99: 400 * ms}},
			"10 10% 10 ms 500 ms, 20 10% 10 ms 400 ms", "p99",
		},
		{
			"one colour alone",
			sdk.PerColor[ServiceLoad]{Blue: ServiceLoad{90, 45, 20 * ms, 200 * ms}},
			"10 10% 10 ms 100 ms, 20 10% 10 ms 100 ms", "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := []sdk.PerColor[Load]{
				{Blue: reported(40), Green: reported(60)}, {Blue: reported(30), Green: reported(40)}, {Blue: reported(10), Green: reported(20)},
			}
			from := ExternalLoads{services: map[string]sdk.PerColor[ServiceLoad]{"order": c.order, "gateway": c.order}}.replaceReportedLoads(checkoutChannel, got)
			text := func(f Load) string {
				return fmt.Sprintf("%.4g %.4g%% %.4g ms %.4g ms", f.RequestRate, 100*f.FailureRatio, 1000*f.P50, 1000*f.P99)
			}
			row := slices.Index(checkoutChannel.Services, "order") + 1
			for i, want := range map[int]string{0: "40 10% 10 ms 100 ms, 60 10% 10 ms 100 ms", row: c.service} {
				if is := text(got[i].Blue) + ", " + text(got[i].Green); is != want {
					t.Errorf("row %d: %s, want %s", i, is, want)
				}
				if is := strings.Join(from.ExternalMetrics[i], " "); is != c.from {
					t.Errorf("row %d: %q is measured, want %q", i, is, c.from)
				}
			}
			if want := min(1, len(c.from)); from.ExternalServices != want {
				t.Errorf("%d services, want %d", from.ExternalServices, want)
			}
		})
	}
}

func TestOldExternalLoadsAreIgnored(t *testing.T) {
	at := time.Unix(1000, 0)
	f := Result[map[string]sdk.PerColor[ServiceLoad]]{ReadAt: at, Value: map[string]sdk.PerColor[ServiceLoad]{"order": {}}}
	for age, want := range map[time.Duration]int{0: 1, maxExternalLoadAge: 1, maxExternalLoadAge + 1: 0} {
		if got := recentExternalLoads(f, at.Add(age)); len(got.services) != want {
			t.Errorf("%v after the call: %v", age, got)
		}
	}
}
