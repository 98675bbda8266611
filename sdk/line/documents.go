package line

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// documentSet is the newest valid document of a line, with the lists that it names.
type documentSet struct {
	name             string
	document         *Line // nil: no line yet
	text             string
	lists            map[string]*condition.List // nil value: the list was read but does not exist
	isAccepted       map[string]bool            // by data ID: the newest content that has arrived was valid
	problems         map[string]error           // by data ID
	stalenessTracker follow.Lag
	hasChanged       bool // the data that selects sets for new units has changed
}

// neededDataIDs returns the data IDs of the documents to read.
func (h *documentSet) neededDataIDs() []string {
	ids := []string{DataID(h.name)}
	if h.document != nil {
		for _, name := range h.document.Gray.Channel().Lists() {
			ids = append(ids, sdk.ListDataID(name))
		}
	}
	return ids
}

// isComplete reports whether all lists were read at least once. Until then, the line cannot be
// used: a rule without its list would send units to the wrong set.
func (h *documentSet) isComplete() bool {
	return !slices.ContainsFunc(h.neededDataIDs()[1:], func(id string) bool {
		_, read := h.lists[strings.TrimPrefix(id, catalog.List)]
		return !read
	})
}

// hasCurrentList reports whether a list is valid, and no older than the index says.
func (h *documentSet) hasCurrentList(dataID string, index sdk.Index) bool {
	name := strings.TrimPrefix(dataID, catalog.List)
	return h.isAccepted[dataID] && h.lists[name] != nil && h.lists[name].Revision >= index.Lists[name]
}

func (h *documentSet) chooser() *Chooser {
	var lists []*condition.List
	for _, l := range h.lists {
		if l != nil {
			lists = append(lists, l)
		}
	}
	return NewChooser(h.document, lists...)
}

// problem returns the reasons why newer documents are not followed.
func (h *documentSet) problem() error {
	var errs []error
	for _, id := range h.neededDataIDs() {
		errs = append(errs, h.problems[id])
	}
	return errors.Join(errs...)
}

// apply checks a document that was read or pushed. An invalid document leaves the last valid one
// in force.
func (h *documentSet) apply(dataID, text string, read bool) {
	var err error
	if name, ok := strings.CutPrefix(dataID, catalog.List); ok {
		if !slices.Contains(h.neededDataIDs(), dataID) {
			return
		}
		err = h.applyList(name, text)
	} else {
		err = h.applyDocument(text)
	}
	h.isAccepted[dataID] = err == nil
	if !h.stalenessTracker.IsWithinGracePeriod(dataID, errors.Is(err, follow.ErrOlderRevision), read) {
		h.problems[dataID] = err
	}
}

func (h *documentSet) applyDocument(text string) error {
	if text == "" && h.document == nil {
		return ErrNoLine
	}
	parse := func(text string) (*Line, error) {
		l, err := Parse(text)
		if err == nil && l.Name != h.name {
			err = fmt.Errorf("the document belongs to a different series of version sets, %q", l.Name)
		}
		return l, err
	}
	next, err := follow.Next(h.document, h.text, text, parse, func(l *Line) int64 { return l.Revision })
	if err == nil && next != h.document {
		h.document, h.text, h.hasChanged = next, text, true
		named := next.Gray.Channel().Lists() // an unused list may be deleted, and return with a lower revision
		maps.DeleteFunc(h.lists, func(name string, _ *condition.List) bool { return !slices.Contains(named, name) })
	}
	return err
}

func (h *documentSet) applyList(name, text string) error {
	have := h.lists[name]
	l, err := condition.ParseList(text)
	if text == "" {
		err = errors.New("no such list")
	}
	if err == nil && l.Name != name {
		err = fmt.Errorf("the document belongs to a different list, %q", l.Name)
	}
	if err == nil && have != nil {
		if l.Revision == have.Revision && l.Equal(have) {
			return nil
		}
		err = follow.CheckRevision(have.Revision, l.Revision)
	}
	if err != nil {
		h.lists[name] = have
		return fmt.Errorf("list %s: %w", name, err)
	}
	h.lists[name], h.hasChanged = l, true
	return nil
}
