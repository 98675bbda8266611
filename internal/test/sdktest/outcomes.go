package sdktest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Outcomes returns what a client has counted for the gate health, such as "call Charge blue 1/3" for one
// failed call of three. A client without a reporter counts from the first call of Outcomes on.
func Outcomes(t testing.TB, client *sdk.Client, channel string) string {
	t.Helper()
	report := client.State()
	of, _ := report.Of(channel)
	return describeHistory(t, channel, of.Outcomes)
}

// NeighborOutcomes is like [Outcomes] for the work that a client has counted by the colour of its sender.
func NeighborOutcomes(t testing.TB, client *sdk.Client, channel string) string {
	t.Helper()
	report := client.State()
	if of, _ := report.Of(channel); of.NeighborOutcomes != "" {
		return describeHistory(t, channel, of.NeighborOutcomes)
	}
	return ""
}

func describeHistory(t testing.TB, channel, text string) string {
	t.Helper()
	h, err := outcome.Parse(text)
	if err != nil {
		t.Fatalf("outcomes of %s: %v", channel, err)
	}
	var all []string
	for _, s := range h.Streams {
		var sum outcome.Counts
		for _, in := range s.Intervals {
			sum.Add(in.Counts)
		}
		kind := prefixOf(s.Kind) + kindNames[s.Kind.Base()]
		all = append(all, fmt.Sprintf("%s %s %d/%d", strings.TrimSpace(kind+" "+s.Name), sdk.Color(s.Color), sum.Failed, sum.Ended))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

var kindNames = map[outcome.Kind]string{
	outcome.Call: "call", outcome.Entry: "entry", outcome.Message: "message", outcome.Job: "job", outcome.Attempt: "attempt", outcome.Log: "log",
	outcome.Left: "left", outcome.Canceled: "canceled", outcome.Retracted: "retracted", outcome.Saved: "saved",
}

func prefixOf(k outcome.Kind) string {
	switch {
	case k != k.Base() && k == k.Base().Outer():
		return "outer "
	case !outcome.WithDelivery.Has(k):
		return "midway "
	case k.IsCut():
		return "cut "
	}
	return ""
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

// CountResults adds up the requests of all operations by their results, such as "answer: OK", "rejection: 404",
// or "outer failure: panic". The name after a failure is its cause, if it has one.
func CountResults(totals outcome.Totals) map[string]int64 {
	counts := map[string]int64{}
	for _, o := range totals.Operations {
		prefix := prefixOf(o.Kind)
		names := map[outcome.MarkKind]string{outcome.Answered: "answer", outcome.Rejected: "rejection", outcome.Throttled: "rejection", outcome.FailedAs: "failure"}
		for _, m := range o.Marks {
			if name := names[m.Kind]; name != "" {
				counts[prefix+name+": "+m.Name] += m.All()
			}
		}
		if n := o.Sum(outcome.Failed).All() - o.Sum(outcome.FailedAs).All(); n > 0 {
			counts[prefix+"failure"] += n
		}
	}
	return counts
}
