package sdk

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/kept"
)

// sourceName identifies the source in the last-good file. It is never empty.
func (c *Client) sourceName() string { return strings.TrimSpace("source " + locationOf(c.source)) }

// ownFile returns the last-good file as it was at the start, if the present source has provided its
// documents. Otherwise it returns an empty one: another source has not lost them.
func (c *Client) ownFile() *lastGood {
	if f := c.state.fallback; f != nil && f.Source == c.sourceName() {
		return f
	}
	return &lastGood{}
}

// resume makes the releases in the last-good file the ones to continue. Only a newer document ends a
// release, so a missing or older one is then a problem, as it is for a process that has kept running.
func (s *ruleState) resume(f *lastGood) {
	s.index.before = f.Index
	for name, text := range f.Channels {
		if ch, err := ParseChannel(text); err == nil && ch.Name == name && ch.IsActive() {
			s.channels[name] = &channelState{good: ch, text: text, hash: hashDocument(text), stale: true, isResumed: true}
		}
	}
}

func isLost(problem error) bool {
	return errors.Is(problem, ErrGone) || errors.Is(problem, ErrGoesBack)
}

// offerLost puts the documents that the source has lost into the next report: the index, the active
// channels and those of this service.
func (c *Client) offerLost() {
	h := &c.state.index
	text, revision := h.text, h.good.Revision
	if text == "" && isLost(h.problem) {
		if ix, err := ParseIndex(h.before); err == nil {
			text, revision = h.before, ix.Revision
		}
	}
	c.kept.SetLost(IndexDataID, text != "" && isLost(h.problem), revision, text)
	for _, was := range c.kept.Lost() {
		if name, ok := strings.CutPrefix(was.ID, ChannelPrefix); ok && c.state.channels[name] == nil {
			c.kept.SetLost(was.ID, false, 0, "")
		}
	}
	for name, h := range c.state.channels {
		if ch := h.good; ch != nil {
			c.kept.SetLost(ChannelDataID(name), isLost(h.problem) && (ch.IsActive() || ch.Has(c.id.Service)), ch.Revision, h.text)
		}
	}
}

// writeLastGood writes the last-good file. It logs only the first of a series of errors.
func (c *Client) writeLastGood() {
	f := c.state.file()
	f.Source, f.Documents = c.sourceName(), c.kept.Saved()
	err := f.write(c.cfg.lastGood)
	if err != nil && !c.unwritable {
		c.cfg.logger.Warn("bluegreen: last-good rules cannot be written", "file", c.cfg.lastGood, "error", err)
	}
	c.unwritable = err != nil
}

// addKept adds the copies of lost documents to a report, and returns their change keys. The rules have
// their own problems; a lost document of an adapter becomes one here.
func (c *Client) addKept(r *Report) (changeKeys []string) {
	for _, doc := range c.kept.Lost() {
		if r.Sections == nil {
			r.Sections = map[string][]json.RawMessage{}
		}
		data, _ := json.Marshal(doc) // strings, numbers and bytes cannot fail
		r.Sections[kept.Section] = append(r.Sections[kept.Section], data)
		changeKeys = append(changeKeys, fmt.Sprint(doc.ID, " ", doc.Revision))
		if doc.ID != IndexDataID && !strings.HasPrefix(doc.ID, ChannelPrefix) {
			r.Problems = append(r.Problems, fmt.Sprintf("%s: document is gone or older; keeping revision %d", doc.ID, doc.Revision))
		}
	}
	return changeKeys
}
