package mq

import "github.com/bluegreen-go/bluegreen/internal/kept"

func (f *Follower) kept() *kept.Documents {
	return f.client.Shared(kept.SharedKey{}, nil).(*kept.Documents)
}

// resume adopts the history from before the start of the process, if the first document that it
// reads is missing or an earlier state of that history. Otherwise the base group would handle the
// messages of the coloured groups a second time.
func (f *Follower) resume(doc string) {
	f.hasResumed = true
	text := f.kept().Saved()[DataID]
	saved, savedErr := ParseHistory(text)
	h, err := ParseHistory(doc)
	if savedErr == nil && err == nil && h.before(saved) && saved.Follows(h) == nil {
		f.text = text
		f.history.Store(saved)
		f.announce()
	}
}

// keep saves the history that the process follows, and offers it to control while the source lacks
// it. doc is the document that has just arrived.
func (f *Follower) keep(doc string) {
	h, err := ParseHistory(doc)
	own := f.history.Load()
	if err == nil && h.Revision == own.Revision && h.equal(own) {
		f.text = doc
	}
	isLost := f.text != "" && err == nil && h.before(own) && (doc == "" || f.Problem() != nil)
	f.kept().Save(DataID, f.text)
	f.kept().SetLost(DataID, isLost, own.Revision, f.text)
	f.client.Recheck()
}
