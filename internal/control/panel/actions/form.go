package actions

import (
	"context"
	"net/http"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// FormHandler contains what the handlers of all actions need.
type FormHandler struct {
	Store  *store.Store
	Writer *pages.Writer
	Poller *state.Poller
	Audit  auth.AuditLog
}

// confirmation is the data of a page that asks before an action. It carries the revision on which the user decided.
type confirmation struct {
	Channel              string
	Action               string // the action
	Effect               string
	Warning              string
	Health               render.HealthView
	Revision             int64
	TextToType           string // the text to type; "": none
	IsMistyped           bool   // the typed text differs
	NeedsReason          bool   // a reason is required
	Reason               string
	Diff                 []render.DiffLine
	DiffTitle            string
	IsDangerous          bool
	AcceptsNewerRevision bool // the action also works if the release has continued since
}

func (h FormHandler) writeConfirmation(w http.ResponseWriter, r *http.Request, q confirmation) {
	v := h.Writer.Views(r)
	status := http.StatusOK
	if q.IsMistyped {
		status = http.StatusUnprocessableEntity
	}
	h.Writer.Show(w, r, status, "page-question", q, pages.Layout{Title: v.Text("confirm.title", q.Action, q.Channel), NavEntry: render.PageChannels, Channel: q.Channel})
}

// readExpectedRevision returns the revision on which the user of a form decided. If the form has
// none, it writes an error page.
func (h FormHandler) readExpectedRevision(w http.ResponseWriter, r *http.Request) (at int64, ok bool) {
	at, err := strconv.ParseInt(r.PostFormValue("at"), 10, 64)
	if err != nil || at <= 0 {
		h.Writer.ShowError(w, r, http.StatusBadRequest, "error.moved")
		return 0, false
	}
	return at, true
}

// storeForUser returns a store that publishes in the user's name.
func (h FormHandler) storeForUser(u auth.User, opts ...store.Option) *store.Store {
	return h.Store.With(append([]store.Option{store.WithAuthor(u.Name)}, opts...)...)
}

// redirectOrShowError redirects to the channel's page after an action, or shows why it was refused.
func (h FormHandler) redirectOrShowError(w http.ResponseWriter, r *http.Request, channel string, err error) {
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	h.Poller.Refresh(r.Context())
	http.Redirect(w, r, render.ChannelPath(channel), http.StatusSeeOther) //nolint:gosec // a path of the panel, with the name escaped
}

// currentHealth returns the verdict for a confirmation page. It waits a short time for a new one.
func (h FormHandler) currentHealth(ctx context.Context, v *render.Views, channel string) render.HealthView {
	if c := h.Poller.Refresh(ctx).Channel(channel); c != nil {
		return v.Health(c)
	}
	return render.HealthView{}
}
