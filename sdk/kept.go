package sdk

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
)

// sourceName identifies the source in the last-good file. It is never empty.
func (c *Client) sourceName() string { return strings.TrimSpace("source " + locationOf(c.source)) }

// lastGoodFileIfSameSource returns the last-good file as it was at the start, if the present source has provided its
// documents. Otherwise it returns an empty one: another source has not lost them.
func (c *Client) lastGoodFileIfSameSource() *lastGoodRules {
	if f := c.state.fallback; f != nil && f.Source == c.sourceName() {
		return f
	}
	return &lastGoodRules{}
}

// resumeReleases makes the releases in the last-good file the ones to continue. Only a newer document ends a
// release, so a missing or older one is then a problem, as it is for a process that has kept running.
func (s *ruleState) resumeReleases(f *lastGoodRules) {
	s.index.textBeforeStart = f.Index
	for name, text := range f.Channels {
		if ch, err := ParseChannel(text); err == nil && ch.Name == name && ch.IsActive() {
			s.channels[name] = &channelState{dataID: ChannelDataID(name), lastValid: ch, text: text, hash: hashDocument(text), isUnconfirmed: true, isResumed: true}
		}
	}
}

func isDocumentLost(problem error) bool {
	return errors.Is(problem, follow.ErrGone) || errors.Is(problem, follow.ErrOlderRevision)
}

// reportLostDocuments puts the documents that the source has lost into the next report: the index, the active
// channels and those of this service.
func (c *Client) reportLostDocuments() {
	h := &c.state.index
	text, revision := h.text, h.lastValid.Revision
	if text == "" && isDocumentLost(h.problem) {
		if ix, err := ParseIndex(h.textBeforeStart); err == nil {
			text, revision = h.textBeforeStart, ix.Revision
		}
	}
	c.process.SavedDocuments.SetLost(catalog.Index, text != "" && isDocumentLost(h.problem), revision, text)
	for _, was := range c.process.SavedDocuments.LostCopies() {
		if name, ok := strings.CutPrefix(was.ID, catalog.Channel); ok && c.state.channels[name] == nil {
			c.process.SavedDocuments.SetLost(was.ID, false, 0, "")
		}
	}
	for _, h := range c.state.channels {
		if ch := h.lastValid; ch != nil {
			c.process.SavedDocuments.SetLost(h.dataID, isDocumentLost(h.problem) && (ch.IsActive() || ch.Has(c.id.Service)), ch.Revision, h.text)
		}
	}
}

// writeLastGood writes the last-good file. It logs only the first of a series of errors.
func (c *Client) writeLastGood() {
	f := c.state.lastGoodContent()
	f.Source, f.Documents = c.sourceName(), c.process.SavedDocuments.SavedTexts()
	err := f.write(c.cfg.lastGoodPath)
	if err != nil && !c.isLastGoodUnwritable {
		c.cfg.logger.Warn("bluegreen: failed to write the last-good rules file, which this process needs to restart while Nacos is unavailable; make its directory writable", "file", c.cfg.lastGoodPath, "error", err)
	}
	c.isLastGoodUnwritable = err != nil
}

// addLostDocuments adds the copies of lost documents to a report, and returns their change keys. The rules have
// their own problems; a lost document of an adapter becomes one here.
func (c *Client) addLostDocuments(r *Report) (changeKeys []string) {
	for _, doc := range c.process.SavedDocuments.LostCopies() {
		if r.Sections == nil {
			r.Sections = map[string][]json.RawMessage{}
		}
		data, _ := json.Marshal(doc) // strings, numbers and bytes cannot fail
		r.Sections[kept.Section] = append(r.Sections[kept.Section], data)
		changeKeys = append(changeKeys, fmt.Sprint(doc.ID, " ", doc.Revision))
		if doc.ID != catalog.Index && !strings.HasPrefix(doc.ID, catalog.Channel) {
			r.Problems = append(r.Problems, message.About.New(doc.ID, textKept.New(doc.Revision)))
		}
	}
	return changeKeys
}
