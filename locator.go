package bluegreen

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// locator selects the Nacos of the rules among the registries of a framework, if no setting names one. One goroutine
// at a time may use it.
//
// The order of the registries decides only between locations with equal evidence. So a process joins the other
// processes of its service, also if they have other references.
type locator struct {
	app     *App
	timeout time.Duration                         // of the reads
	used    []nacos.Config                        // all registries of the framework
	choice  atomic.Pointer[inventory.RulesChoice] // nil until the locator has chosen
}

// locateTimeout limits the reads with which a starting process compares locations.
const locateTimeout = 5 * time.Second

// evidence says how well a location fits a service. A higher value is stronger than all lower ones together.
type evidence int

const (
	hasIndex   evidence = 1 << iota // a channel was created there
	hasChannel                      // a channel lists the service
	hasPeers                        // processes of the service report there
)

// candidate is a location that may have the rules.
type candidate struct {
	config   nacos.Config // with the settings of the environment
	nacos    *nacos.Nacos
	evidence evidence
	err      error // why evidence is incomplete
}

func locationOf(c nacos.Config) inventory.Location {
	return inventory.NewLocation(cmp.Or(c.Address, c.Endpoint), c.Namespace)
}

// distinctCandidates applies the environment to the registries. If that leads several of them to one location, it keeps
// the registry that has this location itself, because its login fits.
func distinctCandidates(registries []nacos.Config) (all []*candidate, err error) {
	for _, registry := range registries {
		c, err := withEnvironment(registry)
		if err != nil {
			return nil, err
		}
		switch i := slices.IndexFunc(all, func(other *candidate) bool { return locationOf(other.config) == locationOf(c) }); {
		case i < 0:
			all = append(all, &candidate{config: c})
		case locationOf(registry).Namespace == locationOf(c).Namespace:
			all[i].config = c
		}
	}
	return all, nil
}

// addRegistry records a registry of the framework. It is no candidate for that, unless a variable names its namespace.
func (l *locator) addRegistry(registry nacos.Config) {
	l.used = append(l.used, registry)
	l.reportAlternatives(l.used)
}

// namedRegistries returns the registries whose own namespace is the one in the environment.
func (l *locator) namedRegistries() []nacos.Config {
	return slices.DeleteFunc(slices.Clone(l.used), func(c nacos.Config) bool {
		return locationOf(c).Namespace != value.Getenv(nacos.EnvNamespace)
	})
}

// choose opens the connection to the rules, and reports whether it has. With mayWait, it leaves a process with a colour
// undecided while it knows a single location, and no channel there lists its service.
func (l *locator) choose(registries []nacos.Config, mayWait bool) (hasChosen bool, err error) {
	all, err := distinctCandidates(slices.Concat(registries, l.namedRegistries()))
	if err != nil {
		return false, err
	}
	defer func() {
		for _, c := range all {
			c.close()
		}
	}()
	for _, c := range all {
		if c.nacos, err = nacos.Open(c.config); err != nil {
			return false, err
		}
	}
	mayWait = mayWait && len(all) == 1 && l.app.client.Identity().Color != sdk.Neutral
	if len(all) > 1 || mayWait {
		l.gatherEvidence(all)
	}
	best := slices.MaxFunc(all, func(a, b *candidate) int { return cmp.Compare(a.evidence, b.evidence) }) // the first of equals
	if mayWait && best.err == nil && best.evidence < hasChannel {
		return false, nil
	}
	if l.app.nacosConn.adopt(best.config, best.nacos) {
		best.nacos = nil
	}
	choice := inventory.RulesChoice{Chosen: locationOf(best.config)}
	l.choice.Store(&choice)
	l.reportAlternatives(slices.Concat(registries, l.used))
	return true, nil
}

func (c *candidate) close() {
	if c.nacos != nil {
		ctx, cancel := context.WithTimeout(context.Background(), locateTimeout)
		defer cancel()
		_ = c.nacos.Close(ctx) // the connection has written nothing
	}
}

// gatherEvidence reads all candidates at once. It reads the reports only to compare candidates, because they can be large.
func (l *locator) gatherEvidence(all []*candidate) {
	timeout := l.timeout
	if len(all) == 1 { // most processes have no other registry, and an outage should not delay them
		timeout /= 3
	}
	ctx, cancel := context.WithTimeout(l.app.ctx, timeout)
	defer cancel()
	service := l.app.client.Identity().Service
	var reads sync.WaitGroup
	for _, c := range all {
		reads.Go(func() {
			if c.evidence, c.err = findChannel(ctx, c.nacos, service); len(all) == 1 {
				return
			}
			if peers, _ := c.nacos.Peers(ctx, service); len(peers) > 0 {
				c.evidence |= hasPeers
			}
		})
	}
	reads.Wait()
}

// findChannel returns the evidence in the rules of a location.
func findChannel(ctx context.Context, rules sdk.Source, service string) (evidence, error) {
	text, err := rules.Load(ctx, catalog.Index)
	if err != nil || text == "" {
		return 0, err
	}
	index, err := sdk.ParseIndex(text)
	if err != nil {
		return hasIndex, err
	}
	if index.Owners[service] != "" {
		return hasIndex | hasChannel, nil
	}
	for _, name := range slices.Sorted(maps.Keys(index.Channels)) {
		if text, err = rules.Load(ctx, sdk.ChannelDataID(name)); err != nil {
			return hasIndex, err
		}
		if ch, err := sdk.ParseChannel(text); err == nil && ch.Has(service) {
			return hasIndex | hasChannel, nil
		}
	}
	return hasIndex, nil
}

// reportAlternatives logs and reports the locations that the locator has not chosen. Control looks there for processes
// that have chosen otherwise.
func (l *locator) reportAlternatives(registries []nacos.Config) {
	before := l.choice.Load()
	if before == nil {
		return
	}
	all, _ := distinctCandidates(registries) // each of them has passed the same check before
	choice := inventory.RulesChoice{Chosen: before.Chosen, Others: slices.Clip(before.Others)}
	for _, c := range all {
		if at := locationOf(c.config); at != choice.Chosen && !slices.Contains(choice.Others, at) {
			choice.Others = append(choice.Others, at)
		}
	}
	if len(choice.Others) == len(before.Others) {
		return
	}
	l.choice.Store(&choice)
	client := l.app.client
	client.Logger().Warn("bluegreen: this process has several registries; "+choice.String()+"; name the location of the rules in all services", "set", choice.Variables())
	if len(before.Others) == 0 {
		client.AddPart(inventory.RulesChoiceSection, sdk.SectionFunc(func() any { return l.choice.Load() }))
	}
	client.Recheck()
}
