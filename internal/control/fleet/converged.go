package fleet

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Document is the document of a channel that processes must follow.
type Document struct {
	*sdk.Channel
	Hash          string // as processes report it
	IndexRevision int64  // revision of an index that has the channel's revision; 0: there is none
}

// ConvergenceBlockers returns the blockers of a wait until all expected processes have converged at the
// document. need returns the least number of processes of a colour.
func (r *Roster) ConvergenceBlockers(doc Document, need func(service string, color sdk.Color) int) (blockers []Blocker) {
	present, missing := r.PresentAndMissing()
	missing = slices.DeleteFunc(missing, func(m *Member) bool { // withdrawn code may crash
		return doc.IsWithdrawn(m.Report.Identity.Color) && doc.Has(m.Report.Identity.Service)
	})
	for _, m := range WithoutWaived(doc.Channel, missing) {
		seen := msgSeenEarlier.New()
		if !m.lastSeen.IsZero() {
			seen = msgLastSeen.New(m.lastSeen.UTC().Format(time.DateTime))
		}
		blockers = append(blockers, NewBlocker(m.Report.Identity, KindMissing, message.Join(seen, msgStateUnknown.New())))
	}
	isGracePeriodOver := r.isGracePeriodOver(doc.Channel)
	for _, m := range present {
		if b, blocks := CheckConverged(doc, &m.Report); !blocks {
			m.hasMissedGracePeriod = false
		} else if !m.isBlockerWaived(doc.Channel, isGracePeriodOver) {
			blockers = append(blockers, b)
		}
	}
	return append(blockers, r.TooFewProcessesBlockers(doc.Channel, need)...)
}

// CheckConverged reports whether a process blocks a wait for the document, and returns the
// blocker.
func CheckConverged(doc Document, rep *sdk.Report) (b Blocker, blocks bool) {
	id := rep.Identity
	c, named := rep.Of(doc.Name)
	switch {
	case !named && !doc.IsActive() && doc.IndexRevision > 0 && rep.Index >= doc.IndexRevision:
		return Blocker{}, false // the process does not need this idle channel
	case !named:
		return NewBlocker(id, KindBehind, appendProblems(msgUnknownChannel.New(), rep)), true
	case c.Revision == doc.Revision && c.Hash != doc.Hash:
		return NewBlocker(id, KindDiffers, msgDocumentDiffers.New(c.Hash, doc.Hash)), true
	case c.Converged >= doc.Revision:
		return Blocker{}, false
	case c.Revision < doc.Revision:
		return NewBlocker(id, KindBehind, appendProblems(msgAtRevision.New(c.Revision), rep)), true
	case len(c.Blind) > 0:
		return NewBlocker(id, KindBlind, append([]message.Message{message.JoinWithCommas(ReportedReasons(&c)...)}, describeReportedEdit(rep)...)...), true
	}
	return NewBlocker(id, KindBehind, appendProblems(msgNotConverged.New(rep.Origin), rep)), true
}

// appendProblems adds the problems that the process reports to a detail.
func appendProblems(detail message.Message, rep *sdk.Report) message.Message {
	if len(rep.Problems) == 0 {
		return detail
	}
	problems := make([]message.Message, len(rep.Problems))
	for i, problem := range rep.Problems {
		problems[i] = reader.Reported(problem)
	}
	return msgWithProblems.New(detail, message.Join(problems...))
}

// InFlightBlockers returns the processes that have requests of the colour in flight.
func (r *Roster) InFlightBlockers(channel string, color sdk.Color) []Blocker {
	return r.findBusyProcesses(channel, color, func(c *sdk.ChannelReport) int64 { return c.InFlight.Of(color) })
}

// RoutedInFlightBlockers works like InFlightBlockers, but ignores stray requests.
func (r *Roster) RoutedInFlightBlockers(channel string, color sdk.Color) []Blocker {
	return r.findBusyProcesses(channel, color, func(c *sdk.ChannelReport) int64 { return c.InFlight.Of(color) - c.StrayInFlight.Of(color) })
}

func (r *Roster) findBusyProcesses(channel string, color sdk.Color, count func(*sdk.ChannelReport) int64) (blockers []Blocker) {
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		c, _ := m.Report.Of(channel)
		if n := count(&c); n != 0 {
			blockers = append(blockers, NewBlocker(m.Report.Identity, KindBusy, describeInFlight(&m.Report, channel, color, n)))
		}
	}
	return blockers
}

// describeInFlight returns the text for n requests in flight, with the names that the process has
// reported.
func describeInFlight(rep *sdk.Report, channel string, color sdk.Color, n int64) message.Message {
	text := MsgRequestsInFlight.New(n, message.Color(color))
	if c, _ := rep.Of(channel); len(c.Tasks) > 0 {
		return msgWithTasks.New(text, describeTasks(&c, time.Now().Add(-rep.ClockOffset)))
	}
	return text
}

// TooFewProcessesBlockers returns the colours for which fewer processes report than required. A colour that
// Nacos has lost is [KindUnlisted] instead.
func (r *Roster) TooFewProcessesBlockers(ch *sdk.Channel, need func(service string, color sdk.Color) int) (blockers []Blocker) {
	present, _ := r.PresentAndMissing()
	reports, count := make([]sdk.Report, len(present)), CountProcesses(replaceGuards(present))
	for i, m := range present {
		reports[i] = m.Report
	}
	others, absent := CompareServices(ch, reports)
	reaches := r.reaches()
	for _, s := range ch.Services {
		for _, c := range sdk.Colors {
			of := sdk.Identity{Service: s, Color: c}
			want, have := need(s, c), count[ServiceColorKey(of)]
			if isNeeded := IsColorServing(ch, c) && ch.HasOn(s, c) && !ch.IsWaived(s, c); !isNeeded || have >= want {
				continue
			}
			if have == 0 && reaches[ServiceColorKey(of)] == Reached {
				blockers = append(blockers, NewBlocker(of, KindUnlisted, msgUnlisted.New()))
				continue
			}
			detail := MsgTooFewProcesses.New(have, want)
			if near := value.Nearest(s, others...); near != "" && slices.Contains(absent, s) {
				detail = message.Join(detail, msgDidYouMean.New(near))
			}
			blockers = append(blockers, NewBlocker(of, KindShort, detail))
		}
	}
	return blockers
}

// CompareServices returns the services outside the channel that have a report, and the services of
// the channel that have none.
func CompareServices(ch *sdk.Channel, reports []sdk.Report) (others, absent []string) {
	seen := map[string]bool{}
	for i := range reports {
		service := reports[i].Identity.Service
		if !seen[service] && !ch.Has(service) {
			others = append(others, service)
		}
		seen[service] = true
	}
	for _, s := range ch.Services {
		if !seen[s] {
			absent = append(absent, s)
		}
	}
	slices.Sort(others)
	return others, absent
}

// IsColorServing reports whether a colour gets calls according to the document.
func IsColorServing(ch *sdk.Channel, color sdk.Color) bool {
	return ch.StageOf(color) >= sdk.Registered
}

// MatchColor returns a function that matches the processes of a colour that belong to the channel.
func MatchColor(ch *sdk.Channel, color sdk.Color) func(sdk.Identity) bool {
	return func(id sdk.Identity) bool { return id.Color == color && ch.Has(id.Service) }
}
