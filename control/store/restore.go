package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/recovery"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrLost means that processes follow a newer revision of a document than the backend has.
var ErrLost = errors.New("processes know more than Nacos")

// ErrOutdated means that [Store.Restore] has left out documents that are or may be outdated.
var ErrOutdated = errors.New("documents that may be outdated were not restored")

// lostAdvice is the way out of [ErrLost].
const lostAdvice = "run bluegreen restore with the last backup; without one, bluegreen repair CHANNEL takes the rules from the processes"

// lostDocuments describes the documents of which the backend lacks the revision that processes
// follow, by ID. The reports must have been read before the call.
func (s *Store) lostDocuments(ctx context.Context, reports []sdk.Report, isWanted func(id string) bool) (map[string]string, error) {
	lost := map[string]string{}
	for id, revision := range recovery.Collect(reports).Revisions {
		if !isWanted(id) {
			continue
		}
		text, err := s.Load(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
		if stored := recovery.Revision(text); text == "" {
			lost[id] = fmt.Sprintf("they follow revision %d, and the document is gone", revision)
		} else if stored > 0 && stored < revision {
			lost[id] = fmt.Sprintf("they follow revision %d, and the document has revision %d", revision, stored)
		}
	}
	return lost, nil
}

func anyDocument(string) bool { return true }

// lintLost returns a problem for each lost document. Lint reports a backend that cannot be read.
func (s *Store) lintLost(ctx context.Context) (findings []Finding) {
	reports, _ := s.backend.Agents(ctx)
	lost, _ := s.lostDocuments(ctx, reports, anyDocument)
	for _, id := range sortedKeys(lost) {
		findings = append(findings, Finding{Problem, id, ErrLost.Error() + ": " + lost[id], lostAdvice})
	}
	return findings
}

// CheckLost returns an error that wraps [ErrLost] if processes follow a revision of the channel that
// the backend lacks. It returns nil if this cannot be determined.
func (s *Store) CheckLost(ctx context.Context, channel string) error {
	id := sdk.ChannelDataID(channel)
	reports, _ := s.backend.Agents(ctx)
	if lost, _ := s.lostDocuments(ctx, reports, func(other string) bool { return other == id }); len(lost) > 0 {
		return fmt.Errorf("%w: %s; %s", ErrLost, lost[id], lostAdvice)
	}
	return nil
}

// refuseOffered returns an error if processes offer the lost document of a channel. A new, idle channel
// with that name would end its release at once.
func (s *Store) refuseOffered(ctx context.Context, channel string) error {
	reports, _ := s.backend.Agents(ctx) // the search for the highest revision warns of the error
	if recovery.Collect(reports).Copies[sdk.ChannelDataID(channel)] == "" {
		return nil
	}
	return fmt.Errorf("channel %s: %w: they still follow it; %s", channel, ErrLost, lostAdvice)
}

// Lister is a [Backend] that can list its documents.
type Lister interface {
	// List returns the names of all documents.
	List(ctx context.Context) ([]string, error)
}

// List implements [Lister].
func (m *Memory) List(context.Context) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(sortedKeys(m.docs), func(id string) bool { return m.docs[id] == "" }), m.err
}

// isBackedUp reports whether a document is ours, and means something after its writers have ended.
func isBackedUp(id string) bool {
	transient := []string{sdk.GoodbyePrefix, "bluegreen.runners.", "bluegreen.selftest"}
	return strings.HasPrefix(id, "bluegreen.") && !slices.ContainsFunc(transient, func(prefix string) bool { return strings.HasPrefix(id, prefix) })
}

// Backup returns all documents of the rules by their names, from one revision of the index. The
// backend must be a [Lister]. Backup returns an error if there is no index or documents are lost, so
// that the result never replaces a better backup.
func (s *Store) Backup(ctx context.Context) (map[string]string, error) {
	reports, _ := s.backend.Agents(ctx) // a backup does not depend on them
	lost, err := s.lostDocuments(ctx, reports, anyDocument)
	if err != nil {
		return nil, err
	}
	if len(lost) > 0 {
		return nil, fmt.Errorf("%w: %s; %s", ErrLost, strings.Join(sortedKeys(lost), ", "), lostAdvice)
	}
	for range documents.Attempts {
		before, err := s.Load(ctx, sdk.IndexDataID)
		if err != nil {
			return nil, err
		}
		if before == "" {
			return nil, errors.New("there is no index, so there is nothing to back up; check the namespace and the group")
		}
		docs, err := s.Documents(ctx, isBackedUp)
		if err != nil {
			return nil, err
		}
		if docs[sdk.IndexDataID] == "" {
			return nil, errors.New("the list of documents lacks the index; check the right to list configurations")
		}
		if after, err := s.Load(ctx, sdk.IndexDataID); err != nil || after == before {
			return docs, err
		}
	}
	return nil, fmt.Errorf("the rules have changed during each of %d attempts: %w", documents.Attempts, sdk.ErrConflict)
}

// Documents returns the wanted documents by their names. The backend must be a [Lister].
func (s *Store) Documents(ctx context.Context, isWanted func(dataID string) bool) (map[string]string, error) {
	lister, ok := s.backend.(Lister)
	if !ok {
		return nil, errors.New("the backend cannot list its documents")
	}
	ids, err := lister.List(ctx)
	if err != nil {
		return nil, err
	}
	return s.loadAll(ctx, slices.DeleteFunc(ids, func(id string) bool { return !isWanted(id) }))
}

// loadAll returns those of the documents that exist.
func (s *Store) loadAll(ctx context.Context, ids []string) (map[string]string, error) {
	docs := map[string]string{}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		text, err := s.Load(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
		if text != "" {
			docs[id] = text
		}
	}
	return docs, nil
}

