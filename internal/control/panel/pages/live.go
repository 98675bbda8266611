package pages

import (
	"context"
	"html/template"
	"net/http"
	"net/url"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// LiveHandler serves the pages that update by themselves, and their changes.
type LiveHandler struct {
	Writer     *Writer
	Poller     *state.Poller
	Operations *state.Operations
	Hub        *live.Hub[render.PageKey]
	// PollInterval is the time between two polls of a visible page.
	PollInterval time.Duration
}

// RenderFragments renders the parts of a page that update by themselves.
func (l *LiveHandler) RenderFragments(k render.PageKey, s *state.Snapshot) []live.Fragment {
	return l.Writer.views[k.Lang].RenderFragments(k, s, l.Operations.ForChannel(k.Channel))
}

// UpdateOpenPages renders all open pages with a new snapshot.
func (l *LiveHandler) UpdateOpenPages(s *state.Snapshot) {
	l.Hub.Update(func(k render.PageKey) []live.Fragment { return l.RenderFragments(k, s) })
}

// recentSnapshot returns the snapshot for a page. In an outage it does not wait, because a round then lasts until
// its time limit. The page updates itself when Nacos returns.
func (l *LiveHandler) recentSnapshot(r *http.Request, k render.PageKey, isEnough func(*state.Snapshot) bool) *state.Snapshot {
	if s := l.Poller.LatestSnapshot(); s.Problem != nil {
		l.Poller.RequestSubjects(k.PollSubjects()...)
		return s
	}
	return l.Poller.RecentSnapshot(r.Context(), k.PollSubjects(), isEnough)
}

// ShowChannels shows the list of channels.
func (l *LiveHandler) ShowChannels(w http.ResponseWriter, r *http.Request) {
	k := newPageKey(r, render.PageChannels)
	l.writePage(w, r, k, l.recentSnapshot(r, k, nil), Layout{Title: l.Writer.Views(r).Text("channels.title"), NavEntry: render.PageChannels})
}

// trafficTimeout is how long the page of a channel waits for the calls between services. Its buttons must
// not wait for a slow Prometheus; the calls appear later by a live update.
const trafficTimeout = 500 * time.Millisecond

// ShowRelease shows a channel with its release, or one service of it.
func (l *LiveHandler) ShowRelease(w http.ResponseWriter, r *http.Request) {
	k := newPageKey(r, render.PageRelease)
	k.Channel, k.Service = r.PathValue("channel"), r.PathValue("service")
	isNew := state.StartedAfterTime(time.Now())
	s := l.recentSnapshot(r, k, func(s *state.Snapshot) bool {
		c := s.Channel(k.Channel)
		if c == nil {
			return isNew(s) // an earlier round misses a channel that was just created
		}
		return c.Board != nil || !c.Problem.IsZero()
	})
	if s.Problem == nil && !s.Traffic.IsReady() {
		ctx, cancel := context.WithTimeout(r.Context(), trafficTimeout)
		defer cancel()
		s = l.Poller.AwaitSnapshot(ctx, func(s *state.Snapshot) bool { return s.Traffic.IsReady() })
	}
	if s.Channel(k.Channel) == nil {
		if s.Problem != nil || s.StartedAt.IsZero() {
			l.Writer.ShowErrorDetails(w, r, http.StatusBadGateway, Failure{Text: "error.nacos", Cause: s.Problem})
			return
		}
		l.Writer.ShowActionError(w, r, message.AboutChannel.NewError(k.Channel, store.ErrNotFound))
		return
	}
	l.writePage(w, r, k, s, Layout{Title: k.Channel, NavEntry: render.PageChannels, Channel: k.Channel})
}

// ShowMessages shows the subscriptions with their consumer groups.
func (l *LiveHandler) ShowMessages(w http.ResponseWriter, r *http.Request) {
	l.showList(w, r, render.PageMessages, func(s *state.Snapshot) bool { return s.Messages.IsReady() })
}

// ShowJobs shows the jobs.
func (l *LiveHandler) ShowJobs(w http.ResponseWriter, r *http.Request) {
	l.showList(w, r, render.PageJobs, func(s *state.Snapshot) bool { return s.Jobs.IsReady() })
}

// showList shows a page of the navigation when a snapshot has its data.
func (l *LiveHandler) showList(w http.ResponseWriter, r *http.Request, page string, hasData func(*state.Snapshot) bool) {
	k := newPageKey(r, page)
	s := l.recentSnapshot(r, k, hasData)
	l.writePage(w, r, k, s, Layout{Title: l.Writer.Views(r).Text(page + ".title"), NavEntry: page})
}

// livePageData is the data of a page with live parts.
type livePageData struct {
	Fragments        map[string]template.HTML
	Channel, Service string
	MayCreate        bool // the user may create some channel
}

// writePage writes a page with live updates.
func (l *LiveHandler) writePage(w http.ResponseWriter, r *http.Request, k render.PageKey, s *state.Snapshot, layout Layout) {
	fragments, version := l.Hub.Render(k, func() []live.Fragment { return l.RenderFragments(k, s) })
	parts := make(map[string]template.HTML, len(fragments))
	for _, f := range fragments {
		parts[f.ID] = f.HTML
	}
	q := url.Values{"page": {k.Page}, "has": {version}}
	if k.Channel != "" {
		q.Set("channel", k.Channel)
	}
	if k.Service != "" {
		q.Set("service", k.Service)
	}
	layout.UpdatesURL = UpdatesPath + "?" + q.Encode()
	l.Writer.Show(w, r, http.StatusOK, "page-"+k.Page, livePageData{parts, k.Channel, k.Service, auth.UserFromRequest(r).MayOperateAnyChannel()}, layout)
}

func newPageKey(r *http.Request, page string) render.PageKey {
	return render.PageKey{Page: page, Lang: i18n.RequestLanguage(r), Role: auth.RoleFromRequest(r)}
}
