package pages

import (
	"cmp"
	"html/template"
	"net/http"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
)

// HistoryHandler serves the earlier documents and releases of a channel.
type HistoryHandler struct {
	Writer     *Writer
	Store      *store.Store
	Poller     *state.Poller
	Operations *state.Operations
}

// historyRow is a document in the history of a channel.
type historyRow struct {
	status.Audited
	Diff      []render.DiffLine
	ShareText string
	IsCurrent bool
	MayUndo   bool // the user may undo to this revision
}

type historyView struct {
	Releases    []releaseRow
	Channel     string
	AbortButton template.HTML
	Rows        []historyRow
}

// Show shows the history of a channel.
func (h *HistoryHandler) Show(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("channel")
	doc, err := h.Store.Document(r.Context(), name)
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	all, err := status.History(r.Context(), h.Store, name)
	releases, listErr := status.ReadReleases(r.Context(), h.Store, time.Time{}, name)
	if err := cmp.Or(err, listErr); err != nil {
		h.Writer.ShowErrorDetails(w, r, http.StatusBadGateway, Failure{Text: "error.nacos", Cause: err})
		return
	}
	v := h.Writer.Views(r)
	out := historyView{Channel: name, Releases: newReleaseRows(v, name, releases)}
	k := newPageKey(r, render.PageChannels)
	if c := h.Poller.RecentSnapshot(r.Context(), k.PollSubjects(), nil).Channel(name); c != nil {
		out.AbortButton = v.AbortButton(k.Role, c, h.Operations.ForChannel(name))
	}
	for _, e := range slices.Backward(all) {
		row := historyRow{Audited: e, Diff: render.DiffLines(e.Changes()), IsCurrent: e.Revision == doc.Revision}
		if ch, err := e.Channel(); err == nil {
			row.ShareText = v.ShareText(ch)
			_, err := transition.Undo(doc.Channel, ch)
			row.MayUndo = err == nil && !transition.HaveSameRules(doc.Channel, ch) && k.Role >= auth.Admin
		}
		out.Rows = append(out.Rows, row)
	}
	h.Writer.Show(w, r, http.StatusOK, "page-history", out, Layout{Title: v.Text("history.title", name), NavEntry: render.PageChannels, Channel: name})
}
