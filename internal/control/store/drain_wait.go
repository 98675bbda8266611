package store

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// selfCertifyDelay is the time in addition to the quiet time after which WaitDrained certifies a
// colour itself. The colour must be out, and no document of the channel may be published in this
// time. Before that, WaitDrained leaves the certificate to the operation that has taken the
// colour out.
const selfCertifyDelay = 20 * time.Second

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
		if !out.IsZero() && !byRunner && (cert != nil || time.Since(out) >= s.settings.QuietTime+selfCertifyDelay) {
			measured, certErr := s.Certify(ctx, channel, color)
			if !errors.Is(certErr, sdk.ErrConflict) { // after a conflict, another operation drains the colour
				return measured, certErr
			}
		}
		after := time.Since(began)
		if after >= s.settings.Timeout {
			if err != nil {
				return nil, err
			}
			return nil, &NotDrainedError{Channel: channel, Color: color, State: describeStage(doc, color), After: after, Holds: remainingWork(ctx, s, doc, color)}
		}
		if s.settings.ProgressInterval > 0 && time.Since(progressAt) >= s.settings.ProgressInterval {
			progressAt = time.Now()
			s.settings.emit(Progress{Channel: channel, What: waitStage.New(message.Color(color), describeStage(doc, color)), After: after, Limit: s.settings.Timeout, Holds: remainingWork(ctx, s, doc, color)})
		}
		if !pause.For(ctx, s.settings.PollInterval) {
			return nil, context.Cause(ctx)
		}
	}
}

// describeStage describes the stage of a colour in words.
func describeStage(doc Doc, color sdk.Color) message.Message {
	switch stage := doc.StageOf(color); {
	case !doc.IsActive():
		return obstacleNotInRelease.New()
	case stage == sdk.Out:
		return obstacleUncertified.New()
	default:
		return message.Text(stage.String())
	}
}

// remainingWork returns the remaining work of a colour, and the processes in an unknown state.
func remainingWork(ctx context.Context, s *Store, doc Doc, color sdk.Color) []fleet.Blocker {
	reports, err := s.ChannelReports(ctx, doc.Channel)
	if err != nil {
		return []fleet.Blocker{{Kind: fleet.KindUnreadable, Detail: message.OfError(err)}}
	}
	r := s.currentRoster(ctx, doc, reports)
	return fleet.SortBlockers(certificate.Check(r.Roster, toFleetDocument(doc), color, doc.Revision, certificate.CollectStartCounts(r.Roster, doc.Name, color, matchAnyProcess), s.settings.RequiredProcesses))
}
