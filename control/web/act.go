package web

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// question is a confirmation page. It carries the revision on which the user decided.
type question struct {
	Channel string
	Name    string // the action
	Effect  string
	Warning string
	Health  healthView
	At      int64
	Type    string // the text to type; "": none
	Wrong   bool   // the typed text differs
	Needs   bool   // a reason is required
	Why     string
	Lines   []diffLine
	LinesOf string
	Danger  bool
	Late    bool // the action also works if the release has continued since
}

func (p *Panel) ask(w http.ResponseWriter, r *http.Request, q question) {
	v := p.views[languageOf(r)]
	status := http.StatusOK
	if q.Wrong {
		status = http.StatusUnprocessableEntity
	}
	p.show(w, r, status, "page-question", q, page{Title: v.say("confirm.title", q.Name, q.Channel), Here: pageChannels, Channel: q.Channel})
}

// typed lists the inputs that the user confirms by typing the channel's name. An abort is not one
// of them: it must be quick, and a retry continues the release.
var typed = []run.Input{run.GiveUp, run.Rollback}

// askSay shows the confirmation page for an input to a release.
func (p *Panel) askSay(w http.ResponseWriter, r *http.Request) {
	if q, ok := p.questionOf(w, r); ok {
		p.ask(w, r, q)
	}
}

func (p *Panel) questionOf(w http.ResponseWriter, r *http.Request) (q question, ok bool) {
	channel, in := r.PathValue("channel"), run.Input(r.PathValue("input"))
	v := p.views[languageOf(r)]
	rec, err := run.NewRunner(p.store).Get(r.Context(), channel)
	switch {
	case err != nil:
		p.refuse(w, r, err)
		return q, false
	case !slices.Contains(rec.Legal(), in):
		p.fail(w, r, http.StatusConflict, "error.illegal")
		return q, false
	}
	q = question{Channel: channel, Name: v.say("say." + string(in)), Effect: v.effect(rec, in), At: rec.Revision, Danger: in == run.Abort || slices.Contains(typed, in), Late: in == run.Abort}
	if at, err := strconv.ParseInt(r.FormValue("at"), 10, 64); err == nil {
		q.At = at // the revision on the user's page, which may be older
	}
	if in == run.Continue {
		q.Health, q.Warning = p.currentHealth(r.Context(), v, channel), v.lastChance(rec)
	}
	if slices.Contains(typed, in) {
		q.Type = channel
	}
	return q, true
}

// effect describes the effect of an input.
func (v *views) effect(rec *run.Record, in run.Input) string {
	first := v.color(rec.First())
	switch in {
	case run.Continue:
		next, err := rec.Machine().Next(rec.State, in)
		if err != nil || next.Over() {
			return v.say("effect.promote.last")
		}
		return v.say("effect.promote", v.step(rec.Machine().Step(next)))
	case run.Retry:
		if rec.State.Status == run.Aborted {
			return v.say("effect.retry.aborted", first)
		}
		return v.say("effect.retry", v.step(rec.Step()))
	case run.Abort:
		return v.say("effect.abort", v.color(oldCode(rec)), first)
	case run.Rollback:
		return v.say("effect.rollback", v.color(oldCode(rec)), first)
	case run.GiveUp:
		return v.say("effect.give-up", first)
	}
	return v.say("effect." + string(in))
}

// decided returns the revision on which the user of a form decided. It counts the form against the
// limit of actions.
func (p *Panel) decided(w http.ResponseWriter, r *http.Request) (at int64, ok bool) {
	if !p.limits.actions.allow(userOf(r).name) {
		p.tooMany(w, r)
		return 0, false
	}
	return p.decidedOn(w, r)
}

// decidedOn is like decided, for forms that are already counted.
func (p *Panel) decidedOn(w http.ResponseWriter, r *http.Request) (at int64, ok bool) {
	at, err := strconv.ParseInt(r.PostFormValue("at"), 10, 64)
	if err != nil || at <= 0 {
		p.fail(w, r, http.StatusBadRequest, "error.moved")
		return 0, false
	}
	return at, true
}

