package actions

import (
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// OverrideHandler disables a gate for the current step of a release.
type OverrideHandler struct{ FormHandler }

// Confirm shows the page that asks for the reason.
func (h *OverrideHandler) Confirm(w http.ResponseWriter, r *http.Request) {
	channel, gate := r.PathValue("channel"), r.PathValue("gate")
	rec, err := release.NewRunner(h.Store).Get(r.Context(), channel)
	if err == nil && !slices.Contains(rec.Gates(), gate) {
		err = record.ErrIllegal
	}
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	v := h.Writer.Views(r)
	h.writeConfirmation(w, r, confirmation{Channel: channel, Action: v.Text("say.override"), Effect: v.Text("effect.override", gate), Revision: rec.Revision, NeedsReason: true})
}

// Execute overrides the gate.
func (h *OverrideHandler) Execute(w http.ResponseWriter, r *http.Request) {
	at, ok := h.readExpectedRevision(w, r)
	if !ok {
		return
	}
	channel, gate, why := r.PathValue("channel"), r.PathValue("gate"), strings.TrimSpace(r.PostFormValue("why"))
	u := auth.UserFromRequest(r)
	_, err := release.NewRunner(h.storeForUser(u), release.WithAuthor(u.Name), release.WithDecidedOn(at)).Override(r.Context(), channel, gate, why)
	h.Audit.Record(r, "override", slog.String("channel", channel), slog.String("gate", gate), slog.String("why", why), slog.Any("error", err))
	h.redirectOrShowError(w, r, channel, err)
}
