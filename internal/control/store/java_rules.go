package store

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The rules for Java follow from [sdk.Channel.Java], so no backup has them. The methods in this file do
// nothing for a channel without such rules, or without WithDubboRules.

// wrongJavaRules returns the IDs of the rules that lack the conditions of the channel.
func (s *Store) wrongJavaRules(ctx context.Context, ch *sdk.Channel) ([]string, error) {
	return s.reconcileJavaRules(ctx, ch, checkRules)
}

// RestoreJavaRules writes the conditions of the channel, and returns the IDs of the changed rules.
func (s *Store) RestoreJavaRules(ctx context.Context, ch *sdk.Channel) ([]string, error) {
	return s.reconcileJavaRules(ctx, ch, restoreRules)
}

// removeJavaRules removes the conditions of the channel. Those of other channels stay.
func (s *Store) removeJavaRules(ctx context.Context, ch *sdk.Channel) error {
	_, err := s.reconcileJavaRules(ctx, ch, removeRules)
	return err
}

type ruleAction int

const (
	checkRules ruleAction = iota
	restoreRules
	removeRules
)

func (s *Store) reconcileJavaRules(ctx context.Context, ch *sdk.Channel, action ruleAction) (differing []string, err error) {
	if ch.Java == nil || s.settings.UseDubboRules == nil {
		return nil, nil
	}
	err = s.settings.UseDubboRules(ch.Java.Namespace, func(rules DubboRules) error {
		for _, application := range ch.Java.Applications {
			differs, err := s.reconcileJavaRule(ctx, rules, ch, application, action)
			if err != nil {
				return textInRule.NewError(javarule.DataID(application), javarule.Group, err)
			}
			if differs {
				differing = append(differing, javarule.DataID(application))
			}
		}
		return nil
	})
	return differing, err
}

func (s *Store) reconcileJavaRule(ctx context.Context, rules DubboRules, ch *sdk.Channel, application string, action ruleAction) (differs bool, err error) {
	id, services := javarule.DataID(application), ch.Java.Services
	if action == removeRules {
		services = nil
	}
	old, err := rules.Load(ctx, id)
	if err != nil {
		return false, err
	}
	next, err := javarule.Edit(old, application, ch.Name, services)
	switch {
	case action == checkRules:
		return err != nil || next != old, nil
	case errors.Is(err, javarule.ErrForeign):
		s.settings.Warn(ch.Name, textRuleUnchanged.New(id, javarule.Group, err))
		return false, nil
	case action == removeRules && old == "":
		s.settings.Warn(ch.Name, textRuleMissing.New(id))
		return false, nil
	case err != nil || next == old:
		return false, err
	}
	return true, javarule.Replace(ctx, rules, id, next, old)
}
