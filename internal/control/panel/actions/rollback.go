package actions

import (
	"cmp"
	"context"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// previewRollback returns what a rollback does. It returns an error if that is nothing, because no process can deploy.
func (h *InputHandler) previewRollback(ctx context.Context, channel string) (*release.RollbackPreview, error) {
	options := append([]release.Option{release.WithCaller(h.Releases.callerFor(channel))}, h.Releases.RunnerOptions...)
	p, err := release.NewRunner(h.Store, options...).PreviewRollback(ctx, channel)
	switch {
	case err != nil, p.Course != release.ChangesNothing:
		return p, err
	case p.LacksCommand:
		return nil, textNotGiven.NewError(record.Rollback, record.ErrIllegal, channel)
	}
	return nil, textCannotDeploy.NewError(record.Rollback, record.ErrIllegal, p.CannotDeploy, channel)
}

// describeCourse returns the warning for a rollback that this panel does not execute although it runs releases.
func (h *InputHandler) describeCourse(p *release.RollbackPreview, channel string) message.Message {
	switch {
	case p.Course == release.OnlyAborts:
		return textOnlyAborts.New(p.CannotDeploy, channel)
	case p.Course == release.HandsOver && h.Releases.IsEnabled:
		return p.HandOverText()
	}
	return message.Message{}
}

// rollBack begins a rollback. If the old code still runs, it gets the traffic whether or not a process
// runs the release.
func (h *InputHandler) rollBack(r *http.Request, channel string, at int64, why string) error {
	ctx, u := r.Context(), auth.UserFromRequest(r)
	last, err := release.NewRunner(h.Store).Get(ctx, channel)
	if err == nil && last.State.Over() { // its services may have moved to other channels since
		err = h.checkRoleLimit(r, channel, servicesOfPlan(last.ParsedPlan()))
	}
	if err != nil {
		return err
	}
	p, err := h.previewRollback(ctx, channel)
	if err != nil {
		return err
	}
	abort := func(ctx context.Context, channel string, at int64, why string) error {
		return h.abort(ctx, u, channel, at, why)
	}
	done, err := release.NewRunner(h.storeForUser(u), release.WithAuthor(u.Name), release.WithDecidedOn(at),
		release.WithCaller(h.Releases.callerFor(channel)), release.WithAbortStarter(abort)).Rollback(ctx, p, why)
	if done.Record != nil {
		h.Releases.start(done.Record) // no process runs a release that was completed
	}
	return cmp.Or(err, done.AbortError)
}
