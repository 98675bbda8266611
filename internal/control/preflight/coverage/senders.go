package coverage

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// arrivals returns the work of some kinds, once for each name. Its time is the oldest one that a process reports.
func (a *analysis) arrivals(kinds ...census.Kind) (all []census.Work) {
	for _, p := range a.own {
		for _, w := range filter(p.census.Work, func(w census.Work) bool { return slices.Contains(kinds, w.Kind) }) {
			if i := slices.IndexFunc(all, func(known census.Work) bool { return known.Kind == w.Kind && known.Name == w.Name }); i >= 0 {
				all[i].Senders, all[i].Last = sortedSet(slices.Concat(all[i].Senders, w.Senders)), min(all[i].Last, w.Last)
			} else {
				all = append(all, w)
			}
		}
	}
	return all
}

// findPlainCallers finds the calls for which no process has a client with the SDK, or which come from a host without one.
func (a *analysis) findPlainCallers() {
	var names, methods, hosts []string
	for _, w := range a.arrivals(census.GRPC, census.Dubbo, census.HTTP) {
		strangers, hasCaller := a.sendersWithoutSDK(w)
		name := cmp.Or(w.Name, string(w.Kind))
		switch {
		case hasCaller && len(strangers) == 0:
			continue
		case a.isIntended(census.PlainCallers, name), len(strangers) == 0 && slices.ContainsFunc(a.all, (*process).isGuard):
			a.hasWeightedCallers = true // a guard does not know what its instances call
			continue
		case !hasCaller:
			strangers = w.Senders
		}
		names, methods, hosts = append(names, name), append(methods, describeMethod(w)), append(hosts, strangers...)
	}
	if len(names) > 0 {
		a.addGap(census.PlainCallers, sortedSet(names), gapCallers.New(a.service, list(methods), a.describeSenders(sortedSet(hosts))), remedyCallers)
	}
}

// sendersWithoutSDK returns the hosts that have sent a call although none of their processes has a client with the SDK
// for it. hasCaller reports whether any process has such a client.
func (a *analysis) sendersWithoutSDK(w census.Work) (hosts []string, hasCaller bool) {
	callers := a.routingServices(w)
	return filter(w.Senders, func(host string) bool { return a.isHostWithoutCaller(host, callers, w) }), len(callers) > 0
}

func describeMethod(w census.Work) string {
	if w.Kind == census.Dubbo {
		return w.Name + "." + w.Method
	}
	return cmp.Or(w.Method, "HTTP")
}

func (a *analysis) describeSenders(hosts []string) message.Message {
	known := fleet.NewHosts(a.Reports)
	if len(hosts) == 0 {
		return known.DescribeSender("", a.service)
	}
	var parts []message.Message
	for _, host := range hosts[:min(len(hosts), maxListedNames)] {
		parts = append(parts, known.DescribeSender(host, a.service))
	}
	if more := len(hosts) - len(parts); more > 0 {
		return textAndMore.New(message.JoinWithCommas(parts...), more)
	}
	return message.JoinWithCommas(parts...)
}

// routingServices returns the services that may have sent a call through the SDK.
func (a *analysis) routingServices(w census.Work) []string {
	var records, otherRecords []string
	if w.Kind != census.Dubbo { // these clients name a record
		recordsOf := func(p *process) []string { return p.records }
		records = collect(a.own, recordsOf)
		otherRecords = collect(filter(a.all, func(p *process) bool { return slices.Contains(p.interfaces, w.Name) }), recordsOf)
	}
	return collect(a.all, func(p *process) []string {
		// Several services may provide one interface. A client that names the record of another one calls that one.
		callsInterface := slices.Contains(p.references, w.Name) && !overlaps(p.references, otherRecords)
		hidesDNSCallees := w.Kind == census.GRPC && len(a.Channel.DNS) > 0 && !p.hasPart(census.Section)
		hidesReferences := p.inventory.IsCut || p.hasPart("rpc") && (hidesDNSCallees || !p.hasPart(inventory.Section))
		learnsByCalls := w.Kind == census.HTTP && len(a.Channel.DNS) > 0 && a.hasJustStarted(p, w)
		if hidesReferences || learnsByCalls || overlaps(p.references, records) || callsInterface {
			return []string{p.Identity.Service}
		}
		return nil
	})
}

// hasJustStarted reports whether the predecessor of a process may have sent work that the process has not sent yet.
// That does not explain work that any process of the service has still received after the start.
func (a *analysis) hasJustStarted(p *process, w census.Work) bool {
	isLater := func(other census.Work) bool {
		return other.Kind == w.Kind && other.Name == w.Name && !p.Identity.Start.After(time.Unix(other.Last, 0))
	}
	return a.Now.Sub(p.Identity.Start) < census.Memory+census.Window &&
		!slices.ContainsFunc(a.own, func(receiver *process) bool { return slices.ContainsFunc(receiver.census.Work, isLater) })
}

// isHostWithoutCaller reports whether processes report from a host, and none of them belongs to the callers. A proxy on
// loopback hides the host, and a younger process may have got the address of the sender.
func (a *analysis) isHostWithoutCaller(host string, callers []string, w census.Work) bool {
	if ip, err := netip.ParseAddr(host); err != nil || ip.IsLoopback() {
		return false
	}
	residents := filter(a.all, func(p *process) bool { return slices.Contains(p.hosts, host) })
	return len(residents) > 0 && !slices.ContainsFunc(residents, func(p *process) bool {
		return p.isGuard() || slices.Contains(callers, p.Identity.Service) || p.Identity.Start.Unix() > w.Last
	})
}

// findPlainProducers finds the topics whose messages arrive, although no process has sent any through the SDK.
func (a *analysis) findPlainProducers() {
	var topics []string
	for _, w := range a.arrivals(census.Messages) {
		topic := withoutNamespace(w.Name[strings.LastIndexByte(w.Name, ' ')+1:])
		mayHaveSent := func(p *process) bool {
			hasClient := slices.ContainsFunc(p.Caps, func(part string) bool { return strings.HasPrefix(part, sdk.KindMQ) })
			mayBeSilent := !p.hasPart(census.Section) || p.census.IsCut || p.Identity.Service != a.service && a.hasJustStarted(p, w)
			return hasClient && mayBeSilent || slices.ContainsFunc(p.census.Facts[census.SentTopics], func(sent string) bool { return withoutNamespace(sent) == topic })
		}
		if !inventory.IsWorker(w.Name) && !slices.ContainsFunc(a.all, mayHaveSent) {
			topics = append(topics, topic)
		}
	}
	a.addNamedGap(census.PlainProducers, topics, gapProducers, remedyProducers)
}

// withoutNamespace removes the prefix that a client of RocketMQ adds to the topics of a namespace.
func withoutNamespace(topic string) string { return topic[strings.LastIndexByte(topic, '%')+1:] }

// callees returns the other services with such processes for which the service has a client with the SDK.
func (a *analysis) callees(matches func(*process) bool) []string {
	references := collect(a.own, func(p *process) []string { return p.references })
	return collect(a.all, func(p *process) []string {
		if p.Identity.Service != a.service && matches(p) && (overlaps(references, p.records) || overlaps(references, p.interfaces)) {
			return []string{p.Identity.Service}
		}
		return nil
	})
}

// findOutsideCallees finds the called services that have colours, and that no channel has.
func (a *analysis) findOutsideCallees() {
	outside := filter(a.callees((*process).isReleased), func(service string) bool { return !a.Channel.Has(service) && !a.HasChannel(service) })
	a.addNamedGap(census.OutsideCallee, outside, gapCallee, remedyCallee)
}
