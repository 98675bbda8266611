// Package certificate decides whether a colour is drained: whether any process of it still has
// work, or may get some. Its functions use only their arguments, and no clock.
package certificate

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Blockers of a certificate, in addition to those of package fleet.
const (
	KindStarted    fleet.BlockerKind = "started"    // has started work of the colour since the last check
	KindUndrained  fleet.BlockerKind = "undrained"  // has consumer groups or jobs that run, or may run
	KindSilent     fleet.BlockerKind = "silent"     // has consumer groups or jobs, but does not report their state
	KindUnreported fleet.BlockerKind = "unreported" // the registry has instances without a process that reports
	// KindUnregistered means that processes of the service report, but the registry does not list any
	// of its instances.
	KindUnregistered fleet.BlockerKind = "unregistered"
)

// Check returns the blockers of a certificate: the reasons why a process of the colour may still
// have work, or may get some.
//
// The certificate needs all of this:
//
//   - No process is missing, and all processes follow the document, in which the colour is out.
//     This applies to the colour's own processes and for those that may still call them.
//   - No process has work of the colour in flight.
//   - The colour's own processes have started nothing since before. They have handed over their
//     consumer groups and jobs at revision out, at which the colour left, or later.
func Check(r *fleet.Roster, doc fleet.Document, color sdk.Color, out int64, before map[string]StartCounts, need func(string, sdk.Color) int) []fleet.Blocker {
	own := fleet.MatchColor(doc.Channel, color)
	blockers := append(r.ConvergenceBlockers(doc, need), r.InFlightBlockers(doc.Name, color)...)
	blockers = append(blockers, NewWorkBlockers(r, doc.Name, color, before, own)...)
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		if own(m.Report.Identity) {
			blockers = append(blockers, OpenWorkBlockers(&m.Report, doc.Name, out)...)
		}
	}
	blockers = append(blockers, UnregisteredServiceBlockers(r, doc.Channel)...)
	return append(blockers, UnreportedInstanceBlockers(r, doc.Channel, color)...)
}

// OpenWorkBlockers returns the blockers from the consumer groups and jobs of a process. A process without
// such adapters has none.
func OpenWorkBlockers(rep *sdk.Report, channel string, out int64) (blockers []fleet.Blocker) {
	ch, _ := rep.Of(channel)
	reported := map[string]bool{}
	for _, w := range ch.Work {
		reported[w.Kind] = true
		if text := describeOpenWork(w, out); !text.IsZero() {
			blockers = append(blockers, fleet.NewBlocker(rep.Identity, KindUndrained, text))
		}
	}
	for _, kind := range rep.Caps {
		if (kind == sdk.KindMQ || kind == sdk.KindJob) && !reported[kind] {
			blockers = append(blockers, fleet.NewBlocker(rep.Identity, KindSilent, message.Text(kind)))
		}
	}
	return blockers
}

// describeOpenWork describes the open work of a consumer group or job, or returns the zero message.
func describeOpenWork(w sdk.Work, out int64) message.Message {
	var parts []message.Message
	if !w.Drained {
		parts = append(parts, msgWorkNotMoved.New())
	}
	if w.Running != 0 {
		parts = append(parts, msgRunningCount.New(w.Running))
	}
	if w.Pending != 0 {
		parts = append(parts, msgUnconfirmedCount.New(w.Pending))
	}
	if w.Revision < out {
		parts = append(parts, msgOldRevision.New(w.Revision, out))
	}
	if len(parts) == 0 {
		return message.Message{}
	}
	return msgOpenWork.New(strings.TrimSpace(w.Kind+" "+w.Name), message.JoinWithCommas(parts...))
}

// StartCounts has the amount of work that a process has started since its own start.
type StartCounts struct {
	Requests      int64
	StrayRequests int64            // the part of Requests that was stray
	WorkByKind    map[string]int64 // messages and job shards, by kind
}

func readStartCounts(rep *sdk.Report, channel string, color sdk.Color) StartCounts {
	ch, _ := rep.Of(channel)
	c := StartCounts{Requests: ch.Starts.Of(color), StrayRequests: ch.StrayStarts.Of(color), WorkByKind: map[string]int64{}}
	if rep.Identity.Color == color {
		for _, w := range ch.Work {
			c.WorkByKind[w.Kind] += w.Starts
		}
	}
	return c
}

// describeIncrease describes the work that was started after before, or returns the zero message.
func (c StartCounts) describeIncrease(before StartCounts, color sdk.Color) message.Message {
	var parts []message.Message
	if n := c.Requests - before.Requests; n > 0 {
		parts = append(parts, msgRequestCount.New(n, message.Color(color)))
	}
	for _, kind := range slices.Sorted(maps.Keys(c.WorkByKind)) {
		if n := c.WorkByKind[kind] - before.WorkByKind[kind]; n > 0 {
			parts = append(parts, describeAmount(n, kind))
		}
	}
	return message.JoinWithCommas(parts...)
}

func describeAmount(n int64, kind string) message.Message {
	switch kind {
	case sdk.KindMQ:
		return msgMessageCount.New(n)
	case sdk.KindJob:
		return msgShardCount.New(n)
	}
	return msgOtherWorkCount.New(n, kind)
}

