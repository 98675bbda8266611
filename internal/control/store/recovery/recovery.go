// Package recovery decides which documents to publish after the backend has lost some. It compares
// three sources: the backend, a backup, and what the processes report. It does no I/O.
package recovery

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Evidence is what the processes know about the documents.
type Evidence struct {
	Revisions      map[string]int64  // by document: the highest revision that a process follows
	DocumentCopies map[string]string // by document: the newest text that a process offers
	HasReports     bool
}

// CollectEvidence reads the evidence from reports. It ignores copies that cannot be read.
func CollectEvidence(reports []sdk.Report) Evidence {
	e := Evidence{Revisions: map[string]int64{}, DocumentCopies: map[string]string{}, HasReports: len(reports) > 0}
	follows := func(id string, revision int64) {
		if revision > e.Revisions[id] {
			e.Revisions[id] = revision
		}
	}
	copied := map[string]int64{}
	for i := range reports {
		r := &reports[i]
		follows(catalog.Index, r.Index)
		follows(catalog.Migrations, r.Messages.Revision)
		for _, c := range r.Channels {
			follows(sdk.ChannelDataID(c.Channel), c.Revision)
		}
		for _, l := range r.Lines {
			follows(catalog.VersionSet+l.Line, l.Revision)
		}
		copies, _ := sdk.ReadSections[kept.Copy](r, kept.Section)
		for _, c := range copies {
			if !catalog.KindOf(c.ID).IsRecoverable {
				continue
			}
			if follows(c.ID, c.Revision); c.Revision <= copied[c.ID] {
				continue
			}
			if text, err := c.Text(); err == nil && ParseRevision(text) == c.Revision && Check(c.ID, text) == nil {
				e.DocumentCopies[c.ID], copied[c.ID] = text, c.Revision
			}
		}
	}
	return e
}

// ParseRevision returns the revision of a document; 0 if it has none or cannot be read.
func ParseRevision(text string) int64 {
	var doc struct {
		Revision int64 `yaml:"revision"`
	}
	if yaml.Unmarshal([]byte(text), &doc) != nil {
		return 0
	}
	return doc.Revision
}

// Check returns an error if processes would refuse the index or the document of a channel.
func Check(id, text string) error {
	if name, ok := strings.CutPrefix(id, catalog.Channel); ok {
		ch, err := sdk.ParseChannel(text)
		if err == nil && ch.Name != name {
			return sdk.ErrWrongName
		}
		return err
	}
	if id == catalog.Index {
		_, err := sdk.ParseIndex(text)
		return err
	}
	return nil
}

// Action is the decision for one document.
type Action string

// The actions.
const (
	ActionFromBackup    Action = "from the backup"
	ActionFromProcesses Action = "from the processes"
	ActionKept          Action = "kept"      // the backend has it, in this or a newer revision
	ActionSkipped       Action = "skipped"   // it describes an earlier state of a release
	ActionOutdated      Action = "outdated"  // a newer revision is known, but no source has its text
	ActionUnchecked     Action = "unchecked" // it has a release, and no process can confirm that it is current
)

// IsRefusal reports whether the action forbids the whole restore.
func (a Action) IsRefusal() bool { return a == ActionOutdated || a == ActionUnchecked }

// Decision says what happens to one document. Text is empty unless the document is to be written.
type Decision struct {
	ID     string
	Action Action
	Text   string
}

// Input has the documents of each source by their IDs.
type Input struct {
	StoredDocuments, Backup map[string]string
	Evidence
	IsForced bool // write outdated and unchecked documents too
}

