package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sign returns the author, time and note for a document that is not a channel's. No two results
// are the same.
func (s *Store) Sign(note string) sdk.PublishInfo { return s.publishInfo(note) }

// documents returns the client for the documents of the backend.
func (s *Store) documents() documents.Client {
	return documents.Client{
		Backend: s.backend, State: &s.shared.documents, RetryFor: s.cfg.retryFor,
		Warn: func(text string) { s.emit(Warned{Text: text}) },
	}
}

// Load returns a document that is not a channel's, or "" if it does not exist.
func (s *Store) Load(ctx context.Context, dataID string) (string, error) {
	return s.documents().Load(ctx, dataID)
}

// Replace atomically replaces a document that is not a channel's if its current content is old.
// If old is "", the document must not exist. The error wraps sdk.ErrConflict if the document has
// other content.
func (s *Store) Replace(ctx context.Context, dataID, content, old string) error {
	return s.documents().Replace(ctx, dataID, content, old)
}

// Edit replaces a document that is not a channel's and has several writers with the result of
// edit. It calls edit again after a conflict.
func (s *Store) Edit(ctx context.Context, dataID string, edit func(text string) (string, error)) error {
	return s.documents().Edit(ctx, dataID, edit)
}

// CheckLists returns an error if a list that the channel's rules name does not exist or has
// expired, or if a tenant is in two rings.
func (s *Store) CheckLists(ctx context.Context, ch *sdk.Channel) error { return s.checkLists(ctx, ch) }

// Remember adds a document to the history with this name. [Store.History] returns it. A name with
// a colon cannot be the name of a channel.
func (s *Store) Remember(ctx context.Context, name string, e Entry) error {
	return s.documents().AddToHistory(ctx, name, documents.Entry(e))
}
