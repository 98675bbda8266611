package session

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// replaceGuards returns the reports with one for each instance of a guard, in place of the guard's own. Such a
// report has the instance's IP address as its host.
func replaceGuards(reports []sdk.Report) (all []sdk.Report) {
	for _, r := range reports {
		if r.Identity.Version != sdk.Guarded {
			all = append(all, r)
			continue
		}
		pages, _ := sdk.ReadSections[instancelist.Page](&r, instancelist.Section) // unreadable counts as absent
		for _, page := range pages {
			for _, instance := range page.Instances {
				r.Identity.Host = hostOf(instance.Address)
				all = append(all, r)
			}
		}
	}
	return all
}

// ExternalInstances reads the instances without the SDK from the registry, in the form of [Session.Reports].
// An adoption needs them, because a guard reports only for services that are in the channel already.
func (s *Session) ExternalInstances(ctx context.Context, services []string) (all []sdk.Report, _ error) {
	if len(services) == 0 {
		return nil, nil
	}
	instances, err := s.Store.RegisteredInstances(ctx, services)
	if err != nil {
		return nil, fmt.Errorf("cannot read the registry in Nacos: %w", err)
	}
	for _, service := range services {
		for _, i := range instances[service] {
			if i.IsExternal {
				all = append(all, sdk.Report{Identity: sdk.Identity{Service: service, Color: i.Color, Host: hostOf(i.Address), Version: sdk.Guarded}})
			}
		}
	}
	return all, nil
}

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address[:max(0, strings.LastIndex(address, ":"))] // an IPv6 address without brackets
}
