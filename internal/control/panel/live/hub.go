package live

import (
	"crypto/rand"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// maxCachedPages is the largest number of pages that are kept.
	maxCachedPages = 1000
	// cachedPageLifetime is how long a page is kept up to date after its last request.
	cachedPageLifetime = time.Minute
)

// Hub contains the pages that viewers have open, by a key of type K. It is safe for concurrent use.
type Hub[K comparable] struct {
	instanceID string // distinguishes the versions of this panel from those of another process

	mu      sync.Mutex
	version int64
	pages   map[K]*cachedPage
}

// NewHub returns a hub without pages.
func NewHub[K comparable]() *Hub[K] {
	return &Hub[K]{instanceID: rand.Text(), pages: map[K]*cachedPage{}}
}

// Render renders a page, and returns its fragments and their version.
func (h *Hub[K]) Render(k K, render func() []Fragment) ([]Fragment, string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	page, _ := h.findOrAddPage(k)
	h.version++
	page.replaceFragments(render(), h.version)
	return page.fragments, h.versionText()
}

// Update renders all open pages again.
func (h *Hub[K]) Update(render func(K) []Fragment) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.version++
	maps.DeleteFunc(h.pages, func(_ K, page *cachedPage) bool { return time.Since(page.lastUsed) > cachedPageLifetime })
	for k, page := range h.pages {
		page.replaceFragments(render(k), h.version)
	}
}

// Changes returns the parts of a page that have changed since the version known, and the present version. It
// calls render only if the page is not open.
func (h *Hub[K]) Changes(k K, known string, render func() []Fragment) ([]Fragment, string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	page, isNew := h.findOrAddPage(k)
	if isNew {
		h.version++
		page.replaceFragments(render(), h.version)
	}
	instanceID, text, _ := strings.Cut(known, ".")
	version, err := strconv.ParseInt(text, 10, 64)
	if err != nil || instanceID != h.instanceID {
		version = -1 // version of another panel process: send everything
	}
	return page.fragmentsAfterVersion(version), h.versionText()
}

func (h *Hub[K]) versionText() string { return h.instanceID + "." + strconv.FormatInt(h.version, 10) }

// findOrAddPage returns the kept page, or creates it. It marks the page as used.
func (h *Hub[K]) findOrAddPage(k K) (page *cachedPage, isNew bool) {
	if page = h.pages[k]; page != nil {
		page.lastUsed = time.Now()
		return page, false
	}
	h.evictIfFull()
	page = &cachedPage{versionByFragment: map[string]int64{}, lastUsed: time.Now()}
	h.pages[k] = page
	return page, true
}

// evictIfFull drops the least recently used page if there are too many pages.
func (h *Hub[K]) evictIfFull() {
	if len(h.pages) < maxCachedPages {
		return
	}
	var oldest *cachedPage
	var oldestKey K
	for k, page := range h.pages {
		if oldest == nil || page.lastUsed.Before(oldest.lastUsed) {
			oldest, oldestKey = page, k
		}
	}
	delete(h.pages, oldestKey)
}

// cachedPage is a rendered page that several viewers share.
type cachedPage struct {
	fragments         []Fragment
	versionByFragment map[string]int64 // version of the last change, by id
	lastUsed          time.Time        // the time of the last request
}

// replaceFragments replaces the parts and gives the changed ones the version.
func (page *cachedPage) replaceFragments(parts []Fragment, version int64) {
	updated := changedFragments(page.fragments, parts)
	page.fragments = parts
	for _, f := range updated {
		page.versionByFragment[f.ID] = version
		for _, row := range f.Rows {
			page.versionByFragment[row.ID] = version
		}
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
