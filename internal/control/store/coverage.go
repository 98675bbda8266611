package store

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// brokerTimeout limits the question for the consumers without the SDK. Their processes report them too, without the group.
const brokerTimeout = 2 * time.Second

// Coverage examines the reports of [Store.ChannelReports]. With [WithPlainConsumers], it also names the groups of
// consumers without the SDK. What it cannot read causes no finding.
func (s *Store) Coverage(ctx context.Context, ch *sdk.Channel, reports []sdk.Report) coverage.Coverage {
	readRules := sync.OnceValues(func() (*sdk.Rules, error) { return s.Rules(ctx) })
	hasChannel := func(service string) bool {
		rules, err := readRules()
		return err != nil || slices.ContainsFunc(rules.Channels(), func(other *sdk.Channel) bool { return other.Has(service) })
	}
	return coverage.Find(coverage.Input{Channel: ch, Reports: reports, Now: time.Now(), PlainConsumers: listPlainConsumers(ctx, s), HasChannel: hasChannel})
}

func listPlainConsumers(ctx context.Context, s *Store) map[string][]string {
	if s.settings.ListConsumersWithoutSDK == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
	defer cancel()
	idsByGroup, _ := s.settings.ListConsumersWithoutSDK(ctx) // it has the answers of the reachable brokers
	return idsByGroup
}

// readCoverageOfAll returns the coverage of the services of all channels.
func readCoverageOfAll(ctx context.Context, s *Store, channels []*preflight.Channel, reports []sdk.Report) coverage.Coverage {
	all := &sdk.Channel{}
	for _, c := range channels {
		all.Services, all.DNS = append(all.Services, c.Services...), append(all.DNS, c.DNS...)
	}
	all.Services = slices.Compact(slices.Sorted(slices.Values(all.Services)))
	return coverage.Find(coverage.Input{Channel: all, Reports: reports, Now: time.Now(), PlainConsumers: listPlainConsumers(ctx, s), HasChannel: all.Has})
}
