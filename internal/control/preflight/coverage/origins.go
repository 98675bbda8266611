package coverage

import (
	"maps"
	"slices"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// byService returns the processes of each service, without those of lanes.
func byService(all []*process) map[string][]*process {
	services := map[string][]*process{}
	for _, p := range all {
		if p.Identity.Lane == "" && !p.Leaving && !p.isGuard() {
			services[p.Identity.Service] = append(services[p.Identity.Service], p)
		}
	}
	return services
}

// senders has what the processes reach through the SDK.
type senders struct {
	callersOf map[string][]string // services, by the interface or record that they refer to
	topics    map[string]bool
}

func readSenders(all []*process) senders {
	s := senders{map[string][]string{}, map[string]bool{}}
	for _, p := range all {
		for _, name := range p.references {
			if !slices.Contains(s.callersOf[name], p.Identity.Service) {
				s.callersOf[name] = append(s.callersOf[name], p.Identity.Service)
			}
		}
		for _, topic := range p.census.Facts[census.SentTopics] {
			s.topics[withoutNamespace(topic)] = true
		}
	}
	return s
}

// isCalled reports whether another service has a client with the SDK for the process.
func (s senders) isCalled(p *process) bool {
	return slices.ContainsFunc(slices.Concat(p.records, p.interfaces), func(name string) bool {
		return slices.ContainsFunc(s.callersOf[name], func(caller string) bool { return caller != p.Identity.Service })
	})
}

// describeOrigins says where requests get their colour: in each server and consumer to which no process sends with the
// SDK, and in each job. It returns the zero message if no process reports such a place.
func describeOrigins(all []*process) message.Message {
	var parts []message.Message
	known, services := readSenders(all), byService(all)
	for _, service := range slices.Sorted(maps.Keys(services)) {
		if places := known.originsIn(services[service]); len(places) > 0 {
			parts = append(parts, textOrigin.New(service, message.JoinWithCommas(places...)))
		}
	}
	if len(parts) == 0 {
		return message.Message{}
	}
	return textOrigins.New(message.JoinWithCommas(parts...))
}

// originsIn returns the places in the processes of one service.
func (s senders) originsIn(own []*process) (places []message.Message) {
	add := func(text message.Format, names []string) {
		if len(names) > 0 {
			places = append(places, text.New(list(names)))
		}
	}
	isCalled := slices.ContainsFunc(own, s.isCalled)
	add(textOriginServer, collect(own, func(p *process) []string {
		return filter(p.census.Facts[census.Servers], func(kind string) bool {
			return !isCalled || kind == string(census.HTTP) && p.hasPart(hop.EntrySection)
		})
	}))
	add(textOriginConsumer, collect(own, func(p *process) (names []string) {
		for name, group := range p.inventory.Groups {
			if len(group.Topics) == 0 { // a worker
				names = append(names, name)
			}
			names = append(names, filter(slices.Collect(maps.Keys(group.Topics)), func(topic string) bool { return !s.topics[withoutNamespace(topic)] })...)
		}
		return names
	}))
	add(textOriginJob, collect(own, func(p *process) []string { return slices.Collect(maps.Keys(p.inventory.Jobs)) }))
	onlyCalls := func(p *process) bool { return p.hasPart(census.Section) && len(p.references) > 0 }
	if len(places) == 0 && !isCalled && slices.ContainsFunc(own, onlyCalls) && !slices.ContainsFunc(own, func(p *process) bool { return p.hasPart(sdk.KindMQ) }) {
		places = append(places, textOriginCalls.New())
	}
	return places
}

// findPlainEntries adds a gap for each service whose own server makes calls, also outside the channel. It replaces the
// mere suspicions about that server.
func findPlainEntries(all []*process, gaps []Gap) []Gap {
	services := byService(all)
	for _, service := range slices.Sorted(maps.Keys(services)) {
		for _, kind := range []census.Kind{census.HTTP, census.GRPC} {
			gap, isFound := plainEntryOf(services[service], kind)
			if !isFound {
				continue
			}
			gaps = append(slices.DeleteFunc(gaps, func(g Gap) bool {
				return g.Service == service && (g.Kind == census.NoWork || g.Kind == gap.Kind && slices.Equal(g.Names, gap.Names))
			}), gap)
		}
	}
	return gaps
}

// plainEntryOf returns the gap for the servers of one kind in the processes of a service.
func plainEntryOf(own []*process, kind census.Kind) (gap Gap, isFound bool) {
	ports := collect(own, func(p *process) (ports []string) {
		sections, _ := sdk.ReadSections[[]lostcontext.PlainServer](p.Report, lostcontext.PlainServersSection) // an unknown form names nothing
		for _, s := range slices.Concat(sections...) {
			if s.Kind == kind && !p.census.Intends(census.PlainServer, string(kind)) {
				ports = append(ports, strconv.Itoa(s.Port))
			}
		}
		return ports
	})
	if len(ports) == 0 {
		return gap, false
	}
	service, server, remedy := own[0].Identity.Service, textGRPCServer.New(), remedyGRPCEntry.New()
	if kind == census.HTTP {
		server, remedy = textHTTPServer.New(), remedyHTTPEntry.New("app.ListenAndServe(")
		if slices.ContainsFunc(own, (*process).isReleased) {
			remedy = remedyHTTPEntry.New("bghttp.ListenAndServe(app, ")
		}
	}
	if ports = filter(ports, func(port string) bool { return port != "0" }); len(ports) > 0 {
		server = textOnPort.New(server, list(ports))
	}
	declare := remedyDeclare.New(string(census.PlainServer)+":"+string(kind), census.Env, service)
	return Gap{service, census.PlainServer, []string{string(kind)}, gapEntry.New(service, server).Coded(), message.Join(remedy, declare).Coded()}, true
}
