package release

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// past has the releases of all channels. The one that has ended last comes first, after those that have not ended. A
// service is in one release at a time, so this is also the order of its releases.
type past []archiveEntry

// readPast reads the releases of all channels. Only an error of the given channel is returned, because the damage of
// another team's documents must not stop a release.
func (r *Runner) readPast(ctx context.Context, channel string) (past, error) {
	others, err := r.store.Channels(ctx)
	if err != nil {
		return nil, err
	}
	channels := append([]string{channel}, record.Without(others, []string{channel})...)
	lists, errs := r.loadLists(ctx, channels)
	return newPast(lists), errs[0]
}

// newPast merges the lists of channels. Each list keeps its order, whatever the clocks of its runners say.
func newPast(lists [][]archiveEntry) (all past) {
	type dated struct {
		archiveEntry

		end time.Time
	}
	never := time.Unix(1<<40, 0)
	var entries []dated
	for _, list := range lists {
		var end time.Time
		for _, e := range slices.Backward(list) {
			if e.Ended.IsZero() {
				end = never
			} else if e.Ended.After(end) {
				end = e.Ended
			}
			entries = append(entries, dated{e, end})
		}
	}
	slices.SortStableFunc(entries, func(a, b dated) int { return a.end.Compare(b.end) })
	for _, e := range slices.Backward(entries) {
		all = append(all, e.archiveEntry)
	}
	return all
}

// find returns the first entry that meets a condition, or nil.
func (p past) find(isWanted func(*archiveEntry) bool) *archiveEntry {
	for i := range p {
		if isWanted(&p[i]) {
			return &p[i]
		}
	}
	return nil
}

func (e *archiveEntry) isCompleted() bool { return e.Result == string(record.Completed) }

// is reports whether the entry describes that run of a release.
func (e *archiveEntry) is(s record.Summary) bool { return e.Channel == s.Channel && e.IsSameRelease(s) }

// inForce returns the last completed release of a service, or nil.
func (p past) inForce(service string) *archiveEntry {
	return p.find(func(e *archiveEntry) bool { return e.isCompleted() && e.Changes(service) })
}

// readReleasedElsewhere implements the field of [observe.Reader]. After an error, only the channel's own releases count.
func (r *Runner) readReleasedElsewhere(ctx context.Context, channel string) map[string]string {
	p, _ := r.readPast(ctx, channel)
	versions := map[string]string{}
	for _, e := range p {
		if e.Channel == channel {
			break
		}
		for _, service := range e.Services {
			switch {
			case versions[service.Name] != "":
			case e.isCompleted() && service.To != "":
				versions[service.Name] = service.To
			case e.IsTakenBack() && service.From != "":
				versions[service.Name] = service.From
			}
		}
	}
	return versions
}

// successor is a completed release that has given a service another version than an earlier release.
type successor struct {
	record.Summary

	Service, Version string
}

var textSuccessor = message.Declare("past.successor", "release %s of channel %s, by %s, has released %s %s since then")

// Message names the release, its author and the version.
func (s *successor) Message() message.Message {
	return textSuccessor.New(s.Release, s.Channel, s.By, s.Service, s.Version)
}

// successors returns a later release in force for each service of a completed release that has one.
func (p past) successors(earlier record.Summary) (all []successor) {
	for _, service := range earlier.Services {
		if e := p.inForce(service.Name); e != nil && !e.is(earlier) && e.Service(service.Name).To != service.To {
			all = append(all, successor{e.Summary, service.Name, e.Service(service.Name).To})
		}
	}
	return all
}

var textRolledBackBefore = message.Declare("past.rolled-back", "%s %s was rolled back in release %s of channel %s, by %s")

// describeRolledBack names the first version of a plan that an operator has rolled back, and that no release has
// completed since. It returns zero if there is none.
func (p past) describeRolledBack(services []string, versions map[string]string) message.Message {
	for _, service := range services {
		e := p.find(func(e *archiveEntry) bool {
			return e.Service(service).Brings(versions[service]) && (e.isCompleted() || e.IsTakenBack())
		})
		if e != nil && !e.isCompleted() && e.EndedBy != "" && e.Conviction == "" {
			return textRolledBackBefore.New(service, versions[service], e.Release, e.Channel, e.EndedBy)
		}
	}
	return message.Message{}
}

// reverts reports whether the versions only return services to what their last releases have replaced. These releases
// may be unfinished.
func (p past) reverts(versions map[string]string) bool {
	revertsAny := false
	for service, version := range versions {
		e := p.find(func(e *archiveEntry) bool { return e.Changes(service) && (e.isCompleted() || e.Ended.IsZero()) })
		if e == nil {
			return false
		}
		switch was, inForce := e.Service(service), p.inForce(service); {
		case version == was.To:
		case version == was.From, inForce != nil && version == inForce.Service(service).From:
			revertsAny = true
		default:
			return false
		}
	}
	return revertsAny
}

// LastReleaseOf returns the last release that has changed a service, in any channel. It may have been rolled back. If that
// one is over, inForce is the last completed release of the service, or nil. The error wraps [record.ErrNoRelease] if there
// is no release.
func (r *Runner) LastReleaseOf(ctx context.Context, service string) (last, inForce *record.Summary, err error) {
	channels, err := r.store.Channels(ctx)
	if err != nil {
		return nil, nil, err
	}
	lists, errs := r.loadLists(ctx, channels)
	p := newPast(lists)
	changes := func(e *archiveEntry) bool { return e.Changes(service) }
	if p.find(changes) == nil {
		r.addMissingDetails(ctx, p)
	}
	e := p.find(changes)
	if e == nil {
		return nil, nil, cmp.Or(cmp.Or(errs...), textNoReleaseOfService.NewError(service, record.ErrNoRelease))
	}
	if completed := p.inForce(service); completed != nil {
		inForce = &completed.Summary
	}
	return &e.Summary, inForce, nil
}
