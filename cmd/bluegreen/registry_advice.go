package main

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// adviseJitter suggests a longer random delay if the operator's setting can cause too many
// simultaneous writes. It returns nothing if releases choose the delay themselves.
func adviseJitter(s sdk.Settings, reports []sdk.Report) []store.Finding {
	advised := store.AdviseJitter(len(reports))
	if s.JitterMax == nil || advised <= s.Jitter() {
		return nil
	}
	return []store.Finding{{
		Severity: store.Notice, Where: "settings",
		Text: fmt.Sprintf("a change of the rules makes %d processes write within %s, which is more than a registry is sure to take", len(reports), s.Jitter()),
		Mend: "bluegreen settings --jitter-max " + advised.String(),
	}}
}
