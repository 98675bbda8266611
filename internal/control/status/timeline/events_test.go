package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPromoteSaysWhatItHasEnded(t *testing.T) {
	const manual = tutorial + "\nverify: {manual: true}"
	for want, r := range map[string]*release{
		"ends the hold of this step: give blue 10% and green 90%": begin(t, manual).goTo(5).give(record.Done, ""),
		"ends the wait of this step: accept blue":                 begin(t, manual).goTo(9).give(record.Done, ""),
		"accepts the finding of the gate":                         begin(t, manual).goTo(5).give(record.Ask, "different"),
	} {
		before := r.Revision
		if got := Events(r.give(record.Continue, "").Record, before)[0].String(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLastChanceDeniesNoConfirmationThatFollows(t *testing.T) {
	for _, lines := range []string{"", "verify: {manual: true}", "drain: {steps: [25], manual: true}"} {
		r := begin(t, tutorial+"\n"+lines)
		var warnings []string
		for !r.State.Over() {
			before := r.Revision
			if r.try(record.Done, "") != nil && r.try(record.Elapsed, "") != nil {
				if said := strings.Join(warnings, "; "); strings.Contains(said, "without another question") || !strings.Contains(said, "after the next promote") {
					t.Errorf("%s: got %q before the last confirmation", lines, said)
				}
				r.give(record.Continue, "")
			}
			warnings = append(warnings, fmt.Sprint(Events(r.Record, before)), Of(r.Record, Input{}).LastChance.String())
		}
		if !strings.Contains(strings.Join(warnings, "; "), "without another question") {
			t.Errorf("%s: got no warning that the release continues by itself", lines)
		}
	}
}

func TestSuspicionIsToldOnceAndStaysInTheHistory(t *testing.T) {
	r := begin(t, tutorial).goTo(5).give(record.Done, "")
	finding := verdict.Finding{Service: "payment", Of: "calls", New: sdk.Blue, Bad: sdk.PerColor[int64]{Blue: 2}, All: sdk.PerColor[int64]{Blue: 2, Green: 40}}
	suspects, clears := &verdict.Health{Findings: []verdict.Finding{finding}}, &verdict.Health{}
	var w SuspicionWatch
	var got []string
	for i, h := range []*verdict.Health{clears, suspects, clears, suspects, nil, clears, clears, clears} {
		for _, e := range w.Observe(r.Record, h, counts.Table{}, r.Since.Add(time.Duration(i)*5*time.Second)) {
			got = append(got, fmt.Sprint(i, " ", e))
		}
	}
	const told = "has a suspicion: payment: 2 of 2 calls failed on blue, 0 of 40 on green"
	if want := []string{"1 " + told, "6 no longer suspects payment"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	r.RecordFindings(record.Elapsed, record.Findings{Suspicions: w.Found})
	r.give(record.Elapsed, "").RecordFindings(record.Elapsed, record.Findings{Suspicions: w.Found})
	if history := fmt.Sprint(Of(r.Record, Input{}).Events); strings.Count(history, told) != 1 {
		t.Errorf("got the history %s, want the suspicion once", history)
	}
}
