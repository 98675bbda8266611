package render

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// blocker is a reason why a release does not continue, with the action that resolves it.
type blocker struct {
	Kind            string // its texts are blocked.KIND and cure.KIND
	Subject         string // a gate or a colour
	Count           int    // number of processes; 0: the blocker is not about processes
	Details         []message.Message
	Processes       []fleet.Blocker
	OmittedCount    int    // number of processes that are left out
	Command         string // to run in a shell
	ResponsibleRole string // role that can resolve the blocker; the text is who.ROLE
}

// The values of [blocker.ResponsibleRole].
const (
	responsibleShellUser    = "shell"
	responsibleOperator     = "operator"
	responsibleAdmin        = "admin"
	responsibleServiceOwner = "owner" // of the service
)

const (
	// blockerGracePeriod is the time after a publish in which processes that do not follow yet do not count
	// as blockers.
	blockerGracePeriod = 10 * time.Second
	// maxListedProcesses is the largest number of processes that a blocker names.
	maxListedProcesses = 4
)

// findBlockers returns the reasons why the channel's release does not continue. Those with a button
// come first.
func findBlockers(c *state.Channel, now time.Time) (all []blocker) {
	if z := c.Doc.Zero; z != nil && c.Doc.IsActive() {
		all = append(all, blocker{Kind: "zero", Details: []message.Message{describeZeroShare(z)}, ResponsibleRole: responsibleOperator})
	}
	runs, since := c.Doc.IsActive(), c.Doc.Publish.At
	if rec := c.Release; rec != nil && !rec.State.Over() {
		all = append(all, releaseBlockers(c, rec)...)
		runs = true
		if rec.Since.After(since) {
			since = rec.Since
		}
	}
	stored := storedBlockers(c)
	if stored.LacksCommand {
		all = append(all, blocker{Kind: "command", Details: []message.Message{stored.Platform}, ResponsibleRole: responsibleAdmin})
	} else if !stored.Platform.IsZero() {
		all = append(all, blocker{Kind: "platform", Details: []message.Message{stored.Platform}, ResponsibleRole: responsibleServiceOwner})
	}
	processes := slices.Clone(stored.Processes)
	if c.Board != nil && runs && now.Sub(since) > blockerGracePeriod {
		// The panel's own view also serves a release by hand, and has the processes that the runner has omitted.
		processes = append(processes, slices.DeleteFunc(slices.Clone(c.Board.Holds), func(h fleet.Blocker) bool {
			return slices.ContainsFunc(stored.Processes, func(p fleet.Blocker) bool {
				return p.Kind == h.Kind && p.Service == h.Service && p.Color == h.Color && p.Boot == h.Boot
			})
		})...)
	}
	all = append(all, processBlockers(c.Doc.Name, markReconnecting(c, processes))...)
	if len(all) > 0 {
		all[len(all)-1].OmittedCount += max(0, stored.Omitted-len(processes)+len(stored.Processes))
	}
	return all
}

// kindReconnecting is the kind of a blocker that rests on a missing report, just after an outage of Nacos.
const kindReconnecting fleet.BlockerKind = "reconnecting"

// markReconnecting returns the blockers with [kindReconnecting] where it applies. Their own kinds would advise the
// operator to restart healthy processes, or to declare them dead.
func markReconnecting(c *state.Channel, blockers []fleet.Blocker) []fleet.Blocker {
	if !c.MayReconnect {
		return blockers
	}
	blockers = slices.Clone(blockers)
	for i, b := range blockers {
		if slices.Contains([]fleet.BlockerKind{fleet.KindMissing, fleet.KindShort, fleet.KindDown, fleet.KindUnlisted}, b.Kind) {
			blockers[i].Kind = kindReconnecting
		}
	}
	return blockers
}

// storedBlockers returns what the runner of the channel's release waits for.
func storedBlockers(c *state.Channel) timeline.Blocked {
	if t := c.Timeline(); t != nil {
		return t.Blocked
	}
	return timeline.Blocked{}
}

var (
	textZeroShare  = message.Declare("blocker.zero-share", "%s is kept at zero since %s by %s")
	textWithReason = message.Declare("blocker.with-reason", "%s: %s")
)

func describeZeroShare(z *sdk.Zero) message.Message {
	m := textZeroShare.New(message.Color(z.Color), message.Stamp(z.At), z.By)
	if z.Why == "" {
		return m
	}
	return textWithReason.New(m, z.Why)
}

// releaseBlockers returns the blockers of a release with a plan that its next action does not resolve.
func releaseBlockers(c *state.Channel, rec *record.Record) (all []blocker) {
	next := c.Timeline().Next.Command
	isRunnerAdvised := next == string(record.Rollback) || next != "" && c.Board != nil && !c.Board.Unattended.IsZero()
	if c.HasNoRunner && !isRunnerAdvised {
		b := blocker{Kind: "runner", Command: "bluegreen run " + rec.Channel, ResponsibleRole: responsibleShellUser}
		if c.Board != nil && !c.Board.Unattended.IsZero() {
			b.Details = []message.Message{c.Board.Unattended}
		}
		all = append(all, b)
	}
	for _, g := range newGateViews(c) {
		if g.isBlocking {
			all = append(all, blocker{Kind: "gate", Subject: g.Name, Details: []message.Message{g.Text}, ResponsibleRole: responsibleAdmin})
		}
	}
	return all
}

// processBlockers groups the processes that block a step by the reason.
func processBlockers(channel string, blocking []fleet.Blocker) (all []blocker) {
	for _, h := range blocking {
		i := slices.IndexFunc(all, func(b blocker) bool { return b.Kind == string(h.Kind) })
		if i < 0 {
			i = len(all)
			all = append(all, blocker{Kind: string(h.Kind), ResponsibleRole: responsibleServiceOwner})
			switch h.Kind {
			case fleet.KindMissing:
				all[i].Command, all[i].ResponsibleRole = "bluegreen agent dead "+channel+" "+h.Boot+" --reason '…'", responsibleShellUser
			case fleet.KindDiffers:
				all[i].Command, all[i].ResponsibleRole = "bluegreen repair "+channel, responsibleShellUser
			}
		}
		b := &all[i]
		if b.Count++; b.Count <= maxListedProcesses {
			b.Processes = append(b.Processes, h)
		} else {
			b.OmittedCount++
		}
	}
	return all
}

// blockerTitle returns the first sentence about a blocker.
func (v *Views) blockerTitle(b blocker) string {
	switch {
	case b.Kind == "gate":
		return v.Text("blocked.gate", b.Subject)
	case b.Count > 0:
		return v.Text("blocked.processes", b.Count, v.Text("hold."+b.Kind))
	}
	return v.Text("blocked." + b.Kind)
}
