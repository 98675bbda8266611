package store

import (
	"context"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/store/recovery"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errRevisionLost means that processes follow a newer revision of a document than the backend has.
var errRevisionLost = message.Declare("backup.revision-lost", "processes follow a revision that Nacos has lost").NewError()

// findLostDocuments describes the documents of which the backend lacks the revision that processes
// follow, by ID. The reports must have been read before the call.
func findLostDocuments(ctx context.Context, s *Store, reports []sdk.Report, isWanted func(id string) bool) (map[string]message.Message, error) {
	lost := map[string]message.Message{}
	for id, revision := range recovery.CollectEvidence(reports).Revisions {
		if !isWanted(id) {
			continue
		}
		text, err := s.Documents().Load(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
		if stored := recovery.ParseRevision(text); text == "" {
			lost[id] = obstacleLostDocument.New(revision)
		} else if stored > 0 && stored < revision {
			lost[id] = obstacleLostRevision.New(revision, stored)
		}
	}
	return lost, nil
}

// findAllLostDocuments describes all lost documents by ID. The reports must have been read before the call.
func findAllLostDocuments(ctx context.Context, s *Store, reports []sdk.Report) (map[string]message.Message, error) {
	return findLostDocuments(ctx, s, reports, func(string) bool { return true })
}

// CheckLost returns an error that wraps [errRevisionLost] if processes follow a revision of the channel
// that the backend lacks.
func (s *Store) CheckLost(ctx context.Context, channel string) error {
	id := sdk.ChannelDataID(channel)
	reports, _ := s.Agents(ctx)
	if lost, _ := findLostDocuments(ctx, s, reports, func(other string) bool { return other == id }); len(lost) > 0 {
		return textLostRevision.NewError(errRevisionLost, lost[id], obstacleRestore.New())
	}
	return nil
}

// refuseLostChannel returns an error if processes offer the lost document of a channel. A new, idle channel
// with that name would end its release at once.
func refuseLostChannel(ctx context.Context, s *Store, channel string) error {
	reports, _ := s.Agents(ctx) // the search for the highest revision warns of the error
	if recovery.CollectEvidence(reports).DocumentCopies[sdk.ChannelDataID(channel)] == "" {
		return nil
	}
	return textChannelLost.NewError(channel, errRevisionLost, obstacleRestore.New())
}
