package sdk

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/follow"
)

// Errors of documents that are well-formed but must not be followed.
var (
	ErrGoesBack  = follow.ErrGoesBack // the revision is lower than that of the followed document
	ErrSameRev   = follow.ErrSameRev  // the content has changed, but the revision has not
	ErrGone      = follow.ErrGone     // the document does not exist
	ErrWrongName = errors.New("document names another channel")
	errUnlisted  = errors.New("active, but not in the index")
)

// ruleState checks documents as they arrive and keeps the last good version of each. It does no
// I/O, reads no clock, and is owned by the client's run loop. The final state does not depend on
// the order in which documents arrive, except that a revision never decreases.
type ruleState struct {
	index     indexState
	indexRead bool // the source has answered, even if there is no index
	channels  map[string]*channelState
	lists     map[string]*listState // lists that the rules refer to
	fallback  *lastGood             // replaces a document that is invalid when it is read first
	version   int                   // increases with each change
}

type indexState struct {
	good    Index
	text    string
	problem error
	before  string // the index that the source had before the start of the process; "": unknown
}

type channelState struct {
	good      *Channel
	text      string
	hash      string
	problem   error
	tried     int64 // revision of the channel in the index when its document was last loaded
	stale     bool  // good comes from the last-good file; the source has not confirmed it in this process
	isResumed bool  // good comes from the present source, before the start of the process
}

func newRuleState(fallback *lastGood) *ruleState {
	return &ruleState{channels: map[string]*channelState{}, lists: map[string]*listState{}, fallback: fallback}
}

// setIndex checks the index document and keeps it if it is valid.
func (s *ruleState) setIndex(text string) {
	s.indexRead = true
	h := &s.index
	if text == "" && h.text == "" && h.before != "" {
		s.setProblem(&h.problem, ErrGone)
		return
	}
	if text == h.text && h.problem == nil {
		return
	}
	ix, err := nextIndex(text, h)
	if err != nil {
		s.setProblem(&h.problem, err)
		if h.text == "" && s.fallback != nil && text != "" {
			if ix, err := ParseIndex(s.fallback.Index); err == nil {
				h.good, h.text = *ix, s.fallback.Index
				s.version++
			}
		}
		return
	}
	h.good, h.text, h.problem = *ix, text, nil
	s.version++
	s.forgetUnlisted()
}

// setProblem records a problem. The version increases only if the problem is a different one.
func (s *ruleState) setProblem(problem *error, err error) {
	if *problem == nil || (*problem).Error() != err.Error() {
		s.version++
	}
	*problem = err
}

func nextIndex(text string, h *indexState) (*Index, error) {
	var good *Index
	if h.text != "" {
		good = &h.good
	} else if text == "" {
		return &Index{}, nil // nothing was published yet
	}
	return follow.Next(good, h.text, text, ParseIndex, func(ix *Index) int64 { return ix.Revision })
}

// setChannel checks a channel's document and keeps it if it is valid.
func (s *ruleState) setChannel(name, text string) {
	h := s.channels[name]
	if h == nil {
		h = &channelState{}
		s.channels[name] = h
	}
	if text == h.text && h.problem == nil && text != "" {
		h.stale = false
		return
	}
	ch, err := nextChannel(name, text, h)
	if err == nil {
		h.good, h.text, h.hash, h.problem, h.stale = ch, text, hashDocument(text), nil, false
		s.version++
		return
	}
	s.setProblem(&h.problem, err)
	if h.good == nil && s.fallback != nil {
		if ch, err := ParseChannel(s.fallback.Channels[name]); err == nil {
			h.good, h.text, h.hash, h.stale = ch, s.fallback.Channels[name], hashDocument(s.fallback.Channels[name]), true
			s.version++
		}
	}
}

func nextChannel(name, text string, h *channelState) (*Channel, error) {
	parse := func(text string) (*Channel, error) {
		ch, err := ParseChannel(text)
		if err == nil && ch.Name != name {
			err = fmt.Errorf("%w: %q", ErrWrongName, ch.Name)
		}
		return ch, err
	}
	return follow.Next(h.good, h.text, text, parse, func(ch *Channel) int64 { return ch.Revision })
}

