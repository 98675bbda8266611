package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/store/internal/backup"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sign returns the author, time and note for a document that is not a channel's. No two results
// are the same.
func (s *Store) Sign(note string) sdk.PublishInfo { return s.storage.Settings.NewPublishInfo(note) }

// Load returns a document that is not a channel's, or "" if it does not exist.
func (s *Store) Load(ctx context.Context, dataID string) (string, error) {
	return s.storage.Documents().Load(ctx, dataID)
}

// Replace atomically replaces a document that is not a channel's if its current content is old.
// If old is "", the document must not exist. The error wraps sdk.ErrConflict if the document has
// other content.
func (s *Store) Replace(ctx context.Context, dataID, content, old string) error {
	return s.storage.Documents().Replace(ctx, dataID, content, old)
}

// Edit replaces a document that is not a channel's and has several writers with the result of
// edit. It calls edit again after a conflict.
func (s *Store) Edit(ctx context.Context, dataID string, edit func(text string) (string, error)) error {
	return s.storage.Documents().Edit(ctx, dataID, edit)
}

// Documents returns the wanted documents by their names. The backend must be a [Lister].
func (s *Store) Documents(ctx context.Context, isWanted func(dataID string) bool) (map[string]string, error) {
	return backup.LoadDocuments(ctx, s.storage, isWanted)
}
