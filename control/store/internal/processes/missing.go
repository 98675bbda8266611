// Package processes answers questions about the processes of a release: which are missing, dead or
// faulty.
package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrNotMissing means that a process cannot be declared dead, because it is not missing.
var ErrNotMissing = errors.New("no missing process has that boot id")

// ListMissing returns the missing processes of the channel's release. store.Store.Missing has the
// details.
func ListMissing(ctx context.Context, s *storage.Client, channel string) ([]sdk.Identity, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	return findMissing(ctx, op)
}

func findMissing(ctx context.Context, op *operation.Operation) (ids []sdk.Identity, err error) {
	blockers, _ := op.ObserveProcesses(ctx, func(r *roster.Roster) []fleet.Blocker {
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
// not run any more. store.Store.DeclareDead has the details.
func DeclareDead(ctx context.Context, s *storage.Client, channel, reason string, boots ...string) error {
	if reason == "" {
		return errors.New("a reason is required: say how you know that the process is dead")
	}
	op, err := operation.Begin(ctx, s, channel)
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
			return fmt.Errorf("channel %s: %w: %q; the missing processes are: %s", channel, ErrNotMissing, boot, cmp.Or(strings.Join(names, ", "), "none"))
		}
	}
	op.Roster.WithLock(func(r *roster.Roster) {
		for _, boot := range boots {
			r.DeclareDead(boot, s.Settings.Author, reason)
		}
		r.AllowDeclaredDeadToDisappear(nil)
	})
	return op.SaveRoster(ctx, true)
}

// LoadRoster returns the stored roster of the channel's release. store.Store.Roster has the details.
func LoadRoster(ctx context.Context, s *storage.Client, channel string) (*roster.Document, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	return s.LoadRoster(ctx, doc.Channel)
}
