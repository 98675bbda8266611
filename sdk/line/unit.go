package line

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Unit is a unit of work that keeps its version set until it ends: a submitted job, a query, a
// run. Its methods may be called concurrently.
type Unit struct {
	Choice

	values   map[string]string
	bootID   string
	follower *Follower
	isEnded  atomic.Bool
}

// Value returns the value with the name from the unit's set, or "" if the set has none.
func (u *Unit) Value(name string) string { return u.values[name] }

// pinSeparator separates the name of the set from the boot ID of the process in a pin.
const pinSeparator = "@"

// Pin returns a text that identifies the set and the process of the unit. Store it with the job,
// so that another process can resume the unit; see [Follower.Resume].
func (u *Unit) Pin() string { return u.Set + pinSeparator + u.bootID }

// End reports that no part of the unit runs any more, in any process. Further calls do nothing.
// Do not call End when the process stops while the unit continues elsewhere.
func (u *Unit) End() {
	if u.isEnded.Swap(true) {
		return
	}
	u.follower.mu.Lock()
	defer u.follower.mu.Unlock()
	u.follower.addRunningUnits(u.Set, -1)
}

// Begin starts a new unit. The attributes of the unit, such as its tenant, select its set. If the
// process has not read the line yet, Begin blocks until it has, or until ctx ends. While Nacos is
// unavailable, the last document stays in force.
func (f *Follower) Begin(ctx context.Context, attributes sdk.Attributes) (*Unit, error) {
	request := sdk.Request{Seed: sdk.Seed(rand.Uint32()), Attributes: attributes, Now: time.Now}
	for {
		if err := f.loaded(ctx); err != nil {
			return nil, err
		}
		now := f.chooser.Load()
		choice := now.Choose(request) // calls the caller's function, so it must run without the lock
		f.recordSets(ctx, choice.Set)
		u, err := f.admitUnit(now, choice)
		if u != nil || err != nil {
			return u, err
		}
	}
}

// admitUnit counts a unit. It returns nil if the line has changed since the set was chosen. So a
// report about a revision is correct for all units that begin after it.
func (f *Follower) admitUnit(by *Chooser, choice Choice) (*Unit, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.isShuttingDown:
		return nil, f.errorf("%w", ErrLeaving)
	case f.chooser.Load() != by:
		return nil, nil
	}
	return f.newUnit(by.document.Set(choice.Set), choice), nil
}

// newUnit creates and counts a unit. The caller must hold f.mu.
func (f *Follower) newUnit(set *Set, choice Choice) *Unit {
	f.addRunningUnits(set.Name, 1)
	return &Unit{Choice: choice, values: set.Values, bootID: f.client.Identity().Boot, follower: f}
}

// byPin is the reason of a resumed unit.
const byPin sdk.Reason = "pin"

// Resume continues units of processes that have ended. It takes the pins of these units and
// returns the units in the same order, each with its old set. Pass all pins of an ended process
// in one call: after that, the process counts as having no units left. If a set was removed, the
// error wraps [ErrNoSet] and no unit is resumed.
func (f *Follower) Resume(ctx context.Context, pins ...string) ([]*Unit, error) {
	if err := f.loaded(ctx); err != nil {
		return nil, err
	}
	var names, boots []string
	var errs []error
	for _, pin := range pins {
		name, boot, ok := strings.Cut(pin, pinSeparator)
		if !ok || boot == "" {
			errs = append(errs, f.errorf("invalid version set pin %q (want set%sprocess)", pin, pinSeparator))
		}
		names = append(names, name)
		if boot != f.client.Identity().Boot {
			boots = append(boots, boot)
		}
	}
	units, err := f.resume(names, boots, errs)
	if err == nil {
		f.recordResumedUnits(ctx)
	}
	return units, err
}

// recordResumedUnits records that the units of other processes were resumed. A failed write is repeated
// later.
func (f *Follower) recordResumedUnits(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	f.flushUsage(ctx, false)
}

func (f *Follower) resume(names, boots []string, errs []error) ([]*Unit, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	l := f.Line()
	if f.isShuttingDown {
		errs = append(errs, f.errorf("%w", ErrLeaving))
	}
	for _, name := range names {
		if l.Set(name) == nil {
			errs = append(errs, f.errorf("%w: %q", ErrNoSet, name))
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	units := make([]*Unit, len(names))
	for i, name := range names {
		units[i] = f.newUnit(l.Set(name), Choice{name, byPin, l.Revision})
	}
	for _, name := range names {
		f.usage.usableSets[name] = true
	}
	f.usage.resumedBootIDs = append(f.usage.resumedBootIDs, boots...)
	return units, nil
}

func (f *Follower) errorf(format string, args ...any) error {
	return fmt.Errorf("line %s: "+format, append([]any{f.name}, args...)...)
}

// addRunningUnits adds n to the number of units on a set. The caller must hold f.mu. If a closed set
// becomes empty or gets a first unit again, it triggers a report, because control waits for
// the last unit.
func (f *Follower) addRunningUnits(set string, n int64) {
	f.runningUnits[set] += n
	left := f.runningUnits[set]
	if left == 0 {
		delete(f.runningUnits, set)
	}
	if s := f.chooser.Load().document.Set(set); (left == 0 || left == n) && (s == nil || s.Closed > 0) {
		f.client.Recheck()
		f.setIdleSignal.Notify()
	}
}
