package web

import (
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// fragment is a part of a page with live updates: the HTML element with the id.
type fragment struct {
	id   string
	html template.HTML
	// rows are elements within the fragment. If only rows differ, viewers receive only these.
	rows  []fragment
	frame template.HTML // the element without its rows
}

// topic is a rendered page that several viewers share.
type topic struct {
	key     key
	parts   []fragment
	changed map[string]int64 // version of the last change, by id
	viewers map[*viewer]bool
	used    time.Time // the time of the last request
}

// viewer is one stream. For each part it keeps only the newest pending change.
type viewer struct {
	mu      sync.Mutex
	pending map[string]parcel
	next    int
	version int64
	ready   chan struct{}
}

// parcel is a changed part that a viewer has not received yet.
type parcel struct {
	order int
	ID    string        `json:"id"`
	HTML  template.HTML `json:"html"`
}

const (
	// maxTopics is the largest number of pages that are kept.
	maxTopics = 200
	// maxViewers is the largest number of streams.
	maxViewers = 1000
	// keepTopic is how long a page without viewers is kept up to date after its last request, so
	// that a browser can load it and then open its stream.
	keepTopic = time.Minute
	// heartbeat is the time between two empty events. They keep proxies from closing the stream,
	// and detect streams that are closed.
	heartbeat = 15 * time.Second
	// writeLimit is the write timeout of a stream.
	writeLimit = 10 * time.Second
)

// live contains the pages that viewers have open.
type live struct {
	epoch string // distinguishes the versions of this panel from those of another process

	mu      sync.Mutex
	version int64
	topics  map[key]*topic
	viewers int
}

func newLive() *live {
	return &live{epoch: strconv.FormatUint(rand.Uint64(), 36), topics: map[key]*topic{}}
}

// page returns the parts of a page and their version. It calls render if the page is not kept yet,
// or if fresh is set.
func (l *live) page(k key, fresh bool, render func() []fragment) ([]fragment, string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t, made := l.topic(k)
	fresh = fresh || made
	t.used = time.Now()
	if fresh {
		l.version++
		t.take(render(), l.version)
	}
	return t.parts, l.epoch + "." + strconv.FormatInt(l.version, 10)
}

// topic returns the kept page, or creates it.
func (l *live) topic(k key) (t *topic, made bool) {
	if t = l.topics[k]; t != nil {
		return t, false
	}
	l.shrink()
	t = &topic{key: k, changed: map[string]int64{}, viewers: map[*viewer]bool{}}
	l.topics[k] = t
	return t, true
}

// shrink drops the least recently used page without viewers if there are too many pages.
func (l *live) shrink() {
	if len(l.topics) < maxTopics {
		return
	}
	var oldest *topic
	for _, t := range l.topics {
		if len(t.viewers) == 0 && (oldest == nil || t.used.Before(oldest.used)) {
			oldest = t
		}
	}
	if oldest != nil {
		delete(l.topics, oldest.key)
	}
}

// update renders all pages again and sends the changes to their viewers.
func (l *live) update(render func(*topic) []fragment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.version++
	now := time.Now()
	maps.DeleteFunc(l.topics, func(_ key, t *topic) bool { return len(t.viewers) == 0 && now.Sub(t.used) > keepTopic })
	for _, t := range l.topics {
		t.take(render(t), l.version)
	}
}

// take replaces the parts and sends the changes to the viewers.
func (t *topic) take(parts []fragment, version int64) {
	updated := difference(t.parts, parts)
	t.parts = parts
	for _, f := range updated {
		t.changed[f.id] = version
		for _, row := range f.rows {
			t.changed[row.id] = version
		}
	}
	if len(updated) == 0 {
		return
	}
	for v := range t.viewers {
		v.give(updated, version)
	}
}

// difference returns the parts that have changed between before and after.
func difference(before, after []fragment) (updated []fragment) {
	was := map[string]*fragment{}
	for i := range before {
		was[before[i].id] = &before[i]
	}
	for _, f := range after {
		old := was[f.id]
		switch {
		case old == nil, old.frame != f.frame, !slices.EqualFunc(old.rows, f.rows, func(a, b fragment) bool { return a.id == b.id }):
			updated = append(updated, f)
		case len(f.rows) == 0:
			if old.html != f.html {
				updated = append(updated, f)
			}
		default:
			for i, row := range f.rows {
				if row.html != old.rows[i].html {
					updated = append(updated, row)
				}
			}
		}
	}
	return updated
}

func (v *viewer) give(updated []fragment, version int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, f := range updated {
		for _, row := range f.rows { // the part contains them
			delete(v.pending, row.id)
		}
		v.next++
		v.pending[f.id] = parcel{v.next, f.id, f.html}
	}
	v.version = version
	select {
	case v.ready <- struct{}{}:
	default:
	}
}

// join adds a viewer and returns it. has is the version of the page in the browser: the viewer
// first receives all changes since that version. join returns nil if there are too many viewers.
func (l *live) join(k key, has string, render func() []fragment) *viewer {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.viewers >= maxViewers {
		return nil
	}
	v := &viewer{pending: map[string]parcel{}, ready: make(chan struct{}, 1)}
	t, made := l.topic(k)
	if made {
		t.take(render(), l.version)
	}
	epoch, text, _ := strings.Cut(has, ".")
	version, err := strconv.ParseInt(text, 10, 64)
	if err != nil || epoch != l.epoch {
		version = -1 // version of another panel process: send everything
	}
	if missed := t.since(version); len(missed) > 0 {
		v.give(missed, l.version)
	}
	l.viewers++
	t.viewers[v], t.used = true, time.Now()
	return v
}

// since returns the parts that have changed after a version.
func (t *topic) since(version int64) (missed []fragment) {
	for _, f := range t.parts {
		if t.changed[f.id] > version {
			missed = append(missed, f)
			continue
		}
		for _, row := range f.rows {
			if t.changed[row.id] > version {
				missed = append(missed, row)
			}
		}
	}
	return missed
}

func (l *live) leave(k key, v *viewer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.viewers--
	if t := l.topics[k]; t != nil {
		delete(t.viewers, v)
		t.used = time.Now()
	}
}

// stream writes changes until the viewer disconnects or the panel closes.
func (p *Panel) stream(w http.ResponseWriter, r *http.Request, k key) {
	has := r.FormValue("has")
	if last := r.Header.Get("Last-Event-ID"); last != "" {
		has = last
	}
	v := p.live.join(k, has, func() []fragment { return p.fragments(k, p.poller.latest()) })
	if v == nil {
		http.Error(w, "too many viewers", http.StatusServiceUnavailable)
		return
	}
	defer p.live.leave(k, v)
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	out := http.NewResponseController(w)
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	for text := ": hello\n\n"; ; {
		_ = out.SetWriteDeadline(time.Now().Add(writeLimit)) // response recorders have none
		if _, err := w.Write([]byte(text)); err != nil {
			return
		}
		if err := out.Flush(); err != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-p.ctx.Done():
			return
		case <-beat.C:
			text = ": \n\n"
		case <-v.ready:
			text = v.event(p.live.epoch)
		}
		for _, subject := range k.subjects() {
			p.poller.want(subject)
		}
	}
}

// event returns the pending parts as one event.
func (v *viewer) event(epoch string) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	parcels := slices.SortedFunc(maps.Values(v.pending), func(a, b parcel) int { return a.order - b.order })
	clear(v.pending)
	var b strings.Builder
	fmt.Fprintf(&b, "id: %s.%d\nevent: parts\ndata: ", epoch, v.version)
	enc := json.NewEncoder(&b) // ends the line
	enc.SetEscapeHTML(false)   // only the panel's own script uses it
	_ = enc.Encode(parcels)    // strings always encode to JSON
	b.WriteByte('\n')
	return b.String()
}
