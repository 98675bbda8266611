package store

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/jitter"
	"github.com/bluegreen-go/bluegreen/internal/wait/grace"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var msgEarlierRequests = message.Declare("delay.earlier-requests", "completion of requests that started before the release")

// cleanupTimeout limits how long an interrupted command tries to give its claims back.
const cleanupTimeout = 3 * time.Second

// Activate starts a release. It claims the channel's services, publishes both colours as full
// with shares 1:1, and waits until all processes have converged. Then it waits until requests
// from before the release have ended (see [WithClientTimeout]). When it returns, every request
// stays on one colour.
//
// Before it publishes, Activate waits until each colour of each service has a process, so that a
// misspelled service name cannot start a release. The error wraps a [RuleError] with [S3] if
// another channel has claimed one of the services.
func (s *Store) Activate(ctx context.Context, channel string, release sdk.Release) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if !op.doc.IsActive() {
		op.findScope(ctx)
		op.observeProcesses(ctx, nil)
		op.roster.WithLock(func(r *roster.Roster) { r.BeginRelease(op.doc.Revision + 1) })
		next, err := transition.Activate(op.doc.Channel, release)
		if err != nil {
			return op.doc, err
		}
		next.Services = s.settings.extendServices(next.Services)
		facts, err := checkAndClaimServices(ctx, op, next)
		if err != nil {
			return op.doc, err
		}
		if err := awaitBeginning(ctx, op, facts); err != nil { // nothing was published: give the claims back, so that another channel can have the services
			cleanup, cancel := grace.Extend(ctx, cleanupTimeout)
			defer cancel()
			return op.doc, errors.Join(err, s.releaseClaims(cleanup, op.doc.Channel))
		}
		if release.Jitter == 0 {
			if next.Release.Jitter, err = chooseJitter(ctx, op); err != nil {
				return op.doc, err
			}
		}
		recordVersions(op, next, sdk.Colors[:]...)
		if err := op.saveRoster(ctx, true); err != nil { // before the first publish, so that no process of the release is forgotten
			return op.doc, err
		}
		if err := op.Publish(ctx, next, nil, noteActivate.New()); err != nil {
			return op.doc, err
		}
		if err := s.claimServices(ctx, op.doc.Channel); err != nil { // again: a finish of the previous release may have given the claims back
			return op.doc, err
		}
	}
	if err := op.awaitConverged(ctx); err != nil {
		return op.doc, err
	}
	return op.doc, op.Delay(ctx, msgEarlierRequests.New(), op.maxCallTransitTime())
}

// Reserve claims the services of an idle channel for a release that begins now. It returns the
// errors for which [Store.Activate] would refuse, and does not wait for processes. The claims end
// with [Store.Finish].
func (s *Store) Reserve(ctx context.Context, channel string) error {
	op, err := loadOperation(ctx, s, channel)
	if err != nil {
		return err
	}
	op.observeProcesses(ctx, nil)
	next := op.doc.Clone()
	next.Services = s.settings.extendServices(next.Services)
	_, err = checkAndClaimServices(ctx, op, next)
	return err
}

// checkAndClaimServices checks that the release of the next document may begin, and claims its services.
func checkAndClaimServices(ctx context.Context, op *operation, next *sdk.Channel) (stepFacts, error) {
	facts, err := checkBeginning(ctx, op)
	if err != nil {
		return nil, err
	}
	return facts, op.store.claimServices(ctx, next)
}

// Reactivate lets another release continue in an active channel, with the present shares and
// stages. It waits until all processes have converged. For an idle channel, it is [Store.Activate].
func (s *Store) Reactivate(ctx context.Context, channel string, release sdk.Release) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if !op.doc.IsActive() {
		return s.Activate(ctx, channel, release)
	}
	op.observeProcesses(ctx, nil)
	if err := op.Check(ctx, preflight.Begin, nil); err != nil {
		return op.doc, err
	}
	next := transition.NextRevision(op.doc.Channel)
	next.Release.ID, next.Release.Stable, next.Release.Jitter = release.ID, release.Stable, cmp.Or(release.Jitter, next.Release.Jitter)
	next.Services = s.settings.extendServices(next.Services)
	completeVersions(op, next, release.Stable)
	if err := s.claimServices(ctx, next); err != nil {
		return op.doc, err
	}
	if err := op.Publish(ctx, next, nil, noteContinue.New(release.ID)); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}

// Fence writes the store's fence into the channel's document, if the document has another one.
// From then on, a runner with a lower fence cannot publish.
func (s *Store) Fence(ctx context.Context, channel string) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if op.doc.Release.Fence == s.settings.Fence {
		return op.doc, nil
	}
	next, err := transition.RequestReports(op.doc.Channel)
	return op.doc, op.Publish(ctx, next, err, noteFence.New())
}

// minJitter stands for no random delay in a channel's document, because 0 there means that the
// settings for all processes apply.
const minJitter = sdk.Duration(time.Millisecond)

// chooseJitter returns the upper limit of the random delay before the writes that each step of a
// release causes. It depends on the number of processes and registry records that are written. It
// returns 0 if an operator has set the limit for all processes.
func chooseJitter(ctx context.Context, op *operation) (sdk.Duration, error) {
	ix, err := op.store.Index(ctx)
	if err != nil || ix.Settings.JitterMax != nil {
		return 0, err
	}
	writers := 0
	op.roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		writers = max(len(present), r.RegisteredInstanceCount)
	})
	return max(minJitter, sdk.Duration(RecommendedJitter(writers))), nil
}

// RecommendedJitter returns the upper limit of the random delay that spreads the writes of this number
// of processes or records, so that the registry can handle them. Each release uses it, unless its
// plan or the settings for all processes have another limit.
func RecommendedJitter(writers int) time.Duration {
	return jitter.Advise(writers, jitter.WritesPerSecond)
}
