package store

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// warnSilentServices emits warnings for services of the channel from which no process reports. This
// is not an error, because the processes may start later. It emits none if there are no processes
// at all.
func (s *Store) warnSilentServices(ctx context.Context, doc Doc) {
	reports, err := s.backend.Agents(ctx)
	if err != nil {
		s.emit(Warned{doc.Name, "it is not known whether there are processes of its services: " + err.Error()})
		return
	}
	if len(reports) == 0 {
		return
	}
	for _, line := range fleet.DescribeSilentServices(doc.Channel, reports) {
		s.emit(Warned{doc.Name, line})
	}
}

// awaitProcesses waits until each colour of each service has enough processes. It runs before the
// first publish of a release, because no process could follow rules for a service without
// processes.
func (r *operation) awaitProcesses(ctx context.Context) error {
	return r.awaitBeforePublish(ctx, "processes of both colours of each service, before anything is published", func(ro *roster.Roster) []Hold {
		holds := r.registryBlockers(ro)
		if !r.cfg.force { // with force, the wait after the publish reports these blockers and ignores them
			holds = append(holds, publicBlockers(ro.TooFew(r.doc.Channel, r.need))...)
		}
		return sortBlockers(holds)
	})
}

// need returns the least number of processes that a colour of a service must have in this
// operation.
func (r *operation) need(service string, color sdk.Color) int {
	if slices.Contains(r.unusedServices, service) || slices.Contains(r.cfg.changing, service) {
		return 0
	}
	return r.Store.need(service, color)
}

// skipUnusedServices lets a release end although some services never had a process. This is allowed
// only while shares and stages are those of the start of the release. Then the versions of
// processes that start later do not matter.
func (r *operation) skipUnusedServices(ctx context.Context) {
	if r.doc.IsActive() {
		start, err := Balance(r.doc.Channel)
		if err != nil || start.Stage != r.doc.Stage || start.Share != r.doc.Share {
			return
		}
	}
	if holds, _ := r.observe(ctx, nil); len(holds) > 0 {
		return // the reports cannot be read
	}
	r.roster.With(func(ro *roster.Roster) {
		present, missing := ro.Present()
		reports := make([]sdk.Report, 0, len(present)+len(missing))
		for _, m := range append(present, missing...) {
			reports = append(reports, m.Report)
		}
		_, r.unusedServices = fleet.CompareServices(r.doc.Channel, reports)
	})
	if len(r.unusedServices) > 0 {
		r.emit(Warned{r.doc.Name, "no process was seen of " + strings.Join(r.unusedServices, ", ") + ": the release ends without"})
	}
}

// KnownServices returns the services that a channel lists or a process reports, sorted. The state
// of the channel does not matter.
func (s *Store) KnownServices(ctx context.Context) ([]string, error) {
	rules, err := s.Rules(ctx)
	if err != nil {
		return nil, err
	}
	reports, err := s.Agents(ctx)
	if err != nil {
		return nil, err
	}
	known := slices.Collect(maps.Keys(rules.Index().Owners))
	for _, ch := range rules.Channels() {
		known = append(known, ch.Services...)
	}
	for i := range reports {
		known = append(known, reports[i].Identity.Service)
	}
	slices.Sort(known)
	return slices.Compact(known), nil
}
