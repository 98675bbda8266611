package store

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/internal/barrier"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithProgress makes operations emit a [Progress] event at this interval while they wait. By
// default, they emit only events about changes.
func WithProgress(every time.Duration) Option {
	return optionFunc(func(c *config) { c.progress = every })
}

// NotDrainedError reports a colour that was not drained within the limit, and lists the work that
// is left.
type NotDrainedError struct {
	Channel string
	Color   sdk.Color
	State   string // the stage of the colour, or that it is out without a certificate
	After   time.Duration
	Holds   []Hold
}

// Error returns the state of the colour and its blockers, one per line.
func (e *NotDrainedError) Error() string {
	summary := fmt.Sprintf("channel %s: after %s %s is %s: %v", e.Channel, e.After.Round(time.Second), e.Color, e.State, ErrNotDrained)
	return barrier.ErrorText(summary, nil, e.Holds, maxBlockersInText)
}

// Unwrap returns [ErrNotDrained].
func (e *NotDrainedError) Unwrap() error { return ErrNotDrained }

// measureAfter is the time in addition to the quiet time after which WaitDrained certifies a
// colour itself. The colour must be out, and no document of the channel may be published in this
// time. Before that, WaitDrained leaves the certificate to the operation that has taken the
// colour out.
const measureAfter = 20 * time.Second

// WaitDrained waits until a colour is certified as drained, and returns the valid certificate. It
// does not disturb an operation that drains the colour.
//
// If a runner controls the release, WaitDrained publishes nothing and waits for the certificate
// of the runner. If operators control the release and none of them certifies the colour,
// WaitDrained does so itself, as [Store.Certify].
//
// After the store's limit, the error is a [*NotDrainedError] or the error of Certify. It wraps
// [ErrRevoked] if the certificate was revoked.
func (s *Store) WaitDrained(ctx context.Context, channel string, color sdk.Color) (*Certificate, error) {
	began := time.Now()
	var out, progressAt time.Time // out: since when the colour is out at the current revision
	revision := int64(0)
	for {
		doc, err := s.Document(ctx, channel)
		if err != nil {
			return nil, err
		}
		cert, err := s.Certificate(ctx, channel, color)
		switch {
		case err != nil && !errors.Is(err, ErrRevoked):
			return nil, err
		case cert != nil && cert.Drained:
			return cert, nil
		}
		if doc.StageOf(color) != sdk.Out {
			out = time.Time{}
		} else if out.IsZero() || doc.Revision != revision {
			out, revision = time.Now(), doc.Revision
		}
		byRunner := doc.Release.Fence > 0 && !doc.Release.ByHand
		if !out.IsZero() && !byRunner && (cert != nil || time.Since(out) >= s.cfg.quiet+measureAfter) {
			measured, certErr := s.Certify(ctx, channel, color)
			if !errors.Is(certErr, sdk.ErrConflict) { // after a conflict, another operation drains the colour
				return measured, certErr
			}
		}
		after := time.Since(began)
		if after >= s.cfg.timeout {
			if err != nil {
				return nil, err
			}
			return nil, &NotDrainedError{channel, color, describeStage(doc, color), after, s.remainingWork(ctx, doc, color)}
		}
		if s.cfg.progress > 0 && time.Since(progressAt) >= s.cfg.progress {
			progressAt = time.Now()
			s.emit(Progress{channel, color.String() + " is " + describeStage(doc, color), after, s.cfg.timeout, s.remainingWork(ctx, doc, color)})
		}
		if !pause.For(ctx, s.cfg.poll) {
			return nil, context.Cause(ctx)
		}
	}
}

// describeStage describes the stage of a colour in words.
func describeStage(doc Doc, color sdk.Color) string {
	switch stage := doc.StageOf(color); {
	case !doc.IsActive():
		return "in no release"
	case stage == sdk.Out:
		return "out, and not certified"
	default:
		return stage.String()
	}
}

// remainingWork returns the remaining work of a colour, and the processes in an unknown state.
func (s *Store) remainingWork(ctx context.Context, doc Doc, color sdk.Color) []Hold {
	reports, err := s.backend.Agents(ctx)
	if err != nil {
		return []Hold{{Kind: Unreadable, Detail: err.Error()}}
	}
	ro := s.currentRoster(ctx, doc, reports)
	return publicBlockers(certificate.Check(ro.Roster, doc.followed(), color, doc.Revision, certificate.Count(ro.Roster, doc.Name, color, anyProcess), s.need))
}
