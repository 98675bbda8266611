package sdk

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/rules/listdemand"
)

// Errors of documents that are well-formed but must not be followed.
var (
	ErrWrongName         = message.DeclareError("document.wrong-channel", "the document belongs to a different channel")
	errChannelNotInIndex = message.DeclareError("report.not-in-index", "the channel is active, but not in the index")
)

// ruleState checks documents as they arrive and keeps the last good version of each. It does no
// I/O, reads no clock, and is owned by the client's run loop. The final state does not depend on
// the order in which documents arrive, except that a revision never decreases.
type ruleState struct {
	index       indexState
	isIndexRead bool // the source has answered, even if there is no index
	channels    map[string]*channelState
	lists       map[string]*listState // lists that the rules refer to
	fallback    *lastGoodRules        // replaces a document that is invalid when it is read first
	saved       lastGoodRules         // the memory of lastGoodContent
	version     int                   // increases with each change
	service     string                // of the process
	listDemand  *listdemand.Demand
}

type indexState struct {
	lastValid       Index
	text            string
	problem         error
	textBeforeStart string // the index that the source had before the start of the process; "": unknown
}

type channelState struct {
	dataID            string
	lastValid         *Channel
	text              string
	hash              string
	problem           error
	attemptedRevision int64 // revision of the channel in the index when its document was last loaded
	isUnconfirmed     bool  // lastValid comes from the last-good file; the source has not confirmed it in this process
	isResumed         bool  // lastValid comes from the present source, before the start of the process
}

func newRuleState(fallback *lastGoodRules) *ruleState {
	return &ruleState{channels: map[string]*channelState{}, lists: map[string]*listState{}, fallback: fallback, saved: lastGoodRules{Channels: map[string]string{}}}
}

// setIndex checks the index document and keeps it if it is valid.
func (s *ruleState) setIndex(text string) {
	s.isIndexRead = true
	h := &s.index
	if text == "" && h.text == "" && h.textBeforeStart != "" {
		s.setProblem(&h.problem, follow.ErrGone)
		return
	}
	if text == h.text && h.problem == nil {
		return
	}
	ix, err := parseIndexUpdate(text, h)
	if err != nil {
		s.setProblem(&h.problem, err)
		if h.text == "" && s.fallback != nil && text != "" {
			if ix, err := ParseIndex(s.fallback.Index); err == nil {
				h.lastValid, h.text = *ix, s.fallback.Index
				s.version++
			}
		}
		return
	}
	h.lastValid, h.text, h.problem = *ix, text, nil
	s.version++
	s.dropChannelsNotInIndex()
}

// setProblem records a problem. The version increases only if the problem is a different one.
func (s *ruleState) setProblem(problem *error, err error) {
	if *problem == nil || (*problem).Error() != err.Error() {
		s.version++
	}
	*problem = err
}

func parseIndexUpdate(text string, h *indexState) (*Index, error) {
	var good *Index
	if h.text != "" {
		good = &h.lastValid
	} else if text == "" {
		return &Index{}, nil // nothing was published yet
	}
	parse := func(text string) (*Index, error) {
		if ix := h.lastValid.withNewRevisions(h.text, text); ix != nil {
			return ix, nil
		}
		return ParseIndex(text)
	}
	return follow.Next(good, h.text, text, parse, func(ix *Index) int64 { return ix.Revision })
}

// setChannel checks a channel's document and keeps it if it is valid.
func (s *ruleState) setChannel(name, text string) {
	h := s.channels[name]
	if h == nil {
		h = &channelState{dataID: ChannelDataID(name)}
		s.channels[name] = h
	}
	if text == h.text && h.problem == nil && text != "" {
		h.isUnconfirmed = false
		return
	}
	ch, err := parseChannelUpdate(name, text, h)
	if err == nil {
		h.lastValid, h.text, h.hash, h.problem, h.isUnconfirmed = ch, text, hashDocument(text), nil, false
		s.version++
		return
	}
	s.setProblem(&h.problem, err)
	if h.lastValid == nil && s.fallback != nil {
		if ch, err := ParseChannel(s.fallback.Channels[name]); err == nil {
			h.lastValid, h.text, h.hash, h.isUnconfirmed = ch, s.fallback.Channels[name], hashDocument(s.fallback.Channels[name]), true
			s.version++
		}
	}
}

func parseChannelUpdate(name, text string, h *channelState) (*Channel, error) {
	parse := func(text string) (*Channel, error) {
		ch, err := ParseChannel(text)
		if err == nil && ch.Name != name {
			err = fmt.Errorf("%w: %q", ErrWrongName, ch.Name)
		}
		return ch, err
	}
	return follow.Next(h.lastValid, h.text, text, parse, func(ch *Channel) int64 { return ch.Revision })
}

