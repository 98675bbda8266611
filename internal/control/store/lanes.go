package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Errors of lanes.
var (
	ErrNoLane           = errors.New("no such lane")
	ErrLaneInUse        = errors.New("the lane is still in use") // a wait that exceeded its limit
	ErrLaneNotRemovable = errors.New("the lane cannot be removed")
)

// SetLane opens or changes a lane. unknown lists the services of the lane that are not in
// [Store.KnownServices]: they are new or misspelled. For invalid fields, the error wraps an
// [sdk.FieldError].
func (s *Store) SetLane(ctx context.Context, name string, l sdk.Lane) (unknown []string, err error) {
	if why := condition.Never(l.When); !why.IsZero() {
		return nil, fmt.Errorf("lane %s: %w", name, &sdk.FieldError{Field: "when", Err: fmt.Errorf("%w: the conditions can never match: %s", sdk.ErrInvalidDocument, why)})
	}
	for _, list := range sdk.ListsOf(l.When) {
		if _, err := s.List(ctx, list); err != nil {
			return nil, fmt.Errorf("lane %s: %w", name, err)
		}
	}
	l.By, l.At, l.Note = s.settings.Author, time.Now().UTC().Truncate(time.Second), s.settings.Note
	_, err = s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		if ix.Lanes == nil {
			ix.Lanes = map[string]sdk.Lane{}
		}
		ix.Lanes[name] = l
		return true, nil
	})
	if err != nil {
		return nil, fmt.Errorf("lane %s: %w", name, err)
	}
	return unknownServices(ctx, s, l.Services), nil
}

// unknownServices returns the services that neither a channel lists nor a process reports.
func unknownServices(ctx context.Context, s *Store, services []string) []string {
	known, err := s.KnownServices(ctx)
	if err != nil {
		return nil // the result is for a warning only
	}
	return slices.DeleteFunc(slices.Clone(services), func(service string) bool { return slices.Contains(known, service) })
}

// SetLaneHeader sets the header by which requests select a lane. Store.SetLaneHeader has the
// details.
func (s *Store) SetLaneHeader(ctx context.Context, header string) error {
	_, err := s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		same := ix.Settings.LaneHeader == header
		ix.Settings.LaneHeader = header
		return !same, nil
	})
	return err
}

// CloseLane stops new requests to a lane. It waits until all processes follow and no request in
// the lane is in flight. It may be called again.
func (s *Store) CloseLane(ctx context.Context, name string) error {
	ix, err := s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		l, there := ix.Lanes[name]
		if !there {
			return false, fmt.Errorf("lane %s: %w", name, ErrNoLane)
		}
		for _, other := range slices.Sorted(maps.Keys(ix.Lanes)) {
			if ix.Lanes[other].Parent == name {
				return false, fmt.Errorf("lane %s: %w: it is the parent of %s", name, ErrLaneNotRemovable, other)
			}
		}
		changed := !l.Closing
		l.Closing = true
		ix.Lanes[name] = l
		return changed, nil
	})
	if err != nil {
		return err
	}
	return awaitLaneUnused(ctx, s, name, "these processes have in-flight requests in the lane, or do not know yet that the lane is closing", func(r *sdk.Report) bool {
		return r.Index < ix.Revision || slices.Contains(r.InLanes, name)
	})
}

// RemoveLane waits until a closed lane has no processes, and removes it.
func (s *Store) RemoveLane(ctx context.Context, name string) error {
	err := awaitLaneUnused(ctx, s, name, "stop the processes that still run in the lane", func(r *sdk.Report) bool { return r.Identity.Lane == name })
	if err != nil {
		return err
	}
	_, err = s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		l, there := ix.Lanes[name]
		if there && !l.Closing {
			return false, fmt.Errorf("lane %s: %w because it was reopened", name, ErrLaneNotRemovable)
		}
		delete(ix.Lanes, name)
		return there, nil
	})
	return err
}

// awaitLaneUnused waits until isUsing returns false for all processes, within the store's limit.
func awaitLaneUnused(ctx context.Context, s *Store, name, what string, isUsing func(*sdk.Report) bool) error {
	var processes []string
	var unreadable error
	end, err := barrier.Barrier[fleet.Blocker]{
		Limit: s.settings.Timeout, Interval: barrier.FixedInterval[fleet.Blocker](s.settings.PollInterval),
		Check: func(ctx context.Context) (blockers []fleet.Blocker, _ error) {
			reports, err := s.Agents(ctx)
			if processes, unreadable = nil, err; err != nil {
				blockers = append(blockers, fleet.Blocker{Kind: fleet.KindUnreadable})
			}
			for i := range reports {
				if id := reports[i].Identity; !reports[i].Leaving && isUsing(&reports[i]) {
					blockers, processes = append(blockers, fleet.NewBlocker(id, fleet.KindBusy)), append(processes, id.Service+" on "+id.Host)
				}
			}
			return blockers, nil
		},
	}.Wait(ctx)
	switch {
	case len(end.Blockers) == 0:
		return err
	case end.Cause != nil:
		return errors.Join(fmt.Errorf("lane %s: %s: %s", name, what, strings.Join(processes, ", ")), end.Cause)
	}
	return errors.Join(fmt.Errorf("lane %s: %w after %s: %s: %s", name, ErrLaneInUse, s.settings.Timeout, what, strings.Join(processes, ", ")), unreadable)
}
