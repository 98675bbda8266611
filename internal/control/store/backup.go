package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lister is a backend that can list its documents, see Lister.
type lister interface {
	List(ctx context.Context) ([]string, error)
}

// belongsInBackup reports whether a document is ours, and means something after its writers have ended.
func belongsInBackup(id string) bool {
	return catalog.KindOf(id).Validity != catalog.Transient
}

// Backup returns all documents of the rules by their names, from one revision of the index. The
// backend must be a [Lister]. Backup returns an error if there is no index or documents are lost, so
// that the result never replaces a better backup.
func (s *Store) Backup(ctx context.Context) (map[string]string, error) {
	reports, _ := s.Agents(ctx) // a backup does not depend on them
	lost, err := findAllLostDocuments(ctx, s, reports)
	if err != nil {
		return nil, err
	}
	if len(lost) > 0 {
		return nil, fmt.Errorf("%w: %s; %s", errRevisionLost, strings.Join(slices.Sorted(maps.Keys(lost)), ", "), obstacleRestore.New())
	}
	for range documents.MaxAttempts {
		before, err := s.Documents().Load(ctx, catalog.Index)
		if err != nil {
			return nil, err
		}
		if before == "" {
			return nil, errors.New("nothing to back up: the index document does not exist; check the Nacos namespace and group")
		}
		docs, err := s.LoadDocuments(ctx, belongsInBackup)
		if err != nil {
			return nil, err
		}
		if docs[catalog.Index] == "" {
			return nil, errors.New("the index is missing from the list of documents; check that the Nacos user is allowed to list configurations")
		}
		if after, err := s.Documents().Load(ctx, catalog.Index); err != nil || after == before {
			return docs, err
		}
	}
	return nil, fmt.Errorf("backup failed because the rules changed during each of %d attempts: %w; try again when no release or other command changes the rules", documents.MaxAttempts, sdk.ErrConflict)
}

// LoadDocuments returns the wanted documents by their names.
func (s *Store) LoadDocuments(ctx context.Context, isWanted func(dataID string) bool) (map[string]string, error) {
	backend, ok := s.backend.(lister)
	if !ok {
		return nil, errors.New("the backend cannot list its documents")
	}
	ids, err := backend.List(ctx)
	if err != nil {
		return nil, err
	}
	return loadAll(ctx, s, slices.DeleteFunc(ids, func(id string) bool { return !isWanted(id) }))
}

// loadAll returns those of the documents that exist.
func loadAll(ctx context.Context, s *Store, ids []string) (map[string]string, error) {
	docs := map[string]string{}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		text, err := s.Documents().Load(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
		if text != "" {
			docs[id] = text
		}
	}
	return docs, nil
}
