package pages

import (
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
)

const (
	// keepAliveInterval is the time between two empty events. They keep proxies from closing the
	// stream, and detect streams that are closed.
	keepAliveInterval = 15 * time.Second
	// writeTimeout limits each write to a stream.
	writeTimeout = 10 * time.Second
)

// Stream sends the changes of a page as server-sent events.
func (l *LiveHandler) Stream(w http.ResponseWriter, r *http.Request) {
	k := newPageKey(r, r.FormValue("page"))
	k.Channel, k.Service = r.FormValue("channel"), r.FormValue("service")
	switch k.Page {
	case render.PageRelease:
		// After a restart, pages may reconnect before the first poll has ended.
		isNew := state.StartedAfterTime(time.Now())
		s := l.Poller.AwaitSnapshot(r.Context(), func(s *state.Snapshot) bool { return s.Channel(k.Channel) != nil || isNew(s) })
		if s.Channel(k.Channel) == nil {
			http.Error(w, "no such channel", http.StatusNotFound)
			return
		}
	case render.PageChannels, render.PageMessages, render.PageJobs:
		k.Channel, k.Service = "", ""
	default:
		http.Error(w, "no such page", http.StatusNotFound)
		return
	}
	k.Role = auth.UserFromRequest(r).RoleIn(k.Channel)
	l.writeEvents(w, r, k)
}

// writeEvents writes changes until the viewer disconnects or the panel closes.
func (l *LiveHandler) writeEvents(w http.ResponseWriter, r *http.Request, k render.PageKey) {
	has := r.FormValue("has")
	if last := r.Header.Get("Last-Event-ID"); last != "" {
		has = last
	}
	v := l.Hub.AddViewer(k, has, func() []live.Fragment { return l.RenderFragments(k, l.Poller.LatestSnapshot()) })
	if v == nil {
		http.Error(w, "the panel has too many open pages; try again later", http.StatusServiceUnavailable)
		return
	}
	defer l.Hub.RemoveViewer(k, v)
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	out := http.NewResponseController(w)
	keepAlive := time.NewTicker(keepAliveInterval)
	defer keepAlive.Stop()
	for text := ": hello\n\n"; ; {
		_ = out.SetWriteDeadline(time.Now().Add(writeTimeout)) // response recorders have none
		if _, err := w.Write([]byte(text)); err != nil {       //nolint:gosec // an event stream of fragments that html/template has escaped
			return
		}
		if err := out.Flush(); err != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-l.Closed:
			return
		case <-keepAlive.C:
			text = ": \n\n"
		case <-v.Ready():
			text = v.TakeEvent()
		}
		l.Poller.RequestSubjects(k.PollSubjects()...)
	}
}