// MissingCopies returns the documents that processes follow and can offer, but that no source has in
// that revision, sorted.
func (in *Input) MissingCopies() (ids []string) {
	for id, followed := range in.Revisions {
		stored := in.StoredDocuments[id]
		isBroken := stored != "" && ParseRevision(stored) == 0 // processes offer only lost documents
		newest := max(ParseRevision(stored), ParseRevision(in.Backup[id]), ParseRevision(in.DocumentCopies[id]))
		if catalog.KindOf(id).IsRecoverable && !isBroken && newest < followed {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Decide returns a decision for each document of the backup, each copy and each missing copy, sorted by
// ID. It never replaces a document by one that is not newer.
func Decide(in Input) (decisions []Decision) {
	ids := slices.Concat(slices.Collect(maps.Keys(in.Backup)), slices.Collect(maps.Keys(in.DocumentCopies)))
	if !in.IsForced { // an index without such a channel would make the processes drop its last copy
		ids = append(ids, slices.DeleteFunc(in.MissingCopies(), func(id string) bool { return id == catalog.Index })...)
	}
	in.Revisions = in.revisionsIncludingIndexes()
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		d := in.decide(id)
		if d.Text != "" && !in.matchesChannel(id) {
			d = Decision{ID: id, Action: ActionSkipped}
		}
		decisions = append(decisions, d)
	}
	return decisions
}

// revisionsIncludingIndexes returns the known revisions, including those that an index of any source names.
func (in *Input) revisionsIncludingIndexes() map[string]int64 {
	known := map[string]int64{}
	maps.Copy(known, in.Revisions)
	for _, docs := range []map[string]string{in.StoredDocuments, in.Backup, in.DocumentCopies} {
		ix, err := sdk.ParseIndex(docs[catalog.Index])
		if err != nil {
			continue
		}
		for prefix, revisions := range map[string]map[string]int64{catalog.Channel: ix.Channels, catalog.List: ix.Lists} {
			for name, revision := range revisions {
				known[prefix+name] = max(known[prefix+name], revision)
			}
		}
	}
	return known
}

func (in *Input) decide(id string) Decision {
	d := Decision{id, ActionFromBackup, in.Backup[id]}
	if text := in.DocumentCopies[id]; ParseRevision(text) > ParseRevision(d.Text) {
		d = Decision{id, ActionFromProcesses, text}
	}
	stored := in.StoredDocuments[id]
	switch {
	case stored != "" && ParseRevision(stored) >= ParseRevision(d.Text):
		return Decision{ID: id, Action: ActionKept}
	case in.IsForced || id == catalog.Index: // the index is merged with the documents
	case ParseRevision(d.Text) < in.Revisions[id]:
		return Decision{ID: id, Action: ActionOutdated}
	case !in.HasReports && isActiveChannel(id, d.Text):
		return Decision{ID: id, Action: ActionUnchecked}
	}
	return d
}

// matchesChannel reports whether a document of the backup is true for the rules that will be in force.
func (in *Input) matchesChannel(id string) bool {
	kind := catalog.KindOf(id)
	if kind.Validity == catalog.UntilReplaced {
		return true
	}
	channel := in.decide(sdk.ChannelDataID(kind.Name(id)))
	then, now := in.Backup[channel.ID], channel.Text
	if channel.Action == ActionKept {
		now = in.StoredDocuments[channel.ID]
	}
	return then == now || kind.Validity == catalog.UntilReleaseMoves && isIdleAfterSameRelease(then, now)
}

// isIdleAfterSameRelease reports whether no release has run between two documents of a channel. An
// idle channel keeps the name and the fence of its last release.
func isIdleAfterSameRelease(then, now string) bool {
	before, err := sdk.ParseChannel(then)
	if err != nil || before.IsActive() {
		return false
	}
	after, err := sdk.ParseChannel(now)
	if err != nil || after.IsActive() {
		return false
	}
	return before.Release.ID == after.Release.ID && (before.Release.Fence == after.Release.Fence || after.Release.ByHand)
}

func isActiveChannel(id, text string) bool {
	if !strings.HasPrefix(id, catalog.Channel) {
		return false
	}
	ch, err := sdk.ParseChannel(text)
	return err == nil && ch.IsActive()
}
