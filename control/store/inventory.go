package store

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Inventory is what an orchestrator knows about the processes at one moment.
type Inventory struct {
	Replicas map[string]int      // as for [WithReplicas]
	Dead     []string            // as for [WithDead]
	Alive    map[string][]string // as for [WithAlive]
}

// WithInventory sets a function that asks the orchestrator. A wait calls it when its last answer is
// 5 s old, and after a process has disappeared. So the store follows an autoscaler during a release.
// An error blocks the wait until the function answers again. [WithReplicas] has priority.
func WithInventory(ask func(context.Context) (Inventory, error)) Option {
	source := &inventorySource{ask: ask}
	return optionFunc(func(c *config) { c.inventory = source })
}

// inventoryMaxAge is how long a wait uses an answer of the orchestrator.
const inventoryMaxAge = 5 * time.Second

// inventorySource keeps the last answer of the orchestrator. A nil source has no answers.
type inventorySource struct {
	ask    func(context.Context) (Inventory, error)
	asking sync.Mutex
	last   atomic.Pointer[inventoryAnswer]
}

type inventoryAnswer struct {
	Inventory
	askedAt time.Time
	err     error // Inventory is then that of the previous answer
}

// answer returns the last answer, or an empty one.
func (s *inventorySource) answer() *inventoryAnswer {
	if s == nil || s.last.Load() == nil {
		return &inventoryAnswer{}
	}
	return s.last.Load()
}

// refresh asks the orchestrator if the last answer is too old, or from before the given time.
func (s *inventorySource) refresh(ctx context.Context, notBefore time.Time) error {
	s.asking.Lock()
	defer s.asking.Unlock()
	last := s.answer()
	if time.Since(last.askedAt) < inventoryMaxAge && !last.askedAt.Before(notBefore) {
		return last.err
	}
	next := &inventoryAnswer{askedAt: time.Now()}
	if next.Inventory, next.err = s.ask(ctx); next.err != nil {
		next.Inventory = last.Inventory
	}
	if ctx.Err() == nil { // other operations must not get the error of a cancelled one
		s.last.Store(next)
	}
	return next.err
}

// refreshInventory gets an answer that is newer than the disappearance of every missing process.
func (r *operation) refreshInventory(ctx context.Context) []Hold {
	if r.cfg.inventory == nil {
		return nil
	}
	var newest time.Time
	r.roster.With(func(ro *roster.Roster) { newest = ro.LastDisappearance() })
	if err := r.cfg.inventory.refresh(ctx, newest); err != nil {
		return []Hold{{Kind: Unreadable, Detail: err.Error()}}
	}
	return nil
}

// deathOf returns why a missing process is dead, or "". An answer from before the process
// disappeared proves nothing: its host may not have existed yet.
func (a *inventoryAnswer) deathOf(m *fleet.Member) string {
	id := m.Report.Identity
	hosts, isListed := a.Alive[id.Service]
	switch {
	case a.err != nil || a.askedAt.Before(m.AbsentSince):
	case slices.Contains(a.Dead, id.Boot):
		return "declared dead by the orchestrator"
	case isListed && !slices.Contains(hosts, id.Host):
		return describeLostHost(id)
	}
	return ""
}

func describeLostHost(id sdk.Identity) string {
	return "its host " + id.Host + " is not among those of the service"
}

// replicasOf returns the number of processes that the operator or the orchestrator has set for a
// colour of a service.
func (s *Store) replicasOf(service string, color sdk.Color) (n int, isSet bool) {
	for _, replicas := range []map[string]int{s.cfg.replicas, s.cfg.inventory.answer().Replicas} {
		for _, name := range []string{service + "/" + color.String(), service} {
			if n, isSet = replicas[name]; isSet {
				return n, true
			}
		}
	}
	return 0, false
}

// TrackProcesses adds the processes that report now to the stored roster of the channel's release.
// Operations do this while they wait. Call it between them, so that a process which starts and
// loses its connection in that time is expected later. It returns the faults of the processes, see
// [Status.Faults]. A colour is not down while its processes may only be reconnecting.
func (s *Store) TrackProcesses(ctx context.Context, channel string) (faults []Hold, err error) {
	r, err := s.loadOperation(ctx, channel)
	if err != nil || !r.doc.IsActive() {
		return nil, err
	}
	if unreadable, _ := r.observe(ctx, nil); len(unreadable) == 0 {
		r.roster.With(func(ro *roster.Roster) {
			mayReturn := r.reconnecting(ro)
			faults = slices.DeleteFunc(r.faults(ro, sdk.Colors[:]...), func(f Hold) bool {
				return f.Kind == Down && slices.ContainsFunc(mayReturn, func(h Hold) bool { return h.Service == f.Service && h.Color == f.Color })
			})
		})
	}
	r.trySaveRoster(ctx, true)
	return faults, nil
}

// noBlockers is a condition that always holds. With it, observe asks the orchestrator as for a wait.
func noBlockers(*roster.Roster) []Hold { return nil }