// Restored says what [Store.Restore] has done with one document.
type Restored struct {
	DataID string `json:"dataId"`
	// Action is "from the backup" or "from the processes" for a document that was written. Otherwise
	// it is "kept", "skipped", "outdated" or "unchecked".
	Action string `json:"action"`
}

// Restore publishes the documents of a [Store.Backup] that the backend lacks, or has in an older
// revision. It takes the newer copy that a process offers instead, and then skips the backup's plan,
// roster and certificates of that channel.
//
// Unless forced, Restore leaves out a document that is older than what the processes follow, and an
// active channel while no process reports. It then restores the others and returns [ErrOutdated].
func (s *Store) Restore(ctx context.Context, backup map[string]string) (done []Restored, err error) {
	for _, id := range sortedKeys(backup) {
		if !isBackedUp(id) || backup[id] == "" || len(backup[id]) > sdk.MaxDocument {
			return nil, fmt.Errorf("the backup has %q, which is not a document of the rules", id)
		}
		if err := recovery.Check(id, backup[id]); err != nil {
			return nil, fmt.Errorf("%s in the backup: %w", id, err)
		}
	}
	reports, err := s.backend.Agents(ctx)
	if err != nil && !s.cfg.force {
		return nil, fmt.Errorf("the backup cannot be compared with the processes: %w", err)
	}
	return s.restore(ctx, backup, recovery.Collect(reports))
}

func (s *Store) restore(ctx context.Context, backup map[string]string, e recovery.Evidence) (done []Restored, err error) {
	in := recovery.Input{Backup: backup, Evidence: e, IsForced: s.cfg.force}
	if in.Stored, err = s.loadAll(ctx, slices.Concat(sortedKeys(backup), sortedKeys(e.Copies), []string{sdk.IndexDataID})); err != nil {
		return nil, err
	}
	var refused []string
	index, written := "", map[string]string{}
	for _, d := range recovery.Decide(in) {
		switch {
		case d.Action == recovery.Outdated, d.Action == recovery.Unchecked:
			refused = append(refused, d.ID)
		case d.ID == sdk.IndexDataID:
			index = d.Text
		case d.Text != "":
			if err := s.Replace(ctx, d.ID, d.Text, in.Stored[d.ID]); err != nil {
				return done, fmt.Errorf("%s: %w", d.ID, err)
			}
			written[d.ID] = d.Text
		}
		done = append(done, Restored{d.ID, string(d.Action)})
	}
	if index != "" || len(written) > 0 { // last, so that processes find every channel that it names
		if err := s.restoreIndex(ctx, index, written, e.Revisions[sdk.IndexDataID]); err != nil {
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
func (s *Store) restoreIndex(ctx context.Context, text string, written map[string]string, above int64) error {
	newer, err := documents.ParseIndex(text)
	if err != nil {
		return err
	}
	ids := sortedKeys(written)
	for name := range newer.Channels {
		ids = append(ids, sdk.ChannelDataID(name))
	}
	docs, err := s.loadAll(ctx, slices.DeleteFunc(ids, func(id string) bool { return written[id] != "" }))
	if err != nil {
		return err
	}
	maps.Copy(docs, written)
	for _, name := range sortedKeys(newer.Channels) {
		if docs[sdk.ChannelDataID(name)] == "" {
			s.emit(Warned{name, "no source has its rules; restore a backup, or create the channel again"})
		}
	}
	_, err = s.documents().UpdateIndex(ctx, max(above, newer.Revision), func(ix *sdk.Index) (bool, error) {
		if text != "" {
			ix.Settings, ix.Requires = newer.Settings, newer.Requires
			ix.Lanes, ix.Lists = merged(newer.Lanes, ix.Lanes), merged(ix.Lists, newer.Lists)
		}
		for id, doc := range docs {
			addToIndex(ix, id, doc)
		}
		return true, nil
	})
	for _, id := range sortedKeys(written) {
		if ch, parseErr := sdk.ParseChannel(written[id]); parseErr == nil && id == sdk.ChannelDataID(ch.Name) && err == nil {
			err = s.Remember(ctx, ch.Name, Entry{ch.Revision, ch.Publish.At, ch.Publish.By, ch.Publish.Note, written[id]})
		}
	}
	return err
}

// merged returns the entries of both maps. Those of the second have priority.
func merged[V any](first, second map[string]V) map[string]V {
	all := map[string]V{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// addToIndex records the revision of a list or a channel, and the claims of an active channel.
func addToIndex(ix *sdk.Index, id, text string) {
	if name, ok := strings.CutPrefix(id, sdk.ListPrefix); ok {
		ix.Lists = merged(ix.Lists, map[string]int64{name: max(ix.Lists[name], recovery.Revision(text))})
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
func (s *Store) recoverFromProcesses(ctx context.Context, channel string, history []Entry) error {
	reports, _ := s.backend.Agents(ctx) // Repair warns of the error
	e, id := recovery.Collect(reports), sdk.ChannelDataID(channel)
	stored, err := s.Load(ctx, id)
	if err != nil {
		return err
	}
	if n := len(history); n > 0 && history[n-1].Revision >= recovery.Revision(e.Copies[id]) || s.cfg.force && stored != "" {
		delete(e.Copies, id)
	}
	if len(e.Copies) == 0 {
		return nil
	}
	done, err := s.restore(ctx, nil, e)
	for _, d := range done {
		if d.Action == string(recovery.FromProcesses) {
			s.emit(Warned{channel, d.DataID + " was lost; it is published again from the copy of a process"})
		}
	}
	return err
}
