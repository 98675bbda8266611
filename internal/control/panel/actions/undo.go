package actions

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// UndoHandler returns a channel to the rules of an earlier revision.
type UndoHandler struct {
	FormHandler
	Background *BackgroundRunner
}

// Confirm shows the confirmation page.
func (h *UndoHandler) Confirm(w http.ResponseWriter, r *http.Request) {
	if q, ok := h.newConfirmation(w, r); ok {
		h.writeConfirmation(w, r, q)
	}
}

// newConfirmation returns a confirmation with the document that the undo would publish.
func (h *UndoHandler) newConfirmation(w http.ResponseWriter, r *http.Request) (q confirmation, ok bool) {
	channel := r.PathValue("channel")
	doc, err := h.Store.Document(r.Context(), channel)
	var next *sdk.Channel
	revision, parseErr := strconv.ParseInt(r.PathValue("revision"), 10, 64)
	if err == nil && parseErr == nil {
		next, err = h.Store.Undone(r.Context(), doc, revision)
	}
	if err = errors.Join(err, parseErr); err == nil {
		err = h.checkNewMembers(r, channel, next.Services)
	}
	if err != nil {
		if r.Method == http.MethodPost {
			h.Audit.Record(r, "undo", slog.String("channel", channel), slog.Int64("revision", revision), slog.Any("error", err))
		}
		h.Writer.ShowActionError(w, r, err)
		return q, false
	}
	v := h.Writer.Views(r)
	q = confirmation{
		Channel: channel, Action: v.Text("history.undo"), Effect: v.Text("undo.effect", revision), Revision: doc.Revision, TextToType: channel, IsDangerous: true,
		DiffTitle: v.Text("undo.diff", revision),
	}
	next.Publish = doc.Publish // the comparison leaves out author and time
	if text, err := next.Document(); err == nil {
		q.Diff = render.DiffLines(status.Compare(doc.Text, text))
	}
	if rec, err := release.NewRunner(h.Store).Get(r.Context(), channel); err == nil && !rec.State.Over() {
		q.Warning = v.Text("undo.release")
	}
	return q, true
}

// Execute publishes the rules of an earlier revision again. The wait for all processes runs in
// the background; the channel's page shows its progress.
func (h *UndoHandler) Execute(w http.ResponseWriter, r *http.Request) {
	at, ok := h.readExpectedRevision(w, r)
	if !ok {
		return
	}
	q, ok := h.newConfirmation(w, r)
	if !ok {
		return
	}
	why := r.PostFormValue("why")
	if r.PostFormValue("confirm") != q.Channel {
		q.Revision, q.IsMistyped, q.Reason = at, true, why
		h.writeConfirmation(w, r, q)
		return
	}
	u := auth.UserFromRequest(r)
	revision, _ := strconv.ParseInt(r.PathValue("revision"), 10, 64)                      // newConfirmation has read it
	s := h.storeForUser(u, store.WithNote(why), store.WithDecidedOn(min(at, q.Revision))) // not a later document than the checked one
	err := h.Background.startOperation(r.Context(), &state.Operation{Channel: q.Channel, Author: u.Name, UndoRevision: revision}, s, func(ctx context.Context, s *store.Store) error {
		_, err := s.Undo(ctx, q.Channel, revision)
		return err
	})
	h.Audit.Record(r, "undo", slog.String("channel", q.Channel), slog.Int64("at", at), slog.Int64("revision", revision), slog.String("why", why), slog.Any("error", err))
	h.redirectOrShowError(w, r, q.Channel, err)
}
