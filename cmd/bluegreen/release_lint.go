package main

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// lintReleases returns a finding for each release that no process runs.
func lintReleases(ctx context.Context, s *store.Store, channels []string) (found []store.Finding, err error) {
	r := run.NewRunner(s)
	for _, channel := range channels {
		rec, err := r.Get(ctx, channel)
		switch {
		case errors.Is(err, run.ErrNoRelease):
			continue
		case err == nil:
			err = r.Attended(ctx, rec)
		}
		if err != nil {
			found = append(found, store.Finding{Severity: store.Problem, Where: "channel " + channel, Text: view.Line(err)})
		}
	}
	return found, ctx.Err()
}
