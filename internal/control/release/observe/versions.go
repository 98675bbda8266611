package observe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RecordVersions records the version that each service has before a new release. It returns an error if a plan with
// deploy.versions names a service that is unknown, or that a rollback could not restore. last is the previous release,
// or nil. RecordVersions writes nothing.
func (r Reader) RecordVersions(ctx context.Context, rec, last *record.Record, ch *sdk.Channel) error {
	p := rec.ParsedPlan()
	if p.Deploy.Controller != nil { // its plan has the versions
		return nil
	}
	members := slices.Concat(ch.Services, record.Without(p.Add, ch.Services))
	strangers := record.Without(slices.Sorted(maps.Keys(p.Deploy.Versions)), members)
	st, err := r.readProcesses(ctx, ch, slices.Concat(members, strangers))
	switch {
	case err != nil && rec.ListsVersions():
		return textVersionsUnreadable.NewError(ch.Name, err)
	case err != nil: // the first drain records them
		return nil
	}
	if err := r.checkMayJoin(ctx, st, strangers, members); err != nil {
		return err
	}
	rec.Join(strangers)
	rec.RecordOldVersions(st)
	if err := r.recordVersionsOfAbsent(ctx, rec, last, st); err != nil {
		return err
	}
	return rec.CompleteVersions(last, st)
}

// readProcesses returns the processes that a channel would have with other services.
func (r Reader) readProcesses(ctx context.Context, ch *sdk.Channel, services []string) (*store.Status, error) {
	st := &store.Status{Channel: ch.Clone()}
	st.Channel.Services = services
	reports, err := r.Store.ChannelReports(ctx, st.Channel)
	for _, m := range fleet.ListProcesses(reports) {
		if id := m.Report.Identity; st.Channel.Has(id.Service) && !m.Report.Leaving {
			st.Processes = append(st.Processes, store.Process{Identity: id, Service: id.Service, Color: id.Color, Lane: id.Lane, Version: id.Version, Role: m.Role})
		}
	}
	return st, err
}

// checkMayJoin returns an error unless each listed service outside the channel runs with a colour, and has no other channel.
func (r Reader) checkMayJoin(ctx context.Context, st *store.Status, strangers, members []string) error {
	if len(strangers) == 0 {
		return nil
	}
	rules, err := r.Store.Rules(ctx)
	if err != nil {
		return err
	}
	var problems []error
	for _, service := range strangers {
		var why message.Message
		for _, other := range rules.Channels() {
			if other.Has(service) {
				why = obstacleOtherChannel.New(service, other.Name)
			}
		}
		if why.IsZero() && len(record.RunningVersions(st, service, sdk.Colors[:]...)) == 0 {
			why = obstacleStranger.New(service, st.Channel.Name, value.Meant(service, members...))
		}
		if !why.IsZero() {
			problems = append(problems, textInVersions.NewError(record.ErrIllegal, why))
		}
	}
	return errors.Join(problems...)
}

// recordVersionsOfAbsent gives each service of a plan with versions that has no process on the second colour the version
// of the first colour, or else its last known one.
func (r Reader) recordVersionsOfAbsent(ctx context.Context, rec, last *record.Record, st *store.Status) error {
	second := rec.First().Other()
	absent := slices.DeleteFunc(record.Without(st.Channel.Services, rec.AddedOrRemovedServices()), func(service string) bool {
		return len(record.RunningVersions(st, service, second)) > 0
	})
	if !rec.ListsVersions() || len(absent) == 0 {
		return nil
	}
	known, err := r.lastKnownVersions(ctx, rec.Channel, last, second)
	if rec.Replaces == nil {
		maps.Copy(known, rec.ServiceVersions(st, rec.First()))
	}
	for _, service := range absent {
		if version := known[service]; version != "" {
			rec.Facts.Before[service] = version
		}
	}
	return err
}

// lastKnownVersions returns the services that earlier releases have seen on a colour, with their versions.
func (r Reader) lastKnownVersions(ctx context.Context, channel string, last *record.Record, color sdk.Color) (map[string]string, error) {
	known := map[string]string{}
	if last != nil {
		maps.Copy(known, last.Facts.Down)
		maps.Copy(known, last.Facts.Before)
		if last.Code.Of(color).Runs == record.NewCode {
			maps.Copy(known, last.Facts.After)
		}
	}
	entries, err := r.Store.History(ctx, channel)
	for _, e := range entries {
		if ch, err := e.Channel(); err == nil && ch.Versions != nil {
			for service, version := range ch.Versions.Of(color) {
				known[service] = cmp.Or(version, known[service]) // the rules have no version for an unchanged service
			}
		}
	}
	if last != nil {
		for service, version := range known {
			if c := last.ChangeOf(service); !c.IsChanged {
				known[service] = cmp.Or(c.To, version)
			}
		}
	}
	if r.ReleasedElsewhere != nil {
		maps.Copy(known, r.ReleasedElsewhere(ctx, channel))
	}
	return known, err
}
