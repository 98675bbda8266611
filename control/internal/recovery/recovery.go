// Package recovery decides which documents to publish after the backend has lost some. It compares
// three sources: the backend, a backup, and what the processes report. It does no I/O.
package recovery

import (
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/kept"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Names of documents whose packages control/store must not import.
const (
	migrationsDataID = "bluegreen.mq"    // mq.DataID
	versionSetPrefix = "bluegreen.line." // line.Prefix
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
		follows(sdk.IndexDataID, r.Index)
		follows(migrationsDataID, r.Messages.Revision)
		for _, c := range r.Channels {
			follows(sdk.ChannelDataID(c.Channel), c.Revision)
		}
		for _, l := range r.Lines {
			follows(versionSetPrefix+l.Line, l.Revision)
		}
		copies, _ := sdk.ReadSections[kept.Copy](r, kept.Section)
		for _, c := range copies {
			if c.ID != sdk.IndexDataID && c.ID != migrationsDataID && !strings.HasPrefix(c.ID, sdk.ChannelPrefix) {
				continue // a report must not make control write a plan, which has commands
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
	if name, ok := strings.CutPrefix(id, sdk.ChannelPrefix); ok {
		ch, err := sdk.ParseChannel(text)
		if err == nil && ch.Name != name {
			return sdk.ErrWrongName
		}
		return err
	}
	if id == sdk.IndexDataID {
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

// Decide returns a decision for each document of the backup and each copy, sorted by ID. It never
// replaces a document by one that is not newer.
func Decide(in Input) (decisions []Decision) {
	in.Revisions = in.revisionsIncludingIndexes()
	ids := slices.Concat(slices.Collect(maps.Keys(in.Backup)), slices.Collect(maps.Keys(in.DocumentCopies)))
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		d := in.decide(id)
		if channel, ok := channelOfReleaseDocument(id); ok && d.Text != "" && !in.isBackupCurrent(sdk.ChannelDataID(channel)) {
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
		ix, err := sdk.ParseIndex(docs[sdk.IndexDataID])
		if err != nil {
			continue
		}
		for prefix, revisions := range map[string]map[string]int64{sdk.ChannelPrefix: ix.Channels, sdk.ListPrefix: ix.Lists} {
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
	case in.IsForced || id == sdk.IndexDataID: // the index is merged with the documents
	case ParseRevision(d.Text) < in.Revisions[id]:
		return Decision{ID: id, Action: ActionOutdated}
	case !in.HasReports && isActiveChannel(id, d.Text):
		return Decision{ID: id, Action: ActionUnchecked}
	}
	return d
}

// isBackupCurrent reports whether the backup has the document of a channel that will be in force.
func (in *Input) isBackupCurrent(id string) bool {
	d := in.decide(id)
	return d.Action == ActionFromBackup || d.Action == ActionKept && in.StoredDocuments[id] == in.Backup[id]
}

func isActiveChannel(id, text string) bool {
	if !strings.HasPrefix(id, sdk.ChannelPrefix) {
		return false
	}
	ch, err := sdk.ParseChannel(text)
	return err == nil && ch.IsActive()
}

// channelOfReleaseDocument returns the channel of a document that is valid only for one revision of that channel:
// the progress of a plan, a roster or a certificate.
func channelOfReleaseDocument(id string) (channel string, ok bool) {
	if rest, ok := strings.CutPrefix(id, "bluegreen.certificate."); ok {
		return rest[:max(0, strings.LastIndex(rest, "."))], true
	}
	if channel, ok = strings.CutPrefix(id, "bluegreen.roster."); ok {
		return channel, true
	}
	return strings.CutPrefix(id, "bluegreen.release.")
}
