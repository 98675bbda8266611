package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// GroupChannels returns the channel that each migrated consumer group follows.
func (s *Store) GroupChannels(ctx context.Context) (preflight.GroupChannels, error) {
	doc, err := s.Load(ctx, catalog.Migrations)
	if err != nil {
		return nil, message.AboutDocument.NewError(catalog.Migrations, err)
	}
	channels, err := preflight.ParseGroupChannels(doc)
	if err != nil {
		return nil, message.AboutDocument.NewError(catalog.Migrations, err)
	}
	return channels, nil
}
