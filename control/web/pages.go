package web

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// livePart is the data of a page with live parts.
type livePart struct {
	Parts            map[string]template.HTML
	Channel, Service string
	May              bool // the user's role allows actions
}

// showLive writes a page with live updates.
func (p *Panel) showLive(w http.ResponseWriter, r *http.Request, k key, s *snapshot, pg page) {
	fragments, version := p.live.page(k, true, func() []fragment { return p.fragments(k, s) })
	parts := make(map[string]template.HTML, len(fragments))
	for _, f := range fragments {
		parts[f.id] = f.html
	}
	q := url.Values{"page": {k.page}, "has": {version}}
	if k.channel != "" {
		q.Set("channel", k.channel)
	}
	if k.service != "" {
		q.Set("service", k.service)
	}
	pg.Live = "/live?" + q.Encode()
	p.show(w, r, http.StatusOK, "page-"+k.page, livePart{parts, k.channel, k.service, k.role >= Operator}, pg)
}

func keyOf(r *http.Request, page string) key {
	return key{page: page, lang: languageOf(r), role: userOf(r).role}
}

// livePage streams the changes of a page.
func (p *Panel) livePage(w http.ResponseWriter, r *http.Request) {
	k := keyOf(r, r.FormValue("page"))
	k.channel, k.service = r.FormValue("channel"), r.FormValue("service")
	switch k.page {
	case pageRelease:
		// After a restart, pages may reconnect before the first poll has ended.
		isNew := since(time.Now())
		s := p.poller.get(r.Context(), func(s *snapshot) bool { return s.channel(k.channel) != nil || isNew(s) })
		if s.channel(k.channel) == nil {
			http.Error(w, "no such channel", http.StatusNotFound)
			return
		}
	case pageChannels, pageMessages, pageJobs:
		k.channel, k.service = "", ""
	default:
		http.Error(w, "no such page", http.StatusNotFound)
		return
	}
	p.stream(w, r, k)
}

func (p *Panel) channelsPage(w http.ResponseWriter, r *http.Request) {
	k := keyOf(r, pageChannels)
	p.showLive(w, r, k, p.fresh(r.Context(), k, nil), page{Title: p.views[k.lang].say("channels.title"), Here: pageChannels})
}

// trafficFor is how long the page of a channel waits for the calls between services. Its buttons must
// not wait for a slow Prometheus; the calls appear later by a live update.
const trafficFor = 500 * time.Millisecond

func (p *Panel) releasePage(w http.ResponseWriter, r *http.Request) {
	k := keyOf(r, pageRelease)
	k.channel, k.service = r.PathValue("channel"), r.PathValue("service")
	s := p.fresh(r.Context(), k, func(s *snapshot) bool {
		c := s.channel(k.channel)
		return c == nil || c.board != nil || c.problem != ""
	})
	if !s.traffic.ready() {
		ctx, cancel := context.WithTimeout(r.Context(), trafficFor)
		defer cancel()
		s = p.poller.get(ctx, func(s *snapshot) bool { return s.traffic.ready() })
	}
	if s.channel(k.channel) == nil {
		if s.problem != "" {
			p.failWith(w, r, http.StatusBadGateway, failure{Text: "error.nacos", Detail: s.problem})
			return
		}
		p.refuse(w, r, fmt.Errorf("channel %s: %w", k.channel, store.ErrNotFound))
		return
	}
	p.showLive(w, r, k, s, page{Title: k.channel, Here: pageChannels, Channel: k.channel})
}

func (p *Panel) factPage(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		k := keyOf(r, name)
		s := p.fresh(r.Context(), k, func(s *snapshot) bool {
			return name == pageMessages && s.messages.ready() || name == pageJobs && s.jobs.ready()
		})
		p.showLive(w, r, k, s, page{Title: p.views[k.lang].say(name + ".title"), Here: name})
	}
}

// historyRow is a document in the history of a channel.
type historyRow struct {
	view.Audited
	Lines   []diffLine
	Serves  string
	Present bool
	Undo    bool // the user may undo to this revision
}

// diffLine is a line of a comparison.
type diffLine struct {
	Class string // added, removed, same
	Text  string
}

type historyView struct {
	Releases []run.Summary
	Channel  string
	Abort    template.HTML
	Rows     []historyRow
	May      bool
}

func (p *Panel) historyPage(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("channel")
	doc, err := p.store.Document(r.Context(), name)
	if err != nil {
		p.refuse(w, r, err)
		return
	}
	all, err := view.History(r.Context(), p.store, name)
	releases, unlisted := run.NewRunner(p.store).Releases(r.Context(), name)
	if err := cmp.Or(err, unlisted); err != nil {
		p.failWith(w, r, http.StatusBadGateway, failure{Text: "error.nacos", Detail: view.Line(err)})
		return
	}
	v := p.views[languageOf(r)]
	out := historyView{Channel: name, May: userOf(r).role >= Admin, Releases: v.releases(releases)}
	k := keyOf(r, pageChannels)
	if c := p.fresh(r.Context(), k, nil).channel(name); c != nil {
		out.Abort = v.render("abort", v.now(k, c, p.ops.of(name)))
	}
	for _, e := range slices.Backward(all) {
		row := historyRow{Audited: e, Lines: diffLines(e.Changes()), Present: e.Revision == doc.Revision}
		if ch, err := e.Channel(); err == nil {
			row.Serves = v.serves(ch)
			_, err := store.Undo(doc.Channel, ch)
			row.Undo = err == nil && !store.SameRules(doc.Channel, ch) && out.May
		}
		out.Rows = append(out.Rows, row)
	}
	p.show(w, r, http.StatusOK, "page-history", out, page{Title: v.say("history.title", name), Here: pageChannels, Channel: name})
}