// sendInput passes a user's input to the release.
func (p *Panel) sendInput(w http.ResponseWriter, r *http.Request) {
	at, ok := p.decided(w, r)
	if !ok {
		return
	}
	channel, in, why := r.PathValue("channel"), run.Input(r.PathValue("input")), r.PostFormValue("why")
	if slices.Contains(typed, in) && r.PostFormValue("confirm") != channel {
		if q, ok := p.questionOf(w, r); ok {
			q.At, q.Wrong, q.Why = at, true, why
			p.ask(w, r, q)
		}
		return
	}
	u := userOf(r)
	var err error
	if in == run.Abort {
		err = p.abort(r.Context(), u, channel, at, why)
	} else {
		var rec *run.Record
		rec, err = run.NewRunner(p.as(u), run.WithAuthor(u.name), run.WithDecidedOn(at)).Say(r.Context(), channel, in, why)
		if err == nil && in == run.Rollback && p.cfg.runs { // no process runs a release that was completed
			p.runs.begin(rec)
			p.runRelease(rec)
		}
	}
	p.audit(r, string(in), slog.String("channel", channel), slog.Int64("at", at), slog.String("why", why), slog.Any("error", err))
	p.acted(w, r, channel, err)
}

// abort aborts the channel's release, whether or not a process runs it. It returns after the first
// publish, which shifts all requests away from the new code. The remaining steps run in the
// background.
func (p *Panel) abort(ctx context.Context, u user, channel string, at int64, why string) error {
	op := &operation{Channel: channel, By: u.name, Abort: true}
	return p.begin(ctx, op, p.as(u), func(ctx context.Context, s *store.Store) error {
		_, err := run.NewRunner(s, run.WithAuthor(u.name), run.WithDecidedOn(at)).Abort(ctx, channel, why)
		return err
	})
}

// as returns a store that publishes in the user's name.
func (p *Panel) as(u user, opts ...store.Option) *store.Store {
	return p.store.With(append([]store.Option{store.WithAuthor(u.name)}, opts...)...)
}

// acted redirects to the channel's page after an action, or shows why it was refused.
func (p *Panel) acted(w http.ResponseWriter, r *http.Request, channel string, err error) {
	if err != nil {
		p.refuse(w, r, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), freshFor)
	defer cancel()
	p.poller.get(ctx, since(time.Now()))
	http.Redirect(w, r, channelPath(channel), http.StatusSeeOther)
}

// refuse writes the error page of a refused action. If the channel has changed since the user's
// page was rendered, the page lists the changes.
func (p *Panel) refuse(w http.ResponseWriter, r *http.Request, err error) {
	err = view.ExplainMissing(r.Context(), p.store, r.PathValue("channel"), err)
	f := failure{Text: "error.failed", Detail: view.Line(err), Back: channelPath(r.PathValue("channel"))}
	status := http.StatusConflict
	moved, isMoved := errors.AsType[*run.MovedError](err)
	_, forbidden := errors.AsType[*store.RuleError](err)
	switch {
	case isMoved:
		f.Text, f.Detail = "error.moved", ""
		for _, c := range moved.Since {
			f.Since = append(f.Since, c.String())
		}
	case errors.Is(err, sdk.ErrConflict):
		f.Text = "error.conflict"
	case errors.Is(err, errCommands):
		f.Text, f.Detail, status = "begin.barred", "", http.StatusForbidden
	case errors.Is(err, run.ErrIllegal), errors.Is(err, run.ErrRuns), errors.Is(err, store.ErrNotAPerson), errors.Is(err, run.ErrNoRelease), errors.Is(err, run.ErrNoReason), forbidden:
		f.Text = "error.illegal"
	case errors.Is(err, errInput):
		status = http.StatusBadRequest
	case errors.Is(err, sdk.ErrTooLarge):
		status = http.StatusRequestEntityTooLarge
	case errors.Is(err, errBusy):
		f.Text = "error.busy"
	case errors.Is(err, store.ErrNotFound):
		f.Text, status = "error.channel", http.StatusNotFound
		f.Back = "/"
	default:
		status = http.StatusBadGateway
	}
	p.failWith(w, r, status, f)
}

