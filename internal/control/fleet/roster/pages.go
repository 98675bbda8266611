package roster

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// A large roster has several pages. Each is a valid roster with the processes whose ranks select it, so that
// writers can merge page by page. The number of pages is a power of two and never falls during a release. When it
// grows, processes move only to higher pages. Those are written first, so an interrupted write loses no process.

// maxPages is enough for 100,000 processes.
const maxPages = 256

// page returns one of count pages.
func (d *Document) page(i, count int) *Document {
	p := &Document{APIVersion: d.APIVersion, Channel: d.Channel, Revision: d.Revision, Began: d.Began, Processes: map[string][]Process{}}
	for key, list := range d.Processes {
		for _, process := range list {
			if outcome.Rank(process.Boot)%count == i {
				p.Processes[key] = append(p.Processes[key], process)
			} else if i == 0 {
				p.Unkept++
			}
		}
	}
	for _, death := range d.Dead {
		if outcome.Rank(death.Boot)%count == i {
			p.Dead = append(p.Dead, death)
		} else if i == 0 {
			p.Unkept++
		}
	}
	return p
}

// neededPages returns a number of pages that are all small enough, and at least the present number.
func (d *Document) neededPages(present int) int {
	count := 1
	for i := 0; i < count && count < maxPages; i++ {
		if count < present || d.page(i, count).maxBytes() > documents.MaxStoredBytes {
			count, i = 2*count, -1
		}
	}
	return count
}

// maxBytes returns an upper bound of the size of the text.
func (d *Document) maxBytes() int {
	const headerBytes, keyBytes, entryBytes = 500, 8, 90
	size := headerBytes
	for key, list := range d.Processes {
		size += keyBytes + len(key)
		for _, p := range list {
			size += entryBytes + len(p.Boot) + len(p.Host)
		}
	}
	for _, death := range d.Dead {
		size += entryBytes + len(death.Boot) + 2*len(death.By+death.Reason)
	}
	return size
}

// PageCache keeps the pages that were read last, because each step reads the roster. Callers must not change its
// results. The zero value is ready for concurrent use.
type PageCache struct {
	pages documents.ParseCache[*Document]
}

func (c *PageCache) parse(id, channel, text string) (*Document, error) {
	return c.pages.Parse(id, text, func(text string) (*Document, error) { return parse(channel, text) })
}

// Complete returns the roster that begins with the result of [PageCache.Load]. first may be nil.
func (c *PageCache) Complete(ctx context.Context, docs documents.Client, first *Document) (*Document, error) {
	if first == nil || first.Unkept == 0 {
		return first, nil
	}
	all := *first
	all.Processes = map[string][]Process{}
	maps.Copy(all.Processes, first.Processes)
	for all.pageCount = 1; all.pageCount < maxPages; all.pageCount++ {
		id := documents.PageID(catalog.Roster+first.Channel, all.pageCount)
		text, err := docs.Load(ctx, id)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, textRosterUnread.NewError(first.Channel, err)
		}
		page, err := c.parse(id, first.Channel, text)
		if err != nil {
			docs.Warn(message.OfError(err)) // the next write replaces the page
			continue
		}
		if page == nil || page.Began != first.Began {
			break
		}
		for key, list := range page.Processes {
			all.Processes[key] = slices.Concat(all.Processes[key], list)
		}
		all.Dead, all.Unkept = slices.Concat(all.Dead, page.Dead), 0
	}
	all.sort()
	return &all, nil
}

// sort sorts processes and deaths by boot ID, and removes those that two pages have had.
func (d *Document) sort() {
	for key, list := range d.Processes {
		list = slices.SortedFunc(slices.Values(list), func(a, b Process) int { return cmp.Compare(a.Boot, b.Boot) })
		d.Processes[key] = slices.CompactFunc(list, func(a, b Process) bool { return a.Boot == b.Boot })
	}
	dead := slices.SortedFunc(slices.Values(d.Dead), func(a, b Death) int { return cmp.Compare(a.Boot, b.Boot) })
	d.Dead = slices.CompactFunc(dead, func(a, b Death) bool { return a.Boot == b.Boot })
}
