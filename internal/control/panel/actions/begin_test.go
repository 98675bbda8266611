package actions

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestSuggestedReleaseNameFollowsTheLastOne(t *testing.T) {
	day := time.Date(2026, 11, 21, 9, 0, 0, 0, time.UTC)
	for last, want := range map[string]string{"": "2026-11-21-a", "2026-11-20-c": "2026-11-21-a", "2026-11-21-a": "2026-11-21-b", "2026-11-21-z": "2026-11-21-a"} {
		if got := suggestReleaseName(last, day); got != want {
			t.Errorf("after %q: %q, want %q", last, got, want)
		}
	}
}

// All patterns are valid plans without commands.
func TestPresetsAreValidAndHaveNoSideEffects(t *testing.T) {
	for _, is := range offeredPresets(nil) {
		p, err := plan.Parse(generatePlan(is, "checkout", "r1", sdk.Green, nil))
		if err == nil {
			err = p.Validate()
		}
		if err != nil || !p.IsHarmless() || p.First != sdk.Green {
			t.Errorf("%s: %v", is, err)
		}
	}
}
