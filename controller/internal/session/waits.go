package session

import (
	"slices"
	"sync"

	"github.com/bluegreen-go/bluegreen/control/store"
)

// waitTracker keeps the blockers of the runner's current wait. Nacos does not store them, and some,
// such as an instance without a report, exist only before the first publish of a step.
type waitTracker struct {
	mu       sync.Mutex
	blockers []string
}

func (w *waitTracker) observe(e store.Event) {
	switch e := e.(type) {
	case store.Waiting:
		var blockers []string
		for _, blocker := range e.Holds {
			blockers = append(blockers, blocker.String())
		}
		w.set(blockers)
	case store.Passed, store.Published, store.Settling:
		w.set(nil)
	}
}

func (w *waitTracker) set(blockers []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.blockers = blockers
}

// Blockers returns the blockers of the step that the runner of this session executes.
func (s *Session) Blockers() []string {
	s.waits.mu.Lock()
	defer s.waits.mu.Unlock()
	return slices.Clone(s.waits.blockers)
}
