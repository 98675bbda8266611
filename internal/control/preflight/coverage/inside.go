package coverage

import (
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findWorkInside finds what runs in the processes of the service without the SDK. Goroutines and linked modules show
// only that a library is there. That is a gap if the process has nothing that could wrap it, and otherwise a doubt.
func (a *analysis) findWorkInside() {
	servers := collect(a.own, (*process).plainServers)
	a.addNamedGap(census.PlainServer, servers, gapServer, remedyServer)
	a.addNamedGap(census.OuterInterceptor, a.facts(census.Interceptors), gapInterceptor, remedyInterceptor)
	libraries := collect(a.own, func(p *process) []string { return difference.UnwatchedLibraries(p.Report) })
	a.addNamedGap(census.Library, libraries, gapLibrary, remedyLibrary)
	linked := collect(a.own, func(p *process) []string { return difference.LinkedLibraries(p.Report) })
	if others := filter(a.undeclared(census.Library, linked), func(name string) bool { return !slices.Contains(libraries, name) }); len(others) > 0 {
		a.doubts = append(a.doubts, doubtLibrary.New(list(others)))
	}
	a.findPlainConsumers()
	a.findPlainTimers()
	if slices.ContainsFunc(a.own, func(p *process) bool { return p.census.LacksRoutes }) {
		a.addGap(census.NoRoutes, nil, gapRoutes.New(a.service), remedyRoutes)
	}
	if len(a.own) > 0 && len(libraries) == 0 && !slices.ContainsFunc(a.own, (*process).mayHaveWork) {
		a.addGap(census.NoWork, nil, gapNoWork.New(a.service), remedyNoWork)
	}
}

// findPlainTimers finds schedulers. Jobs of the SDK need none, so only a gate can wrap their timers.
func (a *analysis) findPlainTimers() {
	scheduling := filter(a.own, func(p *process) bool { return p.runs(census.Jobs) })
	if slices.ContainsFunc(scheduling, func(p *process) bool { return !p.hasPart(inventory.GateSection) }) {
		a.addGap(census.PlainTimers, nil, gapTimers.New(a.service), remedyTimers)
	} else if len(scheduling) > 0 && !a.isIntended(census.PlainTimers, "") {
		a.doubts = append(a.doubts, doubtTimers.New())
	}
}

func (p *process) runs(kind census.Kind) bool { return slices.Contains(p.census.Running, kind) }

func (p *process) mayHaveWork() bool {
	return !p.census.IsMeasured || p.hasPart(sdk.KindMQ) || p.hasPart(sdk.KindJob) ||
		len(p.census.Facts[census.Servers])+len(p.census.Work)+len(p.census.Running) > 0
}

func (p *process) plainServers() (kinds []string) {
	for _, kind := range []census.Kind{census.Dubbo, census.GRPC} {
		if p.runs(kind) && !p.census.Has(census.Servers, string(kind)) {
			kinds = append(kinds, string(kind))
		}
	}
	return kinds
}

// findPlainConsumers finds the consumers by their goroutines, and their groups on the brokers.
func (a *analysis) findPlainConsumers() {
	withoutWorker := filter(a.own, func(p *process) bool { return !difference.HasWorkerLoop(p.inventory) })
	if groups := collect(withoutWorker, a.plainGroupsOf); len(groups) > 0 {
		a.addNamedGap(census.PlainConsumer, groups, gapConsumerGroup, remedyConsumer)
		return
	}
	groups := a.undeclared(census.PlainConsumer, collect(a.own, a.plainGroupsOf))
	declaresGroup := slices.ContainsFunc(a.facts(census.Intended), func(item string) bool { return strings.HasPrefix(item, string(census.PlainConsumer)) })
	consumes := func(p *process) bool { return !declaresGroup && p.runs(census.Messages) }
	switch {
	case slices.ContainsFunc(withoutWorker, consumes):
		a.addGap(census.PlainConsumer, nil, gapConsumer.New(a.service), remedyConsumer)
	case len(groups) > 0:
		a.doubts = append(a.doubts, doubtConsumerGroup.New(list(groups)))
	case slices.ContainsFunc(a.own, consumes):
		a.doubts = append(a.doubts, doubtConsumer.New())
	}
}

// plainGroupsOf returns the groups in which a process consumes without the SDK. A client ID is HOST@PID#TIME by default.
// A client may have chosen another address or name, so half a match is enough if the process runs such a consumer.
func (a *analysis) plainGroupsOf(p *process) (groups []string) {
	for group, ids := range a.PlainConsumers {
		for _, id := range ids {
			host, instance, _ := strings.Cut(id, "@")
			digits, _, _ := strings.Cut(strings.ReplaceAll(instance, "@", "#"), "#")
			pid, err := strconv.Atoi(digits)
			isOnHost, hasPID := slices.Contains(p.hosts, host), err == nil && pid == p.Identity.PID
			const maxContainerPID = 100 // many containers have the same low numbers
			isLikely := isOnHost && err != nil || hasPID && pid > maxContainerPID
			if isOnHost && hasPID || isLikely && p.runs(census.Messages) {
				groups = append(groups, group)
			}
		}
	}
	return groups
}