// forgetUnlisted drops channels that the index no longer names. It keeps active channels, and
// rules reports the problem.
func (s *ruleState) forgetUnlisted() {
	for name, h := range s.channels {
		if !s.listed(name) && (h.good == nil || !h.good.IsActive()) {
			delete(s.channels, name)
		}
	}
}

// listed reports whether the index names the channel.
func (s *ruleState) listed(name string) bool {
	_, ok := s.index.good.Channels[name]
	return ok
}

// known reports whether the channel is in the index or in the state. The client ignores documents
// of all other channels.
func (s *ruleState) known(name string) bool { return s.channels[name] != nil || s.listed(name) }

// follows reports whether the document is the index or belongs to a known channel or list.
func (s *ruleState) follows(dataID string) bool {
	if name, ok := strings.CutPrefix(dataID, ListPrefix); ok {
		return s.lists[name] != nil
	}
	return dataID == IndexDataID || s.known(strings.TrimPrefix(dataID, ChannelPrefix))
}

// behind returns the channels to load. These are the channels that were not loaded since the
// index named their revision. On a poll they also include all channels that still differ from the
// index or have a problem, and those that only the last-good file knows: the index may be
// damaged, so only their documents show whether the release is over.
func (s *ruleState) behind(poll bool) []string {
	var names []string
	for name, rev := range s.index.good.Channels {
		h := s.channels[name]
		switch {
		case h == nil:
		case h.good != nil && h.good.Revision >= rev && !h.stale && (h.problem == nil || !poll):
			continue
		case h.tried >= rev && !poll:
			continue
		}
		names = append(names, name)
	}
	for name, h := range s.channels {
		if poll && h.stale && !s.listed(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// setLoaded checks a channel's document that was loaded, not pushed. A channel that only the
// last-good file knows is removed if its document does not exist. If the file is of the present
// source, it is removed only after its release has ended.
func (s *ruleState) setLoaded(name, text string) {
	s.setChannel(name, text)
	h := s.channels[name]
	isOver := text == "" && h.stale
	if h.isResumed {
		isOver = !h.good.IsActive()
	}
	if isOver && !s.listed(name) {
		delete(s.channels, name)
		s.version++
		return
	}
	s.channels[name].tried = s.index.good.Channels[name]
}

// rules builds a snapshot from the good documents.
func (s *ruleState) rules(origin Origin) *Rules {
	var problems []Problem
	if s.index.problem != nil {
		problems = append(problems, Problem{Err: s.index.problem})
	}
	var channels []*Channel
	for _, name := range slices.Sorted(maps.Keys(s.channels)) {
		h := s.channels[name]
		if h.good != nil {
			channels = append(channels, h.good)
		}
		if h.problem != nil {
			problems = append(problems, Problem{Channel: name, Err: h.problem})
		}
		if h.good != nil && h.good.IsActive() && !s.listed(name) {
			problems = append(problems, Problem{Channel: name, Err: errUnlisted})
		}
	}
	return s.withLists(NewRules(origin, s.index.good, channels, problems...))
}

// file returns the content for the last-good file.
func (s *ruleState) file() *lastGood {
	f := &lastGood{Index: cmp.Or(s.index.text, s.index.before), Channels: map[string]string{}}
	for name, h := range s.channels {
		if h.good != nil {
			f.Channels[name] = h.text
		}
	}
	return f
}

// load adds the documents of the last-good file that this process has not read from the source.
// If the process has read the index, load ignores channels that the index does not name.
func (s *ruleState) load(f *lastGood) error {
	ix, err := ParseIndex(f.Index)
	if f.Index != "" && err != nil {
		return err
	}
	read := s.index.text != ""
	if ix != nil && !read {
		s.index = indexState{good: *ix, text: f.Index}
	}
	for name, text := range f.Channels {
		if read && !s.listed(name) {
			continue
		}
		if h := s.channels[name]; h == nil || h.good == nil && h.problem == nil {
			s.setChannel(name, text)
			s.channels[name].stale = true
		}
	}
	return nil
}

// hashDocument returns a short fingerprint of a document's text.
func hashDocument(text string) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(text))
	return fmt.Sprintf("%08x", h.Sum32())
}
