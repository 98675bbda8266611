package sdktest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Outcomes returns what a client has counted for the gate health, such as "call Charge blue 1/3" for one
// failed call of three. A client without a reporter counts from the first call of Outcomes on.
func Outcomes(t testing.TB, client *sdk.Client, channel string) string {
	t.Helper()
	report := client.State()
	of, _ := report.Of(channel)
	h, err := outcome.Parse(of.Outcomes)
	if err != nil {
		t.Fatalf("outcomes of %s: %v", channel, err)
	}
	var all []string
	for _, s := range h.Streams {
		var sum outcome.Counts
		for _, in := range s.Intervals {
			sum.Add(in.Counts)
		}
		kind := [...]string{"call", "entry", "message", "job", "attempt", "log"}[s.Kind]
		all = append(all, fmt.Sprintf("%s %s %d/%d", strings.TrimSpace(kind+" "+s.Name), sdk.Color(s.Color), sum.Failed, sum.Ended))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// Totals returns the results that a client has counted for each operation. See [Outcomes] for when it begins.
func Totals(t testing.TB, client *sdk.Client, channel string) outcome.Totals {
	t.Helper()
	report := client.State()
	of, _ := report.Of(channel)
	totals, err := outcome.ParseTotals(of.Totals)
	if err != nil {
		t.Fatalf("totals of %s: %v", channel, err)
	}
	return totals
}
