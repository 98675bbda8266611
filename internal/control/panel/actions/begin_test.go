package actions

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestSuggestedReleaseNameFollowsAllOfTheDay(t *testing.T) {
	day := time.Date(2026, 11, 21, 9, 0, 0, 0, time.UTC)
	for used, want := range map[string]string{
		"": "2026-11-21-a", "2026-11-20-c": "2026-11-21-a", "own 2026-11-21-a": "2026-11-21-b", "2026-11-21-a 2026-11-21-c": "2026-11-21-d",
		"2026-11-21-z": "2026-11-21-aa", "2026-11-21-az": "2026-11-21-ba",
	} {
		if got := nextReleaseName(strings.Fields(used), day); got != want {
			t.Errorf("after %q: %q, want %q", used, got, want)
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