func (p *Panel) askOverride(w http.ResponseWriter, r *http.Request) {
	channel, gate := r.PathValue("channel"), r.PathValue("gate")
	rec, err := run.NewRunner(p.store).Get(r.Context(), channel)
	if err == nil && !slices.Contains(rec.Gates(), gate) {
		err = run.ErrIllegal
	}
	if err != nil {
		p.refuse(w, r, err)
		return
	}
	v := p.views[languageOf(r)]
	p.ask(w, r, question{Channel: channel, Name: v.say("say.override"), Effect: v.say("effect.override", gate), At: rec.Revision, Needs: true})
}

func (p *Panel) override(w http.ResponseWriter, r *http.Request) {
	at, ok := p.decided(w, r)
	if !ok {
		return
	}
	channel, gate, why := r.PathValue("channel"), r.PathValue("gate"), strings.TrimSpace(r.PostFormValue("why"))
	u := userOf(r)
	_, err := run.NewRunner(p.as(u), run.WithAuthor(u.name), run.WithDecidedOn(at)).Override(r.Context(), channel, gate, why)
	p.audit(r, "override", slog.String("channel", channel), slog.String("gate", gate), slog.String("why", why), slog.Any("error", err))
	p.acted(w, r, channel, err)
}

func (p *Panel) askUndo(w http.ResponseWriter, r *http.Request) {
	if q, ok := p.undoQuestion(w, r); ok {
		p.ask(w, r, q)
	}
}

// undoQuestion shows the document that an undo would publish.
func (p *Panel) undoQuestion(w http.ResponseWriter, r *http.Request) (q question, ok bool) {
	channel := r.PathValue("channel")
	doc, err := p.store.Document(r.Context(), channel)
	var next *sdk.Channel
	revision, parseErr := strconv.ParseInt(r.PathValue("revision"), 10, 64)
	if err == nil && parseErr == nil {
		next, err = p.store.Undone(r.Context(), doc, revision)
	}
	if err := errors.Join(err, parseErr); err != nil {
		p.refuse(w, r, err)
		return q, false
	}
	v := p.views[languageOf(r)]
	q = question{
		Channel: channel, Name: v.say("history.undo"), Effect: v.say("undo.effect", revision), At: doc.Revision, Type: channel, Danger: true,
		LinesOf: v.say("undo.diff", revision),
	}
	next.Publish = doc.Publish // the comparison leaves out author and time
	if text, err := next.Document(); err == nil {
		q.Lines = diffLines(view.Compare(doc.Text, text))
	}
	if rec, err := run.NewRunner(p.store).Get(r.Context(), channel); err == nil && !rec.State.Over() {
		q.Warning = v.say("undo.release")
	}
	return q, true
}

// undo publishes the rules of an earlier revision again. The wait for all processes runs in
// the background; the channel's page shows its progress.
func (p *Panel) undo(w http.ResponseWriter, r *http.Request) {
	at, ok := p.decided(w, r)
	if !ok {
		return
	}
	q, ok := p.undoQuestion(w, r)
	if !ok {
		return
	}
	why := r.PostFormValue("why")
	if r.PostFormValue("confirm") != q.Channel {
		q.At, q.Wrong, q.Why = at, true, why
		p.ask(w, r, q)
		return
	}
	u := userOf(r)
	revision, _ := strconv.ParseInt(r.PathValue("revision"), 10, 64) // undoQuestion has read it
	s := p.as(u, store.WithNote(why), store.WithDecidedOn(at))
	err := p.begin(r.Context(), &operation{Channel: q.Channel, By: u.name, Revision: revision}, s, func(ctx context.Context, s *store.Store) error {
		_, err := s.Undo(ctx, q.Channel, revision)
		return err
	})
	p.audit(r, "undo", slog.String("channel", q.Channel), slog.Int64("at", at), slog.Int64("revision", revision), slog.String("why", why), slog.Any("error", err))
	p.acted(w, r, q.Channel, err)
}
