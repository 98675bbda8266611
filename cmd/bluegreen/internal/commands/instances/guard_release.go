package instances

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/external"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
)

// restore returns the instances to their state before the guard, and removes the rules for their calls.
func (s *guardSet) restore(ctx context.Context) error {
	services, err := s.findNewServices(ctx)
	if err != nil {
		return err
	}
	for _, service := range services {
		if s.flags.force {
			break
		}
		if err := external.CheckServiceNotInRelease(ctx, s.client, service); err != nil {
			return err
		}
	}
	edited := map[string][]guard.Instance{}
	for _, service := range services {
		for _, record := range s.recordsOf(service) {
			restored, err := s.restoreRecord(ctx, service, record)
			if err != nil {
				return err
			}
			if len(restored) > 0 {
				edited[record] = append(edited[record], restored...)
			}
		}
	}
	if len(edited) == 0 {
		return nil
	}
	rulesErr := s.removeCallRules(ctx, edited)
	if err := expireEditsAndWait(ctx, s.client.Out, s.target, edited, s.flags.editExpiryWait); err != nil {
		return fmt.Errorf("the instances are restored, but Nacos may still store the edits; run bluegreen registry restore: %w", err)
	}
	return rulesErr
}

// restoreRecord restores the instances of a service in one record, and returns them with their own metadata.
func (s *guardSet) restoreRecord(ctx context.Context, service, record string) ([]guard.Instance, error) {
	list, err := s.api.List(ctx, s.cfg.Group, record)
	if err != nil {
		return nil, err
	}
	if s.finder != nil {
		list = slices.DeleteFunc(list, func(i guard.Instance) bool { return i.Service(record) != service })
	}
	edits := guard.Release(list)
	if len(edits) == 0 {
		return nil, nil
	}
	for _, e := range edits {
		if err := s.api.Edit(ctx, s.cfg.Group, record, e); err != nil {
			return nil, err
		}
		s.cfg.Edited(record, e)
	}
	list, err = s.api.List(ctx, s.cfg.Group, record)
	return slices.DeleteFunc(list, func(i guard.Instance) bool {
		return !slices.ContainsFunc(edits, func(e guard.Edit) bool { return e.Address() == i.Address() && e.Cluster == i.Cluster })
	}), err
}

// removeCallRules removes the rules that a guard has left, because it ended before its last release did.
func (s *guardSet) removeCallRules(ctx context.Context, byRecord map[string][]guard.Instance) error {
	applications := map[string]bool{}
	for record, list := range byRecord {
		for _, i := range list {
			applications[javarule.ApplicationOf(record, i.Metadata)] = true
		}
	}
	delete(applications, "")
	for application := range applications {
		if err := javarule.StoreOwnColor(ctx, s.cfg.DubboRules, application, nil); err != nil && !errors.Is(err, javarule.ErrForeign) {
			return fmt.Errorf("the instances are restored, but the rule for their calls is not removed: %w", err)
		}
	}
	return nil
}
