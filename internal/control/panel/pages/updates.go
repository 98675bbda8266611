package pages

import (
	"encoding/json"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
)

// UpdatesPath is the path at which open pages poll for their changes.
const UpdatesPath = "/live"

// pageUpdate is the answer to a poll.
type pageUpdate struct {
	Version          string          `json:"version"` // the next poll sends it as the parameter "has"
	Parts            []live.Fragment `json:"parts,omitempty"`
	IsOutage         bool            `json:"isOutage,omitempty"`
	NextMilliseconds int64           `json:"nextMilliseconds"` // the time until the next poll
}

// SendUpdate sends the changes of a page since the version that the browser has.
//
// It must never wait. A browser opens at most six connections to a host for all its tabs, so six waiting requests
// would block each click.
func (l *LiveHandler) SendUpdate(w http.ResponseWriter, r *http.Request) {
	k := newPageKey(r, r.FormValue("page"))
	switch k.Page {
	case render.PageRelease:
		k.Channel, k.Service = r.FormValue("channel"), r.FormValue("service")
	case render.PageChannels, render.PageMessages, render.PageJobs, render.PageOutage:
	default:
		http.Error(w, "no such page", http.StatusNotFound)
		return
	}
	k.Role = auth.UserFromRequest(r).RoleIn(k.Channel)
	l.Poller.RequestSubjects(k.PollSubjects()...)
	s := l.Poller.LatestSnapshot()
	u := pageUpdate{Version: r.FormValue("has"), IsOutage: s.Problem != nil, NextMilliseconds: l.PollInterval.Milliseconds()}
	switch {
	case s.StartedAt.IsZero(): // after a restart, the page keeps its content until the first round has ended
	case k.Page == render.PageRelease && !u.IsOutage && s.Channel(k.Channel) == nil:
		http.Error(w, "no such channel", http.StatusNotFound)
		return
	default:
		u.Parts, u.Version = l.Hub.Changes(k, u.Version, func() []live.Fragment { return l.RenderFragments(k, l.Poller.LatestSnapshot()) })
	}
	w.Header().Set("Content-Type", "application/json")
	out := json.NewEncoder(w)
	out.SetEscapeHTML(false) // only the panel's own script uses it
	_ = out.Encode(u)        // the client may have disconnected
}
