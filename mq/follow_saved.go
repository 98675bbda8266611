package mq

import (
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
)

func (f *Follower) savedDocuments() *kept.Documents {
	return f.client.Process().SavedDocuments
}

// restoreSavedHistory adopts the history from before the start of the process, if the first document that it
// reads is missing or an earlier state of that history. Otherwise the base group would handle the
// messages of the coloured groups a second time.
func (f *Follower) restoreSavedHistory(doc string) {
	f.hasRestoredHistory = true
	text := f.savedDocuments().SavedTexts()[catalog.Migrations]
	saved, savedErr := ParseHistory(text)
	h, err := ParseHistory(doc)
	if savedErr == nil && err == nil && h.isOlderThan(saved) && saved.follows(h) == nil {
		f.document = text
		f.history.Store(saved)
		f.notifySubscribers()
	}
}

// saveHistory saves the history that the process follows, and offers it to control while the source lacks
// it. doc is the document that has just arrived.
func (f *Follower) saveHistory(doc string) {
	h, err := ParseHistory(doc)
	own := f.history.Load()
	if err == nil && h.Revision == own.Revision && h.equal(own) {
		f.document = doc
	}
	isLost := f.document != "" && err == nil && h.isOlderThan(own) && (doc == "" || f.Problem() != nil)
	f.savedDocuments().Save(catalog.Migrations, f.document)
	f.savedDocuments().SetLost(catalog.Migrations, isLost, own.Revision, f.document)
	f.client.Recheck()
}
