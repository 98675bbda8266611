package line

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/condition"
)

// held is the newest valid document of a line, with the lists that it names.
type held struct {
	name     string
	line     *Line // nil: no line yet
	text     string
	lists    map[string]*condition.List // nil value: the list was read but does not exist
	problems map[string]error           // by data ID
	older    map[string]time.Time       // by data ID, since when reads return an older document
	dirty    bool                       // the data that selects sets for new units has changed
}

// wanted returns the data IDs of the documents to read.
func (h *held) wanted() []string {
	ids := []string{DataID(h.name)}
	if h.line != nil {
		for _, name := range h.line.Gray.Channel().Lists() {
			ids = append(ids, sdk.ListDataID(name))
		}
	}
	return ids
}

// complete reports whether all lists were read at least once. Until then, the line cannot be
// used: a rule without its list would send units to the wrong set.
func (h *held) complete() bool {
	return !slices.ContainsFunc(h.wanted()[1:], func(id string) bool {
		_, read := h.lists[strings.TrimPrefix(id, sdk.ListPrefix)]
		return !read
	})
}

func (h *held) chooser() *Chooser {
	var lists []*condition.List
	for _, l := range h.lists {
		if l != nil {
			lists = append(lists, l)
		}
	}
	return NewChooser(h.line, lists...)
}

// problem returns the reasons why newer documents are not followed.
func (h *held) problem() error {
	var errs []error
	for _, id := range h.wanted() {
		errs = append(errs, h.problems[id])
	}
	return errors.Join(errs...)
}

// take checks a document that was read or pushed. An invalid document leaves the last valid one
// in force.
func (h *held) take(dataID, text string, read bool) {
	var err error
	if name, ok := strings.CutPrefix(dataID, sdk.ListPrefix); ok {
		if err = h.takeList(name, text); h.late(dataID, err, read) {
			return
		}
	} else {
		var next *Line
		next, err = succeed(h.name, h.line, h.text, text)
		if h.late(dataID, err, read) {
			return
		}
		if err == nil && next != h.line {
			h.line, h.text, h.dirty = next, text, true
		}
	}
	if err != nil {
		h.problems[dataID] = err
	} else {
		delete(h.problems, dataID)
	}
}

// late reports whether a document is outdated and can be ignored. Pushes can arrive late. Reads
// can also return old documents for a while, if a server lags behind.
func (h *held) late(dataID string, err error, read bool) bool {
	if !errors.Is(err, sdk.ErrGoesBack) {
		delete(h.older, dataID)
		return false
	}
	if h.older[dataID].IsZero() {
		h.older[dataID] = time.Now()
	}
	return !read || time.Since(h.older[dataID]) < lag
}

// succeed returns the line to follow after the document has changed to text.
func succeed(name string, have *Line, before, text string) (*Line, error) {
	switch {
	case text == "" && have == nil:
		return nil, ErrNoLine
	case text == "":
		return nil, fmt.Errorf("%w; keeping revision %d", sdk.ErrGone, have.Revision)
	case have != nil && text == before:
		return have, nil
	}
	next, err := Parse(text)
	switch {
	case err != nil:
		return nil, err
	case next.Name != name:
		return nil, fmt.Errorf("the document is that of line %q", next.Name)
	case have != nil && next.Revision < have.Revision:
		return nil, fmt.Errorf("%w: %d after %d", sdk.ErrGoesBack, next.Revision, have.Revision)
	case have != nil && next.Revision == have.Revision:
		return nil, fmt.Errorf("%w: %d", sdk.ErrSameRev, next.Revision)
	}
	return next, nil
}

func (h *held) takeList(name, text string) error {
	have := h.lists[name]
	l, err := condition.ParseList(text)
	if text == "" {
		err = errors.New("no such list")
	}
	if err == nil && l.Name != name {
		err = fmt.Errorf("the document is that of list %q", l.Name)
	}
	if err != nil {
		h.lists[name] = have
		return fmt.Errorf("list %s: %w", name, err)
	}
	switch {
	case have == nil || l.Revision > have.Revision:
		h.lists[name], h.dirty = l, true
	case l.Revision < have.Revision:
		return fmt.Errorf("list %s: %w: %d after %d", name, sdk.ErrGoesBack, l.Revision, have.Revision)
	case !l.Equal(have):
		return fmt.Errorf("list %s: %w: %d", name, sdk.ErrSameRev, l.Revision)
	}
	return nil
}
