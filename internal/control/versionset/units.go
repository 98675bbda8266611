package versionset

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// Process follows a line, or has disappeared and may have left units.
type Process struct {
	Service string           `json:"service"`
	Host    string           `json:"host,omitempty"`
	PID     int              `json:"pid,omitempty"`
	Boot    string           `json:"boot"`
	Follows int64            `json:"follows,omitempty"` // the revision that the process has
	Problem string           `json:"problem,omitempty"`
	Units   map[string]int64 `json:"units,omitempty"` // by set; for a process that is gone, the least number
	Gone    time.Time        `json:"gone,omitzero"`   // when the process was first found missing
}

// subscribedProcesses returns the processes that report the line.
func subscribedProcesses(name string, reports []sdk.Report) (all []Process) {
	for i := range reports {
		id := reports[i].Identity
		for _, is := range reports[i].Lines {
			if is.Line != name {
				continue
			}
			p := Process{Service: id.Service, Host: id.Host, PID: id.PID, Boot: id.Boot, Follows: is.Revision, Problem: is.Problem, Units: map[string]int64{}}
			for _, open := range is.Open {
				p.Units[open.Set] = open.Count
			}
			all = append(all, p)
		}
	}
	return all
}

// highestRevision returns the highest revision that one of the processes follows.
func highestRevision(all []Process) (revision int64) {
	for i := range all {
		revision = max(revision, all[i].Follows)
	}
	return revision
}

// Over contains the operator's knowledge about units of processes that have disappeared.
type Over struct {
	Boots   []string      // boot ids of processes without any unit that still runs
	Longest time.Duration // the longest run time of a unit; 0: unknown
}

func (o *Over) declaresUnitsEnded(p *Process, now time.Time) bool {
	return !p.Gone.IsZero() && (slices.Contains(o.Boots, p.Boot) || o.Longest > 0 && now.Sub(p.Gone) > o.Longest)
}

// String returns a text for the history.
func (o *Over) String() string {
	text := ""
	if len(o.Boots) > 0 {
		text = ", units of work of the processes " + strings.Join(o.Boots, ", ") + " declared ended"
	}
	if o.Longest > 0 {
		text += ", assuming that no unit of work runs longer than " + o.Longest.String()
	}
	return text
}

// markIfProcessGone returns the updated note of a process, with the time since when it is gone. It returns nil
// if the line has none of the sets in the note any more.
func markIfProcessGone(o line.Holder, l *line.Line, present []Process, now time.Time) *line.Holder {
	if slices.ContainsFunc(present, func(p Process) bool { return p.Boot == o.Boot }) {
		o.Gone = time.Time{}
		return &o
	}
	if !slices.ContainsFunc(l.Sets, func(s line.Set) bool { _, hasSet := o.Units[s.Name]; return hasSet }) {
		return nil
	}
	if o.Gone.IsZero() {
		o.Gone = now.UTC().Truncate(time.Second)
	}
	return &o
}

// convergenceBlockers returns the processes that do not follow the document yet.
func convergenceBlockers(all []Process, l *line.Line) (blockers []fleet.Blocker) {
	for i := range all {
		if p := &all[i]; p.Gone.IsZero() && p.Follows < l.Revision {
			detail := fmt.Sprintf("at revision %d", p.Follows)
			if p.Problem != "" {
				detail += " (" + p.Problem + ")"
			}
			blockers = append(blockers, p.newBlocker(fleet.KindBehind, detail))
		}
	}
	return blockers
}

// retireBlockers returns the processes that prevent the removal of a set.
func retireBlockers(all []Process, l *line.Line, set string) []fleet.Blocker {
	blockers := convergenceBlockers(all, l)
	for i := range all {
		p := &all[i]
		units, hasSet := p.Units[set]
		switch {
		case p.Gone.IsZero() && units > 0:
			blockers = append(blockers, p.newBlocker(fleet.KindBusy, fmt.Sprintf("with %d units of work on set %s", units, set)))
		case !p.Gone.IsZero() && hasSet:
			blockers = append(blockers, p.newBlocker(fleet.KindMissing, fmt.Sprintf("since %s, and may have left units of work on set %s; wait until another process adopts them, or declare them ended",
				message.Stamp(p.Gone), set)))
		}
	}
	slices.SortStableFunc(blockers, func(a, b fleet.Blocker) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Boot, b.Boot))
	})
	return blockers
}

func (p *Process) newBlocker(kind fleet.BlockerKind, detail string) fleet.Blocker {
	return fleet.Blocker{Kind: kind, Service: p.Service, Host: p.Host, PID: p.PID, Boot: p.Boot, Detail: message.Text(detail)}
}
