package store

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReadSetup returns what the checks need to know before a release of the channel begins. It is for the packages
// of control. It changes nothing, and leaves out the facts that it cannot read, apart from the index.
func (s *Store) ReadSetup(ctx context.Context, ch *sdk.Channel) (*preflight.Snapshot, error) {
	reports, unreadable := s.ChannelReports(ctx, ch)
	addFacts, err := readFactsForBeginning(ctx, s, ch, reports, unreadable)
	if err != nil {
		return nil, err
	}
	snapshot := s.settings.newSnapshot(s.settings.withCourse(ch), newRoster(reports))
	snapshot.Reports, snapshot.Unreadable = reports, unreadable
	addFacts(snapshot, snapshot.Channels[0])
	readRegistry(ctx, s, snapshot.Channels[0])
	return snapshot, nil
}

// readFactsForBeginning reads what the checks before the first publish need, apart from the reports and the
// instances of the channel. The result adds it to a snapshot.
func readFactsForBeginning(ctx context.Context, s *Store, ch *sdk.Channel, reports []sdk.Report, unreadable error) (stepFacts, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	lost := findLostChannel(ctx, s, ch, reports)
	extended := ch.Clone()
	extended.Services = s.settings.extendServices(ch.Services)
	external, oldDubbo := readExternal(ctx, s, extended, reports, unreadable)
	external = slices.DeleteFunc(external, func(e fleet.ExternalService) bool { return !ch.Has(e.Name) }) // a guard starts when its service joins
	strays, releasedMixed := s.findStrays(ctx, reports), findReleasedMixed(ctx, s, ch, reports)
	return func(snapshot *preflight.Snapshot, c *preflight.Channel) {
		snapshot.Strays, c.ReleasedMixed = strays, releasedMixed
		snapshot.Index, snapshot.Lost, c.External, c.OldDubbo = ix, lost, external, oldDubbo
	}, nil
}

// findLostChannel describes the document of the channel if processes follow a newer one. It reads the document
// again, because the reports may be newer than ch.
func findLostChannel(ctx context.Context, s *Store, ch *sdk.Channel, reports []sdk.Report) map[string]message.Message {
	ahead := slices.DeleteFunc(slices.Clone(reports), func(r sdk.Report) bool {
		followed, _ := r.Of(ch.Name)
		return followed.Revision <= ch.Revision
	})
	lost, _ := findAllLostDocuments(ctx, s, ahead) // the next publish reports an unreadable backend
	maps.DeleteFunc(lost, func(id string, _ message.Message) bool { return id != sdk.ChannelDataID(ch.Name) })
	return lost
}

// withoutRetries returns a client for a fact that no caller should wait for.
func withoutRetries(s *Store) *Store {
	s = s.With()
	s.settings.RetryTimeout = 0
	return s
}

// readExternal returns the services without the SDK, and the Java applications that ignore their rules. It leaves
// out what it cannot read.
func readExternal(ctx context.Context, s *Store, ch *sdk.Channel, reports []sdk.Report, unreadable error) (external []fleet.ExternalService, old []fleet.OldDubbo) {
	if unreadable == nil { // otherwise a guard may only seem to be missing
		external, _ = withoutRetries(s).listExternalServices(ctx, ch, reports)
	}
	return external, s.findOldDubbo(ctx, ch, reports)
}

// findOldDubbo returns such applications among the guarded services of the channel and, with [WithRegistry], among
// those of [sdk.Channel.Java]. reports are those of [Store.ChannelReports]. An unknown version does not count.
func (s *Store) findOldDubbo(ctx context.Context, ch *sdk.Channel, reports []sdk.Report) []fleet.OldDubbo {
	found := fleet.FindGuardedOldDubbo(ch, reports)
	if ch.Java != nil {
		callers, _ := s.checkDubboVersions(ctx, ch.Java.Applications)
		found = append(found, callers...)
	}
	return found
}

func newRoster(reports []sdk.Report) *fleet.Roster {
	r := fleet.NewRoster()
	r.Observe(time.Now(), reports)
	return r
}

// readRegistry adds the instances of the channel. They stay unknown if the registry cannot be read.
func readRegistry(ctx context.Context, s *Store, c *preflight.Channel) {
	if s.settings.ListInstances == nil {
		return
	}
	if instances, err := s.settings.ListInstances(ctx, c.Services); err == nil {
		var hosts map[string]int
		c.ListedAddresses, hosts = summarizeInstances(instances)
		c.Roster.SetRegisteredHosts(hosts)
	}
}

// CheckAbilities returns an error if the backend can tell that its server lacks what releases need. For that, the
// backend for Nacos writes a test document.
func (s *Store) CheckAbilities(ctx context.Context) error {
	if b, ok := s.originalBackend().(interface{ CheckAbilities(context.Context) error }); ok {
		return b.CheckAbilities(ctx)
	}
	return nil
}
