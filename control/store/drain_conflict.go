package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// drainNotes has the prefixes of the notes with which operations that take a colour out publish.
var drainNotes = []string{"close %s", "abort %s", "probe: second zero round of %s", "probe: fresh counters of %s", "probe: %s is quiet"}

// isDraining reports whether the newest publish belongs to an operation that takes the colour
// out.
func isDraining(ch *sdk.Channel, color sdk.Color) bool {
	for _, note := range drainNotes {
		if strings.HasPrefix(ch.Publish.Note, fmt.Sprintf(note, color)) {
			return true
		}
	}
	return false
}

// checkDrains refuses a step that would bring a colour back while another operator drains it. It
// allows forced steps, steps of the same author and steps of a release runner.
func (r *operation) checkDrains(ctx context.Context, colors ...sdk.Color) error {
	by, at := r.doc.Publish.By, r.doc.Publish.At
	if !r.doc.IsActive() || r.cfg.force || r.cfg.fence != 0 || by == r.cfg.author {
		return nil
	}
	if time.Since(at) >= max(r.cfg.timeout, r.cfg.quiet, r.cfg.consumeGrace) {
		return nil // by now, an active operation would have published again
	}
	for _, color := range colors {
		if !isDraining(r.doc.Channel, color) {
			continue
		}
		cert, err := r.lastCertificate(ctx, r.doc.Name, color)
		if err != nil {
			return err
		}
		if r.doc.Stage.Of(color) == sdk.Out && cert != nil && cert.Revision >= r.doc.Revision {
			continue // the drain has ended
		}
		return refuse(Order, r.doc.Channel, "%s drains %s since %s (revision %d, %s): wait until that has ended, or take %s back with --force",
			by, color, at.Format("15:04:05 MST"), r.doc.Revision, r.doc.Publish.Note, color)
	}
	return nil
}

// nameConflict adds the revision, author and note of the other publish to a conflict error.
func (s *Store) nameConflict(ctx context.Context, channel string, err error) error {
	if !errors.Is(err, sdk.ErrConflict) {
		return err
	}
	now, loadErr := s.Document(ctx, channel)
	if loadErr != nil {
		return err
	}
	return fmt.Errorf("%w: revision %d by %s (%s)", err, now.Revision, now.Publish.By, now.Publish.Note)
}
