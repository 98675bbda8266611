package actions

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// InputHandler passes the inputs of operators, such as promote or abort, to a release with a plan.
type InputHandler struct {
	FormHandler
	Background *BackgroundRunner
	Releases   *ReleaseRunner
}

// inputsConfirmedByTyping lists the inputs that the user confirms by typing the channel's name. An abort is not one
// of them: it must be quick, and a retry continues the release.
var inputsConfirmedByTyping = []record.Input{record.GiveUp, record.Rollback}

// Confirm shows the confirmation page for an input to a release.
func (h *InputHandler) Confirm(w http.ResponseWriter, r *http.Request) {
	if q, ok := h.newConfirmation(w, r); ok {
		h.writeConfirmation(w, r, q)
	}
}

func (h *InputHandler) newConfirmation(w http.ResponseWriter, r *http.Request) (q confirmation, ok bool) {
	channel, in := r.PathValue("channel"), record.Input(r.PathValue("input"))
	v := h.Writer.Views(r)
	rec, err := release.NewRunner(h.Store).Get(r.Context(), channel)
	switch {
	case err != nil:
		h.Writer.ShowActionError(w, r, err)
		return q, false
	case !slices.Contains(release.NewRunner(h.Store).Possible(r.Context(), rec), in):
		h.Writer.ShowError(w, r, http.StatusConflict, "error.illegal")
		return q, false
	}
	q = confirmation{Channel: channel, Action: v.Text("say." + string(in)), Effect: describeEffect(v, rec, in), Revision: rec.Revision, IsDangerous: in == record.Abort || slices.Contains(inputsConfirmedByTyping, in), AcceptsNewerRevision: in == record.Abort}
	if at, err := strconv.ParseInt(r.FormValue("at"), 10, 64); err == nil {
		q.Revision = at // the revision on the user's page, which may be older
	}
	if in == record.Rollback {
		p, err := h.previewRollback(r.Context(), channel)
		if err != nil {
			h.Writer.ShowActionError(w, r, err)
			return q, false
		}
		if q.Warning = v.Translate(message.Join(append(p.Warnings, h.describeCourse(p, channel))...)); !p.Aborts && rec.Code.Of(p.Lead.Other()).Wants == record.NewCode {
			q.Effect = v.Text("effect.rollback", v.Color(p.Lead), v.Color(p.Lead.Other()))
		}
	}
	if in == record.Retry && render.CanFix(rec) && rec.ListsVersions() {
		q.Warning = v.Text("effect.retry.no-fix")
	}
	if in == record.Continue {
		q.Health, q.Warning = h.currentHealth(r.Context(), v, channel), v.LastChanceWarning(rec)
	}
	if slices.Contains(inputsConfirmedByTyping, in) {
		q.TextToType = channel
	}
	return q, true
}

// describeEffect describes the effect of an input.
func describeEffect(v *render.Views, rec *record.Record, in record.Input) string {
	first := v.Color(rec.First())
	switch in {
	case record.Continue:
		next, _, err := rec.Next(in)
		if err != nil || next.Over() {
			return v.Text("effect.promote.last")
		}
		return v.Text("effect.promote", describeStep(v, rec, next.At))
	case record.Retry:
		return describeRetry(v, rec)
	case record.Abort:
		return v.Text("effect.abort", v.Color(render.OldCodeColor(rec)), first)
	case record.Rollback:
		return v.Text("effect.rollback.quick", v.Color(render.OldCodeColor(rec)), first)
	case record.GiveUp:
		return v.Text("effect.give-up", first)
	}
	return v.Text("effect." + string(in))
}

// describeRetry describes the effect of a retry, with the versions that it deploys.
func describeRetry(v *render.Views, rec *record.Record) string {
	isAborted, versions := rec.State.Status == record.Aborted, describeVersions(rec)
	switch {
	case isAborted && versions != "":
		return v.Text("effect.retry.versions", v.Color(rec.First()), versions)
	case isAborted:
		return v.Text("effect.retry.aborted", v.Color(rec.First()))
	case versions != "" && rec.Step().Kind == plan.DeployTo && !rec.State.IsRollback() && !rec.State.ReturnsFirstColor() && !rec.State.DeploysWitness():
		return v.Text("effect.retry.deployment", describeStep(v, rec, rec.State.At), versions)
	}
	return v.Text("effect.retry", describeStep(v, rec, rec.State.At))
}

// describeStep returns the title of the first step that is still to do, from an index of the plan's steps on.
func describeStep(v *render.Views, rec *record.Record, index int) string {
	for _, s := range timeline.Of(rec, timeline.Input{}).Steps {
		if s.Number > index && (s.Progress == timeline.Present || s.Progress == timeline.Coming) {
			return v.Translate(s.Title)
		}
	}
	return ""
}

// Send passes a user's input to the release.
func (h *InputHandler) Send(w http.ResponseWriter, r *http.Request) {
	at, ok := h.readExpectedRevision(w, r)
	if !ok {
		return
	}
	channel, in, why := r.PathValue("channel"), record.Input(r.PathValue("input")), r.PostFormValue("why")
	if slices.Contains(inputsConfirmedByTyping, in) && r.PostFormValue("confirm") != channel {
		if q, ok := h.newConfirmation(w, r); ok {
			q.Revision, q.IsMistyped, q.Reason = at, true, why
			h.writeConfirmation(w, r, q)
		}
		return
	}
	u := auth.UserFromRequest(r)
	var err error
	switch in {
	case record.Abort:
		err = h.abort(r.Context(), u, channel, at, why)
	case record.Rollback:
		err = h.rollBack(r, channel, at, why)
	default:
		_, err = release.NewRunner(h.storeForUser(u), release.WithAuthor(u.Name), release.WithDecidedOn(at)).Submit(r.Context(), channel, in, why)
	}
	h.Audit.Record(r, string(in), slog.String("channel", channel), slog.Int64("at", at), slog.String("why", why), slog.Any("error", err))
	h.redirectOrShowError(w, r, channel, err)
}

// abort aborts the channel's release, whether or not a process runs it. It returns after the first
// publish, which shifts all requests away from the new code. The remaining steps run in the
// background.
func (h *InputHandler) abort(ctx context.Context, u auth.User, channel string, at int64, why string) error {
	op := &state.Operation{Channel: channel, Author: u.Name, AbortsRelease: true}
	return h.Background.startOperation(ctx, op, h.storeForUser(u), func(ctx context.Context, s *store.Store) error {
		_, err := release.NewRunner(s, release.WithAuthor(u.Name), release.WithDecidedOn(at), release.WithCommands(h.Releases.Commands)).Abort(ctx, channel, why)
		return err
	})
}
