package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// listExternalServices returns the services of the channel without the SDK, without their consumers. It reads the registry
// only for services that have no report. After an error of the registry, it returns those that have a guard.
func (s *Store) listExternalServices(ctx context.Context, ch *sdk.Channel, reports []sdk.Report) ([]fleet.ExternalService, error) {
	services, unreported := fleet.GuardedServices(ch, reports)
	if len(unreported) == 0 {
		return services, nil
	}
	instances, err := s.RegisteredInstances(ctx, unreported)
	needsGuard := func(i Instance) bool { return i.IsExternal && i.Color != sdk.Neutral }
	for _, name := range unreported {
		if slices.ContainsFunc(instances[name], needsGuard) {
			services = append(services, fleet.ExternalService{Name: name, LacksGuard: true})
		}
	}
	return services, err
}

// consumerPreviewTimeout limits the question to the brokers, so that a preview still has time for its other reads.
const consumerPreviewTimeout = 3 * time.Second

// addConsumerGroups asks the brokers for the consumers of the services. An error leaves the lists incomplete.
func (s *Store) addConsumerGroups(ctx context.Context, services []fleet.ExternalService) {
	if len(services) == 0 || s.settings.ListConsumersWithoutSDK == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, consumerPreviewTimeout)
	defer cancel()
	idsByGroup, err := s.settings.ListConsumersWithoutSDK(ctx)
	for i := range services {
		services[i].ConsumerGroups = fleet.GroupsOf(fleet.ConsumersOnHosts(idsByGroup, services[i].Hosts))
		services[i].HasAllConsumers = err == nil && len(services[i].Hosts) > 0
	}
}

// checkDubboVersions reads the records of Java applications. It returns those that ignore their routing rules, and
// those whose version is unknown. If the registry cannot be read, all versions are unknown.
func (s *Store) checkDubboVersions(ctx context.Context, applications []string) (old []fleet.OldDubbo, unknown []string) {
	if len(applications) == 0 || s.settings.ListInstances == nil {
		return nil, nil
	}
	instances, _ := s.settings.ListInstances(ctx, applications) // no retries: the rules do not need the registry
	for _, name := range applications {
		list := instances[name]
		if n := slices.IndexFunc(list, func(i Instance) bool { return javarule.IgnoresRules(i.DubboVersion) }); n >= 0 {
			old = append(old, fleet.OldDubbo{Application: name, Version: list[n].DubboVersion})
		} else if !slices.ContainsFunc(list, func(i Instance) bool { return i.DubboVersion != "" }) {
			unknown = append(unknown, name)
		}
	}
	return old, unknown
}

// ExternalServices returns the services of the channel without the SDK. reports are those of [Store.ChannelReports].
// It needs [WithRegistry] to find a service that lacks its guard, and [WithPlainConsumers] for the consumers. If the
// registry cannot be read, it returns the other services together with the error.
func (s *Store) ExternalServices(ctx context.Context, ch *sdk.Channel, reports []sdk.Report) ([]fleet.ExternalService, error) {
	services, err := s.listExternalServices(ctx, ch, reports)
	s.addConsumerGroups(ctx, services)
	return services, err
}
