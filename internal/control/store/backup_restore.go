package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/recovery"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrOutdated means that Store.Restore has written nothing, because documents are or may be outdated.
var ErrOutdated = errors.New("nothing was restored, because documents may be outdated")

// Restored says what Store.Restore has done with one document.
type Restored struct {
	DataID string `json:"dataId"`
	// Action is "from the backup", "from the processes" or, for a rule for Java, "from the channel" if
	// the document was written. Otherwise it is "kept", "skipped", "outdated" or "unchecked".
	Action string `json:"action"`
}

// Restore publishes the documents of a [Store.Backup] that the backend lacks, or has in an older
// revision. It takes the newer copy that a process offers instead, and waits up to 75 s for such copies.
// It then skips the backup's roster and certificates of that channel, and its plan if a release has
// run since. With [WithDubboRules], it writes the rules for Java again.
//
// Unless forced, Restore writes nothing if a document is older than what the processes follow, or if
// a channel is active while no process reports. It then returns these documents and [ErrOutdated].
func (s *Store) Restore(ctx context.Context, backup map[string]string) (done []Restored, err error) {
	for _, id := range slices.Sorted(maps.Keys(backup)) {
		if !belongsInBackup(id) || backup[id] == "" {
			return nil, fmt.Errorf("the backup contains %q, which is not a valid bluegreen document", id)
		}
		if err := recovery.Check(id, backup[id]); err != nil {
			return nil, fmt.Errorf("invalid document %s in the backup: %w; correct the document or use another backup", id, err)
		}
	}
	in, err := awaitCopies(ctx, s, backup)
	if err != nil {
		return nil, err
	}
	if done, err = restoreDocuments(ctx, s, in); err != nil {
		return done, err
	}
	var channels []string
	for _, d := range done {
		if name, ok := strings.CutPrefix(d.DataID, catalog.Channel); ok {
			channels = append(channels, name)
		}
	}
	rules, err := restoreJavaRules(ctx, s, channels)
	return append(done, rules...), err
}

// restoreJavaRules writes the rules for Java that the documents of the channels describe.
func restoreJavaRules(ctx context.Context, s *Store, channels []string) (done []Restored, _ error) {
	var errs []error
	for _, name := range channels {
		doc, err := s.Document(ctx, name)
		if err == nil {
			var written []string
			written, err = s.RestoreJavaRules(ctx, doc.Channel)
			for _, id := range written {
				done = append(done, Restored{id, "from the channel"})
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("the documents are restored, but not the rules for Java of channel %s: %w", name, err))
		}
	}
	return done, errors.Join(errs...)
}

// A process notices a loss with its next poll, after at most a minute, and then reports its copies.
const (
	copyTimeout      = 75 * time.Second
	copyPollInterval = 2 * time.Second
)

var errNoReports = errors.New("failed to read the process reports, which show whether the documents are current")

// awaitCopies reads all sources. Unless forced, it waits until the processes have offered the
// documents that they follow and that no other source has.
func awaitCopies(ctx context.Context, s *Store, backup map[string]string) (recovery.Input, error) {
	deadline := time.Now().Add(copyTimeout)
	for isFirst := true; ; isFirst = false {
		reports, err := s.Agents(ctx)
		in := recovery.Input{Backup: backup, Evidence: recovery.CollectEvidence(reports), IsForced: s.settings.Force}
		if err != nil && !in.IsForced {
			return in, message.Because.NewError(errNoReports, err)
		}
		followed := append(slices.Collect(maps.Keys(in.Revisions)), catalog.Index)
		if in.StoredDocuments, err = loadAll(ctx, s, followed); err != nil {
			return in, err
		}
		missing := in.MissingCopies()
		if len(backup) == 0 && in.StoredDocuments[catalog.Index] == "" && len(reports) == 0 {
			missing = []string{catalog.Index} // Nacos is empty, and the processes may not have reconnected yet
		}
		if len(missing) == 0 || in.IsForced || time.Now().After(deadline) {
			others, err := loadAll(ctx, s, slices.Collect(maps.Keys(backup)))
			maps.Copy(in.StoredDocuments, others)
			return in, err
		}
		if isFirst {
			s.settings.Warn("restore", message.Text(fmt.Sprintf("waiting up to %s for the processes to offer their copies of %s", copyTimeout, strings.Join(missing, ", "))))
		}
		if !pause.For(ctx, copyPollInterval) {
			return in, context.Cause(ctx)
		}
	}
}

// restoreDocuments decides about all documents before it writes one. After [ErrOutdated], it returns
// only the refused ones.
func restoreDocuments(ctx context.Context, s *Store, in recovery.Input) (done []Restored, err error) {
	decisions := recovery.Decide(in)
	var refused []string
	for _, d := range decisions {
		if d.Action.IsRefusal() {
			refused, done = append(refused, d.ID), append(done, Restored{d.ID, string(d.Action)})
		}
	}
	if len(refused) > 0 {
		return done, fmt.Errorf("%w: %s; use a newer backup, wait until the processes report, or use --force and then repair", ErrOutdated, strings.Join(refused, ", "))
	}
	index, written := "", map[string]string{}
	for _, d := range decisions {
		switch {
		case d.ID == catalog.Index:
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
		err = restoreIndex(ctx, s, index, written, in.Revisions[catalog.Index])
	}
	return done, err
}

// restoreIndex makes the index name the documents that exist now. text is an index that is newer than
// the stored one, or "". The result has a higher revision than that one and than above.
func restoreIndex(ctx context.Context, s *Store, text string, written map[string]string, above int64) error {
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
			s.settings.Warn(name, message.Text("the rules of this channel are not in Nacos, in the backup or in any process; restore another backup, or create the channel again"))
		}
	}
	_, err = s.Documents().UpdateIndex(ctx, max(above, newer.Revision), func(ix *sdk.Index) (bool, error) {
		if stored := *ix; text != "" {
			*ix = *newer // with its unknown fields
			ix.Revision, ix.Channels, ix.Owners = stored.Revision, stored.Channels, stored.Owners
			ix.Lanes, ix.Lists = mergeMaps(newer.Lanes, stored.Lanes), mergeMaps(stored.Lists, newer.Lists)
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
	if name, ok := strings.CutPrefix(id, catalog.List); ok {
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
func recoverFromProcesses(ctx context.Context, s *Store, channel string, history []documents.Entry) error {
	id, fromHistory := sdk.ChannelDataID(channel), map[string]string{}
	if n := len(history); n > 0 {
		fromHistory[id] = history[n-1].Document
	}
	in, err := awaitCopies(ctx, s, fromHistory)
	if errors.Is(err, errNoReports) {
		return nil // Repair warns of the error
	} else if err != nil {
		return err
	}
	in.Backup = nil
	isInHistory := len(history) > 0 && recovery.ParseRevision(fromHistory[id]) >= recovery.ParseRevision(in.DocumentCopies[id])
	isStoredForced := in.IsForced && in.StoredDocuments[id] != ""
	if isInHistory || isStoredForced {
		delete(in.DocumentCopies, id)
		delete(in.Revisions, id)
	}
	if len(in.DocumentCopies) == 0 {
		return nil
	}
	done, err := restoreDocuments(ctx, s, in)
	for _, d := range done {
		if d.Action == string(recovery.ActionFromProcesses) {
			s.settings.Warn(channel, message.Text(d.DataID+" was lost and has been restored from the copy in a running process"))
		}
	}
	return err
}
