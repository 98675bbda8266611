package sdk

import (
	"testing"
	"time"
)

func TestChangeOfLoadIsReportedOnceInTenMinutes(t *testing.T) {
	sent := &Report{At: time.Unix(1_800_000_000, 0), Traffic: 100}
	for _, rate := range []float64{0, 10, 1000} {
		for age, want := range map[time.Duration]bool{10*time.Minute - time.Second: false, 10 * time.Minute: true} {
			if got := isTrafficReportDue(sent, rate, sent.At.Add(age)); got != want {
				t.Errorf("%g requests a second after %v: got due = %t, want %t", rate, age, got, want)
			}
		}
	}
}
