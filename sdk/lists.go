package sdk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
)

// ListDataID returns the name of a list's document.
func ListDataID(list string) string { return catalog.List + list }

// Lists returns the sorted names of the lists that the channel's rules use.
func (c *Channel) Lists() []string {
	names := map[string]bool{}
	for i := range c.Entry {
		collectListNames(c.Entry[i].When, names)
	}
	for i := range c.Rings {
		if c.Rings[i].List != "" {
			names[c.Rings[i].List] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// ListsOf returns the sorted names of the lists that the conditions use.
func ListsOf(when []condition.Condition) []string {
	names := map[string]bool{}
	collectListNames(when, names)
	return slices.Sorted(maps.Keys(names))
}

func collectListNames(when []condition.Condition, into map[string]bool) {
	walkConditions(when, func(q *condition.Condition) {
		if q.List != "" {
			into[q.List] = true
		}
	})
}

// listState is the state of a list. lastValid is the last valid version; it stays in use if a later one
// is invalid.
type listState struct {
	lastValid         *condition.List
	problem           error
	attemptedRevision int64 // revision of the list in the index when the list was last loaded
}

func (s *ruleState) list(name string) *listState {
	h := s.lists[name]
	if h == nil {
		h = &listState{}
		s.lists[name] = h
	}
	return h
}

// setListProblem records why a list cannot be read.
func (s *ruleState) setListProblem(name string, err error) { s.setProblem(&s.list(name).problem, err) }

// setList checks the document of a list and keeps it if it is valid.
func (s *ruleState) setList(name, text string) {
	h := s.list(name)
	l, err := parseListUpdate(name, text, h.lastValid)
	switch {
	case err != nil:
		s.setProblem(&h.problem, err)
	case l != h.lastValid:
		h.lastValid, h.problem = l, nil
		s.version++
	case h.problem != nil:
		h.problem = nil
		s.version++
	}
}

func parseListUpdate(name, text string, have *condition.List) (*condition.List, error) {
	if text == "" {
		return nil, follow.ErrGone
	}
	l, err := condition.ParseList(text)
	if err != nil {
		return nil, err
	}
	if l.Name != name {
		return nil, fmt.Errorf("%w: %q", ErrWrongName, l.Name)
	}
	if have == nil {
		return l, nil
	}
	if l.Equal(have) {
		return have, nil
	}
	if err := follow.CheckRevision(have.Revision, l.Revision); err != nil {
		return nil, err
	}
	return l, nil
}

// usedLists returns the lists that the current rules use, without those that the process cannot need. A list can take
// more memory than the rest of a small service.
func (s *ruleState) usedLists() map[string]bool {
	names := map[string]bool{}
	for _, l := range s.index.lastValid.Lanes {
		collectListNames(l.When, names)
	}
	for _, h := range s.channels {
		if h.lastValid == nil || !h.lastValid.IsActive() || !h.lastValid.Concerns(s.service) && !s.listDemand.IsRaised() {
			continue
		}
		for _, name := range h.lastValid.Lists() {
			names[name] = true
		}
	}
	return names
}

// outdatedLists returns the lists to load: those that were not loaded since the index named their
// revision and, on a poll, those with a problem. It drops lists that the rules no longer use.
func (s *ruleState) outdatedLists(poll bool) (names []string) {
	wanted := s.usedLists()
	for name := range s.lists {
		if !wanted[name] {
			delete(s.lists, name)
			s.version++
		}
	}
	for name := range wanted {
		h, rev := s.lists[name], s.index.lastValid.Lists[name]
		if h == nil || poll && h.problem != nil || h.attemptedRevision < rev && (h.lastValid == nil || h.lastValid.Revision < rev) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// withLists adds the lists and their problems to a snapshot.
func (s *ruleState) withLists(r *Rules) *Rules {
	if len(s.lists) == 0 {
		return r
	}
	var all []*condition.List
	for _, name := range slices.Sorted(maps.Keys(s.lists)) {
		h := s.lists[name]
		if h.lastValid != nil {
			all = append(all, h.lastValid)
		}
		if h.problem != nil {
			r.inputProblems = append(slices.Clip(r.inputProblems), Problem{Err: message.AboutList.NewError(name, h.problem)})
		}
	}
	return r.WithLists(all...)
}

// readLists loads the outdated lists that the rules use, and watches them. If a list cannot
// be read, the next poll tries again; this delays nothing else.
func (c *Client) readLists(ctx context.Context, poll bool) {
	for _, name := range c.state.outdatedLists(poll) {
		text, err := c.loadDocument(ctx, ListDataID(name))
		c.follower.Watch(ListDataID(name)) // before the read, the watch would download the list too
		if err != nil {
			c.state.setListProblem(name, err)
			continue
		}
		c.state.setList(name, text)
		c.state.lists[name].attemptedRevision = c.state.index.lastValid.Lists[name]
	}
}

// applyLists applies the pushed lists.
func (s *ruleState) applyLists(inbox map[string][]string) {
	for dataID, texts := range inbox {
		if name, ok := strings.CutPrefix(dataID, catalog.List); ok && s.lists[name] != nil {
			s.setList(name, texts[len(texts)-1])
		}
	}
}
