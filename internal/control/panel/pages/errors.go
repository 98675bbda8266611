package pages

import (
	"errors"
	"net/http"

	"context"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
	"slices"
	"time"
)

// Errors of actions that [Writer.ShowActionError] knows.
var (
	// ErrBadInput is returned for a form with a value that the page does not offer.
	ErrBadInput = message.Declare("form.bad-input", "invalid form value").NewError()
	// ErrPlanForbidden is returned for a plan that the user may not begin.
	ErrPlanForbidden = message.Declare("form.plan-forbidden", "the user may not begin a plan that executes commands or sends requests").NewError()
	// ErrUnapproved is returned for a form that would give a service to a stored script without approval.
	ErrUnapproved = message.Declare("form.unapproved", "services without approval").NewError()
	// ErrChannelForbidden is returned for a form that concerns a channel outside the user's role.
	ErrChannelForbidden = message.Declare("form.channel-forbidden", "the user may not operate the channel").NewError()
)

// Failure is the data of an error page.
type Failure struct {
	Text         string // the name of a text in package i18n
	Cause        error  // nil if Text says everything
	NewerChanges []timeline.Event
	ReturnURL    string
	RoleText     string // what the user may do; set for a refusal
}

// ShowError writes an error page.
func (pw *Writer) ShowError(w http.ResponseWriter, r *http.Request, status int, text string) {
	pw.ShowErrorDetails(w, r, status, Failure{Text: text})
}

// ShowErrorDetails writes an error page with details.
func (pw *Writer) ShowErrorDetails(w http.ResponseWriter, r *http.Request, status int, f Failure) {
	v := pw.Views(r)
	if f.Text != "" {
		f.Text = v.Text(f.Text)
	}
	u, layout := auth.UserFromRequest(r), Layout{Title: v.Text("error.title"), IsRefusal: true}
	switch {
	case u.Role == auth.NoRole:
	case status == http.StatusForbidden:
		f.RoleText = describeRole(v, u)
	case status == http.StatusBadGateway && r.Method == http.MethodGet:
		layout.UpdatesURL, layout.ReloadsAfterOutage = UpdatesPath+"?page="+render.PageOutage, true
	}
	pw.Show(w, r, status, "failure", f, layout)
}

// ShowActionError writes the error page of a refused action. If the channel has changed since the user's
// page was rendered, the page lists the changes.
func (pw *Writer) ShowActionError(w http.ResponseWriter, r *http.Request, err error) {
	err = status.ExplainMissing(r.Context(), pw.store, r.PathValue("channel"), err)
	f := Failure{Text: "error.failed", Cause: err, ReturnURL: render.ChannelPath(r.PathValue("channel"))}
	status := http.StatusConflict
	moved, isMoved := errors.AsType[*release.MovedError](err)
	_, forbidden := errors.AsType[*transition.RuleError](err)
	switch {
	case isMoved:
		f.Text, f.Cause, f.NewerChanges = "error.moved", nil, pw.eventsSince(r.Context(), moved)
	case errors.Is(err, sdk.ErrConflict):
		f.Text = "error.conflict"
	case errors.Is(err, ErrChannelForbidden):
		f.Text, f.ReturnURL, status = "error.role", "/", http.StatusForbidden
	case errors.Is(err, ErrUnapproved):
		f.Text, status = "begin.unapproved", http.StatusForbidden
	case errors.Is(err, release.ErrUnchanged):
		f.Text = "error.unchanged"
	case errors.Is(err, ErrPlanForbidden):
		f.Text, f.Cause, status = "begin.barred", nil, http.StatusForbidden
	case errors.Is(err, record.ErrIllegal), errors.Is(err, record.ErrRuns), errors.Is(err, store.ErrOperatorRequired), errors.Is(err, record.ErrNoRelease), errors.Is(err, release.ErrNoReason), forbidden:
		f.Text = "error.illegal"
	case errors.Is(err, ErrBadInput):
		status = http.StatusBadRequest
	case errors.Is(err, sdk.ErrTooLarge):
		status = http.StatusRequestEntityTooLarge
	case errors.Is(err, state.ErrBusy):
		f.Text = "error.busy"
	case errors.Is(err, store.ErrNotFound):
		f.Text, status = "error.channel", http.StatusNotFound
		f.ReturnURL = "/"
	default:
		status = http.StatusBadGateway
	}
	pw.ShowErrorDetails(w, r, status, f)
}

// eventsSince returns the events of a release after the user's decision, in the words of the release's log. It
// returns nil if the release cannot be read.
func (pw *Writer) eventsSince(ctx context.Context, moved *release.MovedError) []timeline.Event {
	rec, err := release.NewRunner(pw.store).Get(ctx, moved.Channel)
	doc, docErr := pw.store.Document(ctx, moved.Channel)
	if err != nil || docErr != nil {
		return nil
	}
	t := timeline.Of(rec, timeline.Input{Now: time.Now(), Status: &store.Status{Channel: doc.Channel}})
	return slices.DeleteFunc(t.Events, func(e timeline.Event) bool { return e.Revision <= moved.At })
}

// NotFound writes the error page for an unknown path.
func (pw *Writer) NotFound(w http.ResponseWriter, r *http.Request) {
	pw.ShowError(w, r, http.StatusNotFound, "error.missing")
}