// CollectStartCounts returns the start counters of the colour by boot id, for the processes that match.
func CollectStartCounts(r *fleet.Roster, channel string, color sdk.Color, match func(sdk.Identity) bool) map[string]StartCounts {
	all := map[string]StartCounts{}
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		if match(m.Report.Identity) {
			all[m.Report.Identity.Boot] = readStartCounts(&m.Report, channel, color)
		}
	}
	return all
}

// NewWorkBlockers returns the processes that have started work since the counters were read. It also
// returns new processes, because their earlier work is unknown.
func NewWorkBlockers(r *fleet.Roster, channel string, color sdk.Color, before map[string]StartCounts, match func(sdk.Identity) bool) (blockers []fleet.Blocker) {
	present, _ := r.PresentAndMissing()
	hosts := sync.OnceValue(func() fleet.Hosts {
		hosts := fleet.Hosts{}
		for _, m := range present {
			hosts.Add(&m.Report)
		}
		return hosts
	})
	for _, m := range present {
		if !match(m.Report.Identity) {
			continue
		}
		was, known := before[m.Report.Identity.Boot]
		text := readStartCounts(&m.Report, channel, color).describeIncrease(was, color)
		switch is, _ := m.Report.Of(channel); {
		case !known:
			text = msgNewProcess.New()
		case !text.IsZero():
			text = withLastArrival(msgSinceLastCheck.New(text), &m.Report, hosts)
		case is.Starts.Of(color) < was.Requests:
			text = msgCountersDecreased.New()
		}
		if !text.IsZero() {
			blockers = append(blockers, fleet.NewBlocker(m.Report.Identity, KindStarted, text))
		}
	}
	return blockers
}

// withLastArrival adds the last call that the process has made after its request, and the last request that it has got
// although its colour is out.
func withLastArrival(text message.Message, rep *sdk.Report, hosts func() fleet.Hosts) message.Message {
	if late, _ := sdk.ReadSections[background.LateCall](rep, background.LateCallSection); len(late) > 0 && late[0].Target != "" {
		text = msgLateCall.New(text, late[0].Target)
	}
	last, _ := sdk.ReadSections[healthcheck.Arrival](rep, healthcheck.ArrivalSection) // the blocker is valid without it
	if len(last) == 0 || last[0].Request == "" {
		return text
	}
	sender := hosts().DescribeSender(last[0].Sender, rep.Identity.Service)
	if last[0].IsRPC {
		return msgLastCall.New(text, last[0].Request, sender)
	}
	return msgLastArrival.New(text, last[0].Request, sender, last[0].Agent, healthcheck.Env)
}

// NewRoutedWorkBlockers works like NewWorkBlockers for all processes, but ignores stray requests.
func NewRoutedWorkBlockers(r *fleet.Roster, channel string, color sdk.Color, before map[string]StartCounts) []fleet.Blocker {
	all := func(sdk.Identity) bool { return true }
	withStrays := map[string]StartCounts{}
	for boot, now := range CollectStartCounts(r, channel, color, all) {
		if was, known := before[boot]; known {
			was.Requests += max(0, now.StrayRequests-was.StrayRequests)
			withStrays[boot] = was
		}
	}
	return NewWorkBlockers(r, channel, color, withStrays, all)
}

// FindRevocationReasons returns the reasons to revoke a certificate: processes of the colour that have started
// work since the certificate, have work in flight, or run consumer groups or jobs again. before
// has the counters of the certificate. A process that was restarted must not have started any
// work.
//
// The stray requests of an entry delay a certificate, but do not revoke it. The entry passes them to the
// other colour, and each apply of its Kubernetes Service can cause some.
func FindRevocationReasons(ch *sdk.Channel, color sdk.Color, before map[string]StartCounts, reports []sdk.Report) (blockers []fleet.Blocker) {
	own := fleet.MatchColor(ch, color)
	hosts := sync.OnceValue(func() fleet.Hosts { return fleet.NewHosts(reports) })
	for i := range reports {
		rep := &reports[i]
		if !own(rep.Identity) {
			continue
		}
		is, _ := rep.Of(ch.Name)
		starts, inFlight := readStartCounts(rep, ch.Name, color), is.InFlight.Of(color)
		if slices.Contains(rep.Caps, hop.EntrySection) {
			starts.Requests, inFlight = starts.Requests-starts.StrayRequests, inFlight-is.StrayInFlight.Of(color)
		}
		if text := starts.describeIncrease(before[rep.Identity.Boot], color); !text.IsZero() {
			blockers = append(blockers, fleet.NewBlocker(rep.Identity, KindStarted, withLastArrival(msgSinceCertificate.New(text), rep, hosts)))
		} else if inFlight != 0 {
			blockers = append(blockers, fleet.NewBlocker(rep.Identity, fleet.KindBusy, fleet.MsgRequestsInFlight.New(inFlight, message.Color(color))))
		}
		for _, w := range is.Work {
			if text := describeOpenWork(w, 0); !text.IsZero() {
				blockers = append(blockers, fleet.NewBlocker(rep.Identity, KindUndrained, text))
			}
		}
	}
	return blockers
}
