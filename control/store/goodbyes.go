package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// goodbyeReadInterval is the shortest interval between two reads of the goodbye of one process.
const goodbyeReadInterval = 5 * time.Second

// maxAskedGoodbyes limits the number of processes in the goodbyes of a store.
const maxAskedGoodbyes = 10_000

// goodbye records whether a process that does not report any more has ended in good order.
type goodbye struct {
	said  bool
	asked time.Time
}

// readGoodbyes returns the given processes that have recorded a goodbye, which means that they
// ended in good order. If a process has none, readGoodbyes reads it again after
// goodbyeReadInterval.
func (s *Store) readGoodbyes(ctx context.Context, boots []string) []string {
	var ask, said []string
	s.shared.mu.Lock()
	if len(s.shared.goodbyes) > maxAskedGoodbyes {
		clear(s.shared.goodbyes)
	}
	for _, boot := range boots {
		switch g, known := s.shared.goodbyes[boot]; {
		case g.said:
			said = append(said, boot)
		case !known || time.Since(g.asked) >= goodbyeReadInterval:
			ask = append(ask, boot)
		}
	}
	s.shared.mu.Unlock()
	if len(ask) == 0 {
		return said
	}
	found, err := sdk.SaidGoodbye(ctx, s.backend.Load, ask)
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	if err == nil {
		for _, boot := range ask {
			s.shared.goodbyes[boot] = goodbye{asked: time.Now()}
		}
	}
	for _, boot := range found {
		s.shared.goodbyes[boot] = goodbye{said: true}
	}
	return append(said, found...)
}

// disappeared returns the boot ids of members that have stopped reporting without a known reason.
func (r *roster) disappeared(reports []sdk.Report) []string {
	return slices.DeleteFunc(r.Disappeared(reports), func(boot string) bool {
		_, dead := r.dead[boot]
		return dead
	})
}
