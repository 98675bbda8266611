package actions

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// suggestReleaseName returns a name that none of the channel's known releases has.
func (h FormHandler) suggestReleaseName(ctx context.Context, ch *sdk.Channel) string {
	used := []string{ch.Release.ID}
	releases, _ := release.NewRunner(h.Store).Releases(ctx, ch.Name) // a suggestion must not block the form
	for _, s := range releases {
		used = append(used, s.Release)
	}
	entries, _ := h.Store.History(ctx, ch.Name) // only the history has the releases without a plan
	for _, e := range entries {
		if earlier, err := e.Channel(); err == nil {
			used = append(used, earlier.Release.ID)
		}
	}
	return nextReleaseName(used, time.Now())
}

// nextReleaseName returns the date with the letters that follow the last used ones of that day: a to z, then aa to zz.
func nextReleaseName(used []string, now time.Time) string {
	const letters = 26
	name := func(n int) string {
		suffix := string(rune('a' + n%letters))
		if n >= letters {
			suffix = string(rune('a'+n/letters-1)) + suffix
		}
		return now.Format(time.DateOnly) + "-" + suffix
	}
	next := 0
	for n := range letters * letters {
		if slices.Contains(used, name(n)) {
			next = n + 1
		}
	}
	return name(next)
}
