package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/recovery"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrOutdated means that store.Store.Restore has left out documents that are or may be outdated.
var ErrOutdated = errors.New("documents that may be outdated were not restored")

// Restored says what store.Store.Restore has done with one document.
type Restored struct {
	DataID string `json:"dataId"`
	// Action is "from the backup" or "from the processes" for a document that was written. Otherwise
	// it is "kept", "skipped", "outdated" or "unchecked".
	Action string `json:"action"`
}

// Restore publishes the documents of a store.Store.Backup that the backend lacks, or has in an older
// revision. store.Store.Restore has the details.
func Restore(ctx context.Context, s *storage.Client, backup map[string]string) (done []Restored, err error) {
	for _, id := range slices.Sorted(maps.Keys(backup)) {
		if !belongsInBackup(id) || backup[id] == "" || len(backup[id]) > sdk.MaxDocument {
			return nil, fmt.Errorf("the backup contains %q, which is not a valid bluegreen document", id)
		}
		if err := recovery.Check(id, backup[id]); err != nil {
			return nil, fmt.Errorf("invalid document %s in the backup: %w; correct the document or use another backup", id, err)
		}
	}
	reports, err := s.Backend.Agents(ctx)
	if err != nil && !s.Settings.Force {
		return nil, fmt.Errorf("failed to read the process reports, which show whether the backup is current: %w", err)
	}
	return restoreDocuments(ctx, s, backup, recovery.CollectEvidence(reports))
}

func restoreDocuments(ctx context.Context, s *storage.Client, backup map[string]string, e recovery.Evidence) (done []Restored, err error) {
	in := recovery.Input{Backup: backup, Evidence: e, IsForced: s.Settings.Force}
	if in.StoredDocuments, err = loadAll(ctx, s, slices.Concat(slices.Sorted(maps.Keys(backup)), slices.Sorted(maps.Keys(e.DocumentCopies)), []string{sdk.IndexDataID})); err != nil {
		return nil, err
	}
	var refused []string
	index, written := "", map[string]string{}
	for _, d := range recovery.Decide(in) {
		switch {
		case d.Action == recovery.ActionOutdated, d.Action == recovery.ActionUnchecked:
			refused = append(refused, d.ID)
		case d.ID == sdk.IndexDataID:
			index = d.Text
		case d.Text != "":
			if err := s.Documents().Replace(ctx, d.ID, d.Text, in.StoredDocuments[d.ID]); err != nil {
				return done, fmt.Errorf("%s: %w", d.ID, err)
			}
			written[d.ID] = d.Text
		}
		done = append(done, Restored{d.ID, string(d.Action)})
	}
	if index != "" || len(written) > 0 { // last, so that processes find every channel that it names
		if err := restoreIndex(ctx, s, index, written, e.Revisions[sdk.IndexDataID]); err != nil {
			return done, err
		}
	}
	if len(refused) > 0 {
		return done, fmt.Errorf("%w: %s; use a newer backup, wait until the processes report, or restore with --force and then repair", ErrOutdated, strings.Join(refused, ", "))
	}
	return done, nil
}

// restoreIndex makes the index name the documents that exist now. text is an index that is newer than
// the stored one, or "". The result has a higher revision than that one and than above.
func restoreIndex(ctx context.Context, s *storage.Client, text string, written map[string]string, above int64) error {
	newer, err := documents.ParseIndex(text)
	if err != nil {
		return err
	}
	ids := slices.Sorted(maps.Keys(written))
	for name := range newer.Channels {
		ids = append(ids, sdk.ChannelDataID(name))
	}
	docs, err := loadAll(ctx, s, slices.DeleteFunc(ids, func(id string) bool { return written[id] != "" }))
	if err != nil {
		return err
	}
	maps.Copy(docs, written)
	for _, name := range slices.Sorted(maps.Keys(newer.Channels)) {
		if docs[sdk.ChannelDataID(name)] == "" {
			s.Settings.Warn(name, "the rules of this channel are not in Nacos, in the backup or in any process; restore another backup, or create the channel again")
		}
	}
	_, err = s.Documents().UpdateIndex(ctx, max(above, newer.Revision), func(ix *sdk.Index) (bool, error) {
		if text != "" {
			ix.Settings, ix.Requires = newer.Settings, newer.Requires
			ix.Lanes, ix.Lists = mergeMaps(newer.Lanes, ix.Lanes), mergeMaps(ix.Lists, newer.Lists)
		}
		for id, doc := range docs {
			addToIndex(ix, id, doc)
		}
		return true, nil
	})
	for _, id := range slices.Sorted(maps.Keys(written)) {
		if ch, parseErr := sdk.ParseChannel(written[id]); parseErr == nil && id == sdk.ChannelDataID(ch.Name) && err == nil {
			err = s.Documents().AddToHistory(ctx, ch.Name, documents.Entry{Revision: ch.Revision, At: ch.Publish.At, By: ch.Publish.By, Note: ch.Publish.Note, Document: written[id]})
		}
	}
	return err
}

// mergeMaps returns the entries of both maps. Those of the second have priority.
func mergeMaps[V any](first, second map[string]V) map[string]V {
	all := map[string]V{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// addToIndex records the revision of a list or a channel, and the claims of an active channel.
func addToIndex(ix *sdk.Index, id, text string) {
	if name, ok := strings.CutPrefix(id, sdk.ListPrefix); ok {
		ix.Lists = mergeMaps(ix.Lists, map[string]int64{name: max(ix.Lists[name], recovery.ParseRevision(text))})
	}
	ch, err := sdk.ParseChannel(text)
	if err != nil || id != sdk.ChannelDataID(ch.Name) || len(ch.Services) == 0 { // without services: it was deleted
		return
	}
	ix.Channels[ch.Name] = max(ix.Channels[ch.Name], ch.Revision)
	for _, service := range ch.Services {
		if ch.IsActive() && ix.Owners[service] == "" {
			ix.Owners[service] = ch.Name
		}
	}
}

// recoverFromProcesses publishes the lost documents that processes offer. It leaves a channel to
// Repair if its history is as new as the copy, or if the operator forces the stored document.
func recoverFromProcesses(ctx context.Context, s *storage.Client, channel string, history []documents.Entry) error {
	reports, _ := s.Backend.Agents(ctx) // Repair warns of the error
	e, id := recovery.CollectEvidence(reports), sdk.ChannelDataID(channel)
	stored, err := s.Documents().Load(ctx, id)
	if err != nil {
		return err
	}
	if n := len(history); n > 0 && history[n-1].Revision >= recovery.ParseRevision(e.DocumentCopies[id]) || s.Settings.Force && stored != "" {
		delete(e.DocumentCopies, id)
	}
	if len(e.DocumentCopies) == 0 {
		return nil
	}
	done, err := restoreDocuments(ctx, s, nil, e)
	for _, d := range done {
		if d.Action == string(recovery.ActionFromProcesses) {
			s.Settings.Warn(channel, d.DataID+" was lost and has been restored from the copy in a running process")
		}
	}
	return err
}
