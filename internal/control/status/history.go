package status

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
)

// Audited is a document from a channel's history, together with the previous one.
type Audited struct {
	documents.Entry
	Before string `json:"before,omitempty"` // "" for the oldest document that is kept
}

// Changes returns the changes from the previous document, line by line.
func (a Audited) Changes() string { return Compare(a.Before, a.Document) }

// History returns the documents that are kept of the channel, oldest first.
func History(ctx context.Context, s *store.Store, channel string) ([]Audited, error) {
	entries, err := s.History(ctx, channel)
	if err != nil {
		return nil, err
	}
	all := make([]Audited, len(entries))
	for i, e := range entries {
		if all[i].Entry = e; i > 0 {
			all[i].Before = entries[i-1].Document
		}
	}
	return all, nil
}
