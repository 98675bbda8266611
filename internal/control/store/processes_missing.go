package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errNotMissing means that a process cannot be declared dead, because it is not missing.
var errNotMissing = errors.New("no missing process has that boot id")

// Missing returns the missing processes of the channel's release. They have reported in this
// release and then disappeared without a goodbye or a successor, so they may still run.
func (s *Store) Missing(ctx context.Context, channel string) ([]sdk.Identity, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	return findMissing(ctx, op)
}

func findMissing(ctx context.Context, op *operation) (ids []sdk.Identity, err error) {
	blockers, _ := op.observeProcesses(ctx, func(r *roster.Roster) []fleet.Blocker {
		_, missing := r.PresentAndMissing()
		for _, m := range missing {
			ids = append(ids, m.Report.Identity)
		}
		return nil
	})
	if len(blockers) > 0 {
		return nil, errors.New(fleet.Summarize(blockers))
	}
	return ids, nil
}

// DeclareDead records the operator's statement that missing processes of the channel's release do
// not run any more. Operations do not wait for them, and the certificate names the author of the
// statement. If one of the processes is not missing, DeclareDead records nothing and the error
// wraps [errNotMissing].
func (s *Store) DeclareDead(ctx context.Context, channel, reason string, boots ...string) error {
	if reason == "" {
		return errors.New("a reason is required: say how you know that the process is dead")
	}
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return err
	}
	ids, err := findMissing(ctx, op)
	if err != nil {
		return err
	}
	var names []string
	for _, id := range ids {
		names = append(names, fleet.NewBlocker(id, fleet.KindMissing).String())
	}
	for _, boot := range boots {
		if !slices.ContainsFunc(ids, func(id sdk.Identity) bool { return id.Boot == boot }) {
			return fmt.Errorf("channel %s: %w: %q; the missing processes are: %s", channel, errNotMissing, boot, cmp.Or(strings.Join(names, ", "), "none"))
		}
	}
	op.roster.WithLock(func(r *roster.Roster) {
		for _, boot := range boots {
			r.DeclareDead(boot, s.settings.Author, reason)
		}
		r.AllowDeclaredDeadToDisappear(nil)
	})
	return op.saveRoster(ctx, true)
}

// Roster returns the stored roster of the channel's release. It returns nil if there is none or
// the release has ended. The caller must not change it.
func (s *Store) Roster(ctx context.Context, channel string) (*roster.Document, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	return s.loadRoster(ctx, doc.Channel)
}
