package status

import (
	"cmp"
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// ExplainMissing replaces an error about a missing release or document if the channel itself does not
// exist. The new error wraps [store.ErrNotFound] and names the most similar channel. ExplainMissing
// returns all other errors unchanged, and also if channel is "".
func ExplainMissing(ctx context.Context, s *store.Store, channel string, err error) error {
	if channel == "" || !errors.Is(err, record.ErrNoRelease) && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	_, missing := s.Document(ctx, channel)
	if !errors.Is(missing, store.ErrNotFound) {
		return err
	}
	if lost := s.CheckLost(ctx, channel); lost != nil {
		return textMissingButLost.NewError(missing, lost)
	}
	known, _ := s.Channels(ctx) // without the index there is no suggestion
	return textWithHint.NewError(missing, cmp.Or(value.Meant(channel, known...), textListChannels.New()))
}
