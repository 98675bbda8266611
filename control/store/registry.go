package store

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/internal/barrier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Instance is an instance of a service in the registry, as callers see it.
type Instance struct {
	Address string // host:port
	Color   sdk.Color
}

// WithRegistry makes releases compare the registry with the process reports. A colour does not
// leave and is not certified while it has enabled instances without a process that reports. list
// returns the enabled instances by service.
//
// The comparison counts hosts, not instances, because one process may register several instances.
// If two processes of a service run on one host and only one of them reports, the comparison does
// not find the other one.
func WithRegistry(list func(ctx context.Context, services []string) (map[string][]Instance, error)) Option {
	return optionFunc(func(c *config) { c.registry = list })
}

// registryReadInterval is the interval between two reads of the registry in a wait.
const registryReadInterval = 2 * time.Second

// readRegistry reads the registry and records the hosts of its instances in the roster.
func (r *operation) readRegistry(ctx context.Context) error {
	if r.cfg.registry == nil {
		return nil
	}
	var all map[string][]Instance
	err := r.documents().Retry(ctx, "the registry", func() (err error) {
		all, err = r.cfg.registry(ctx, r.doc.Services)
		return err
	})
	if err != nil {
		return fmt.Errorf("channel %s: %w", r.doc.Name, err)
	}
	hosts, records := map[string][]string{}, 0
	for svc, list := range all {
		records += len(list)
		for _, i := range list {
			host, _, err := net.SplitHostPort(i.Address)
			if err != nil {
				host = i.Address
			}
			r.rememberHost(i.Color, host)
			if key := svc + "/" + i.Color.String(); !slices.Contains(hosts[key], host) {
				hosts[key] = append(hosts[key], host)
			}
		}
	}
	r.roster.With(func(ro *roster.Roster) {
		count := map[string]int{}
		for key, list := range hosts {
			count[key] = len(list)
		}
		ro.SetInstances(count)
		ro.Records = records
	})
	return nil
}

// awaitAllReport waits until the processes of all instances with a colour report.
func (r *operation) awaitAllReport(ctx context.Context) error {
	if r.cfg.registry == nil {
		return nil
	}
	return r.awaitBeforePublish(ctx, "all registered instances to report", r.registryBlockers)
}

// awaitBeforePublish waits for a condition that must be true before the first publish. It reads the
// process reports and the registry, if there is one.
func (r *operation) awaitBeforePublish(ctx context.Context, what string, cond func(*roster.Roster) []Hold) error {
	end, err := barrier.Barrier[Hold]{
		Limit: r.cfg.timeout, Elapsed: r.documents().Stopwatch(), Interval: barrier.Every[Hold](registryReadInterval),
		Check: func(ctx context.Context) ([]Hold, error) {
			if err := r.readRegistry(ctx); err != nil {
				return nil, err
			}
			holds, _ := r.observe(ctx, cond)
			return holds, nil
		},
		Blocked: func(s waitState) error { r.emitWaiting(what, r.cfg.timeout, s); return nil },
	}.Wait(ctx)
	if err = cmp.Or(err, end.Cause); err != nil || len(end.Blockers) == 0 {
		return err
	}
	if !r.cfg.force {
		return r.waitError(what, end)
	}
	r.forcedWaits = append(r.forcedWaits, what+": "+summarizeBlockers(end.Blockers))
	return nil
}

// registryBlockers returns the instances without a process that reports, for the colours that are
// in. It also returns processes that report but have no instance in the registry.
func (r *operation) registryBlockers(ro *roster.Roster) []Hold {
	blockers := certificate.WithoutInstances(ro.Roster, r.doc.Channel)
	for _, c := range sdk.Colors {
		if fleet.Serves(r.doc.Channel, c) {
			blockers = append(blockers, certificate.WithoutReports(ro.Roster, r.doc.Channel, c)...)
		}
	}
	return publicBlockers(blockers)
}
