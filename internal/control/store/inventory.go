package store

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Inventory is what an orchestrator knows about the processes at one moment.
type Inventory struct {
	Replicas map[string]int // as for WithReplicas
	Dead     []string       // as for WithDead
	// Alive has the hosts on which the processes of a service may run, such as its pods. A missing process on any
	// other host counts as dead. Services without an entry are not affected.
	Alive map[string][]string
}

// inventoryMaxAge is how long a wait uses an answer of the orchestrator.
const inventoryMaxAge = 5 * time.Second

// InventorySource keeps the last answer of the orchestrator. A nil source has no answers.
type InventorySource struct {
	query        func(context.Context) (Inventory, error)
	queryMu      iolock.Lock
	cachedAnswer atomic.Pointer[inventoryAnswer]
}

type inventoryAnswer struct {
	Inventory
	queriedAt time.Time
	err       error // Inventory is then that of the previous answer
}

// newInventorySource returns a source that calls ask.
func newInventorySource(ask func(context.Context) (Inventory, error)) *InventorySource {
	return &InventorySource{query: ask}
}

// lastAnswer returns the last answer, or an empty one.
func (s *InventorySource) lastAnswer() *inventoryAnswer {
	if s == nil || s.cachedAnswer.Load() == nil {
		return &inventoryAnswer{}
	}
	return s.cachedAnswer.Load()
}

// refresh asks the orchestrator if the last answer is too old, or from before the given time.
func (s *InventorySource) refresh(ctx context.Context, notBefore time.Time) error {
	if err := s.queryMu.LockContext(ctx); err != nil {
		return err
	}
	defer s.queryMu.Unlock()
	last := s.lastAnswer()
	if time.Since(last.queriedAt) < inventoryMaxAge && !last.queriedAt.Before(notBefore) {
		return last.err
	}
	next := &inventoryAnswer{queriedAt: time.Now()}
	if next.Inventory, next.err = s.query(ctx); next.err != nil {
		next.Inventory = last.Inventory
	}
	if ctx.Err() == nil { // other operations must not get the error of a cancelled one
		s.cachedAnswer.Store(next)
	}
	return next.err
}

// deathReason returns why a missing process is dead, or "". An answer from before the process
// disappeared proves nothing: its host may not have existed yet.
func (a *inventoryAnswer) deathReason(m *fleet.Member) string {
	id := m.Report.Identity
	hosts, isListed := a.Alive[id.Service]
	switch {
	case a.err != nil || a.queriedAt.Before(m.AbsentSince):
	case slices.Contains(a.Dead, id.Boot):
		return "declared dead by the orchestrator"
	case id.Version == sdk.Guarded: // a guard need not run on a host of its service
	case isListed && !slices.Contains(hosts, id.Host):
		return describeLostHost(id)
	}
	return ""
}

func describeLostHost(id sdk.Identity) string {
	return "host " + id.Host + " is no longer listed for the service"
}

// recordDeaths records the processes that are dead according to WithDead and WithInventory.
func (s *settings) recordDeaths(r *roster.Roster) {
	if r.StartRevision == 0 {
		return
	}
	_, missing := r.PresentAndMissing()
	for _, m := range missing {
		id := m.Report.Identity
		if s.DeadBootIDs[id.Boot] {
			r.DeclareDead(id.Boot, s.Author, cmp.Or(s.Note, "declared dead by the operator"))
		} else if reason := s.Inventory.lastAnswer().deathReason(m); reason != "" {
			r.DeclareDead(id.Boot, s.Author, reason)
		}
	}
}
