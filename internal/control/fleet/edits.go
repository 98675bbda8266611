package fleet

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	msgInstanceEdited   = message.Declare("edit.overrides", "an edit in the Nacos console overrides instance %s of service %s, and blocks the release")
	msgInstanceUnlisted = message.Declare("edit.unlisted", "Nacos does not list instance %s of service %s; if it is offline in the console, it blocks the release")
	msgUndoEdit         = message.Declare("edit.undo", "undo the edit in the console, or run bluegreen registry restore %s --record %s --instance %s")
)

// Edit is an instance that an edit in the Nacos console keeps from following the rules.
type Edit struct{ Text, Remedy message.Message }

func newEdit(text message.Format, service string, instance inventory.Instance) Edit {
	return Edit{text.New(instance.Address, service), msgUndoEdit.New(service, instance.Record, instance.Address)}
}

// FindEdits returns the edited instances of an idle channel, at most one for each process.
//
// A process needs about half a minute to notice an edit, so FindEdits also names instances that the
// registry does not list. listed has the addresses of the enabled instances by service, and may be nil.
func FindEdits(ch *sdk.Channel, reports []sdk.Report, listed map[string][]string) (edits []Edit) {
	for i := range reports {
		rep := &reports[i]
		if !mustFollow(ch, rep) {
			continue
		}
		if instance, ok := reportedEdit(rep); ok {
			edits = append(edits, newEdit(msgInstanceEdited, rep.Identity.Service, instance))
		} else if instance, ok := findUnlisted(ch, rep, listed[rep.Identity.Service]); ok {
			edits = append(edits, newEdit(msgInstanceUnlisted, rep.Identity.Service, instance))
		}
	}
	return edits
}

// EditBlockers returns the processes that report an edit. An unlisted instance is not a blocker, because
// its process may register at another Nacos.
func (r *Roster) EditBlockers(ch *sdk.Channel) (blockers []Blocker) {
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		if details := describeReportedEdit(&m.Report); details != nil && mustFollow(ch, &m.Report) {
			blockers = append(blockers, NewBlocker(m.Report.Identity, KindBlind, details...))
		}
	}
	return blockers
}

// mustFollow reports whether the rules of the channel govern the instances of a process.
func mustFollow(ch *sdk.Channel, rep *sdk.Report) bool {
	id := rep.Identity
	return ch.Has(id.Service) && id.Color != sdk.Neutral && !rep.Leaving && !MatchWaived(ch)(id)
}

// describeReportedEdit returns the text and the remedy for the edit that a process reports, or nil.
func describeReportedEdit(rep *sdk.Report) []message.Message {
	instance, ok := reportedEdit(rep)
	if !ok {
		return nil
	}
	edit := newEdit(msgInstanceEdited, rep.Identity.Service, instance)
	return []message.Message{edit.Text, edit.Remedy}
}

func reportedEdit(rep *sdk.Report) (inventory.Instance, bool) {
	for _, records := range readRecords(rep) {
		if records.Edited.Address != "" {
			return records.Edited, true
		}
	}
	return inventory.Instance{}, false
}

// findUnlisted returns an instance that the process has enabled, and that is not among the listed ones.
func findUnlisted(ch *sdk.Channel, rep *sdk.Report, listed []string) (inventory.Instance, bool) {
	if c, _ := rep.Of(ch.Name); len(listed) == 0 || c.Converged != ch.Revision {
		return inventory.Instance{}, false
	}
	withoutBrackets := strings.NewReplacer("[", "", "]", "").Replace
	for _, records := range readRecords(rep) {
		for _, address := range records.Addresses {
			if !slices.Contains(listed, address) && !slices.Contains(listed, withoutBrackets(address)) {
				names := slices.Concat(slices.Collect(maps.Values(records.Groups))...)
				slices.Sort(names)
				return inventory.Instance{Record: cmp.Or(strings.Join(names, ","), "NAME"), Address: address}, true
			}
		}
	}
	return inventory.Instance{}, false
}

func readRecords(rep *sdk.Report) []inventory.Records {
	records, _ := sdk.ReadSections[inventory.Records](rep, inventory.RecordsSection) // unreadable counts as absent
	return records
}