// dropChannelsNotInIndex drops channels that the index no longer names. It keeps active channels, and
// buildSnapshot reports the problem.
func (s *ruleState) dropChannelsNotInIndex() {
	for name, h := range s.channels {
		if !s.isChannelInIndex(name) && (h.lastValid == nil || !h.lastValid.IsActive()) {
			delete(s.channels, name)
		}
	}
}

// dataIDOf is like [ChannelDataID], but does not allocate for a channel that was read.
func (s *ruleState) dataIDOf(name string) string {
	if h := s.channels[name]; h != nil {
		return h.dataID
	}
	return ChannelDataID(name)
}

// isChannelInIndex reports whether the index names the channel.
func (s *ruleState) isChannelInIndex(name string) bool {
	_, ok := s.index.lastValid.Channels[name]
	return ok
}

// isKnownChannel reports whether the channel is in the index or in the state. The client ignores documents
// of all other channels.
func (s *ruleState) isKnownChannel(name string) bool {
	return s.channels[name] != nil || s.isChannelInIndex(name)
}

// followsDocument reports whether the document is the index or belongs to a known channel or list.
func (s *ruleState) followsDocument(dataID string) bool {
	if name, ok := strings.CutPrefix(dataID, catalog.List); ok {
		return s.lists[name] != nil
	}
	return dataID == catalog.Index || s.isKnownChannel(strings.TrimPrefix(dataID, catalog.Channel))
}

// outdatedChannels returns the channels to load. These are the channels that were not loaded since the
// index named their revision. On a poll they also include all channels that still differ from the
// index or have a problem, and those that only the last-good file knows: the index may be
// damaged, so only their documents show whether the release is over. While the source has lost the
// index, it says nothing about the channels, so a poll loads all of them.
func (s *ruleState) outdatedChannels(poll bool) []string {
	var names []string
	for name, rev := range s.index.lastValid.Channels {
		h := s.channels[name]
		switch {
		case h == nil, poll && isDocumentLost(s.index.problem):
		case h.lastValid != nil && h.lastValid.Revision >= rev && !h.isUnconfirmed && (h.problem == nil || !poll):
			continue
		case h.attemptedRevision >= rev && !poll:
			continue
		}
		names = append(names, name)
	}
	for name, h := range s.channels {
		if poll && h.isUnconfirmed && !s.isChannelInIndex(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// setLoadedChannel checks a channel's document that was loaded, not pushed. A channel that only the
// last-good file knows is removed if its document does not exist. If the file is of the present
// source, it is removed only after its release has ended.
func (s *ruleState) setLoadedChannel(name, text string) {
	s.setChannel(name, text)
	h := s.channels[name]
	isOver := text == "" && h.isUnconfirmed
	if h.isResumed {
		isOver = !h.lastValid.IsActive()
	}
	if isOver && !s.isChannelInIndex(name) {
		delete(s.channels, name)
		s.version++
		return
	}
	s.channels[name].attemptedRevision = s.index.lastValid.Channels[name]
}

// buildSnapshot builds a snapshot from the good documents.
func (s *ruleState) buildSnapshot(origin Origin) *Rules {
	var problems []Problem
	if s.index.problem != nil {
		problems = append(problems, Problem{Err: s.index.problem})
	}
	channels := make([]*Channel, 0, len(s.channels))
	for name, h := range s.channels {
		if h.lastValid != nil {
			channels = append(channels, h.lastValid)
		}
		if h.problem != nil {
			problems = append(problems, Problem{Channel: name, Err: h.problem})
		}
		if h.lastValid != nil && h.lastValid.IsActive() && !s.isChannelInIndex(name) {
			problems = append(problems, Problem{Channel: name, Err: errChannelNotInIndex})
		}
	}
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Channel, b.Channel) })
	r := s.withLists(NewRules(origin, s.index.lastValid, channels, problems...))
	for _, c := range r.activeChannels {
		c.listDemand = s.listDemand
	}
	return r
}

// lastGoodContent returns the content for the last-good file. It is valid until the next call.
func (s *ruleState) lastGoodContent() *lastGoodRules {
	f := &s.saved
	clear(f.Channels)
	f.Index = cmp.Or(s.index.text, s.index.textBeforeStart)
	for name, h := range s.channels {
		if h.lastValid != nil {
			f.Channels[name] = h.text
		}
	}
	return f
}

// addLastGoodDocuments adds the documents of the last-good file that this process has not read from the source.
// If the process has read the index, it ignores channels that the index does not name.
func (s *ruleState) addLastGoodDocuments(f *lastGoodRules) error {
	ix, err := ParseIndex(f.Index)
	if f.Index != "" && err != nil {
		return err
	}
	read := s.index.text != ""
	if ix != nil && !read {
		s.index = indexState{lastValid: *ix, text: f.Index}
	}
	for name, text := range f.Channels {
		if read && !s.isChannelInIndex(name) {
			continue
		}
		if h := s.channels[name]; h == nil || h.lastValid == nil && h.problem == nil {
			s.setChannel(name, text)
			s.channels[name].isUnconfirmed = true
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
