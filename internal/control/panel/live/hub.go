package live

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

const (
	// maxCachedPages is the largest number of pages that are kept.
	maxCachedPages = 200
	// maxViewers is the largest number of streams.
	maxViewers = 1000
	// cachedPageLifetime is how long a page without viewers is kept up to date after its last request, so
	// that a browser can load it and then open its stream.
	cachedPageLifetime = time.Minute
)

// Hub contains the pages that viewers have open, by a key of type K. It is safe for concurrent use.
type Hub[K comparable] struct {
	instanceID string // distinguishes the versions of this panel from those of another process

	mu          sync.Mutex
	version     int64
	pages       map[K]*cachedPage
	viewerCount int
}

// NewHub returns a hub without pages.
func NewHub[K comparable]() *Hub[K] {
	return &Hub[K]{instanceID: strconv.FormatUint(rand.Uint64(), 36), pages: map[K]*cachedPage{}}
}

// Render renders a page, sends the changes to its viewers, and returns its fragments and their
// version.
func (h *Hub[K]) Render(k K, render func() []Fragment) ([]Fragment, string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	page, _ := h.findOrAddPage(k)
	page.lastUsed = time.Now()
	h.version++
	page.replaceFragments(render(), h.version)
	return page.fragments, h.instanceID + "." + strconv.FormatInt(h.version, 10)
}

// Update renders all pages again and sends the changes to their viewers.
func (h *Hub[K]) Update(render func(K) []Fragment) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.version++
	now := time.Now()
	maps.DeleteFunc(h.pages, func(_ K, page *cachedPage) bool {
		return len(page.viewers) == 0 && now.Sub(page.lastUsed) > cachedPageLifetime
	})
	for k, page := range h.pages {
		page.replaceFragments(render(k), h.version)
	}
}

// AddViewer adds a viewer and returns it. known is the version of the page in the browser: the viewer
// first receives all changes since that version. Join returns nil if there are too many viewers.
func (h *Hub[K]) AddViewer(k K, known string, render func() []Fragment) *Viewer {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.viewerCount >= maxViewers {
		return nil
	}
	v := &Viewer{pendingUpdates: map[string]pendingUpdate{}, ready: wake.NewSignal(), hubInstanceID: h.instanceID}
	page, isNew := h.findOrAddPage(k)
	if isNew {
		page.replaceFragments(render(), h.version)
	}
	epoch, text, _ := strings.Cut(known, ".")
	version, err := strconv.ParseInt(text, 10, 64)
	if err != nil || epoch != h.instanceID {
		version = -1 // version of another panel process: send everything
	}
	if missed := page.fragmentsAfterVersion(version); len(missed) > 0 {
		v.enqueue(missed, h.version)
	}
	h.viewerCount++
	page.viewers[v], page.lastUsed = true, time.Now()
	return v
}

// RemoveViewer removes a viewer that [Hub.AddViewer] has returned.
func (h *Hub[K]) RemoveViewer(k K, v *Viewer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.viewerCount--
	if page := h.pages[k]; page != nil {
		delete(page.viewers, v)
		page.lastUsed = time.Now()
	}
}

// ViewerCount returns the number of viewers of all pages.
func (h *Hub[K]) ViewerCount() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.viewerCount
}

// findOrAddPage returns the kept page, or creates it.
func (h *Hub[K]) findOrAddPage(k K) (page *cachedPage, isNew bool) {
	if page = h.pages[k]; page != nil {
		return page, false
	}
	h.evictIfFull()
	page = &cachedPage{versionByFragment: map[string]int64{}, viewers: map[*Viewer]bool{}}
	h.pages[k] = page
	return page, true
}

// evictIfFull drops the least recently used page without viewers if there are too many pages.
func (h *Hub[K]) evictIfFull() {
	if len(h.pages) < maxCachedPages {
		return
	}
	var oldest *cachedPage
	var oldestKey K
	for k, page := range h.pages {
		if len(page.viewers) == 0 && (oldest == nil || page.lastUsed.Before(oldest.lastUsed)) {
			oldest, oldestKey = page, k
		}
	}
	if oldest != nil {
		delete(h.pages, oldestKey)
	}
}

// cachedPage is a rendered page that several viewers share.
type cachedPage struct {
	fragments         []Fragment
	versionByFragment map[string]int64 // version of the last change, by id
	viewers           map[*Viewer]bool
	lastUsed          time.Time // the time of the last request
}

// replaceFragments replaces the parts and sends the changes to the viewers.
func (page *cachedPage) replaceFragments(parts []Fragment, version int64) {
	updated := changedFragments(page.fragments, parts)
	page.fragments = parts
	for _, f := range updated {
		page.versionByFragment[f.ID] = version
		for _, row := range f.Rows {
			page.versionByFragment[row.ID] = version
		}
	}
	if len(updated) == 0 {
		return
	}
	for v := range page.viewers {
		v.enqueue(updated, version)
	}
}

// fragmentsAfterVersion returns the parts that have changed after a version.
func (page *cachedPage) fragmentsAfterVersion(version int64) (missed []Fragment) {
	for _, f := range page.fragments {
		if page.versionByFragment[f.ID] > version {
			missed = append(missed, f)
			continue
		}
		for _, row := range f.Rows {
			if page.versionByFragment[row.ID] > version {
				missed = append(missed, row)
			}
		}
	}
	return missed
}
