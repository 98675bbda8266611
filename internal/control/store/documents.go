package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sign returns the author, time and note for a document that is not a channel's. No two results
// are the same.
func (s *Store) Sign(note string) sdk.PublishInfo { return s.settings.newPublishInfo(note) }

// HasAuthorAndNote reports whether [Store.Sign] names an author and a reason.
func (s *Store) HasAuthorAndNote() bool { return s.settings.Author != "" && s.settings.Note != "" }

// Load returns a document that is not a channel's, or "" if it does not exist.
func (s *Store) Load(ctx context.Context, dataID string) (string, error) {
	return s.Documents().Load(ctx, dataID)
}

// Replace atomically replaces a document that is not a channel's if its current content is old.
// If old is "", the document must not exist. The error wraps sdk.ErrConflict if the document has
// other content.
func (s *Store) Replace(ctx context.Context, dataID, content, old string) error {
	return s.Documents().Replace(ctx, dataID, content, old)
}

// Edit replaces a document that is not a channel's and has several writers with the result of
// edit. It calls edit again after a conflict.
func (s *Store) Edit(ctx context.Context, dataID string, edit func(text string) (string, error)) error {
	return s.Documents().Edit(ctx, dataID, edit)
}

// Documents returns the client for the documents of the backend.
func (s *Store) Documents() documents.Client {
	return documents.Client{
		Backend: s.backend, State: &s.state.documents, RetryTimeout: s.settings.RetryTimeout,
		Warn: func(text message.Message) { s.settings.Warn("", text) },
	}
}

// Remember adds a document to the history with this name. [Store.History] returns it. A name with
// a colon cannot be the name of a channel.
func (s *Store) Remember(ctx context.Context, name string, e documents.Entry) error {
	return s.Documents().AddToHistory(ctx, name, e)
}
