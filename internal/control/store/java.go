package store

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SetJavaRouting makes these Java Dubbo applications call the channel's services on the colour of
// the request, and no longer those that an earlier call named. It publishes a condition rule for
// each application. During a release, it waits until all processes with the SDK send the attachment
// that the rules match; the release continues.
//
// It changes nothing if one of the applications has a rule that a user wrote. After another error,
// call it again. Also call it again after the services of the channel have changed.
func (s *Store) SetJavaRouting(ctx context.Context, channel string, applications []string, rules DubboRules) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if len(op.doc.Services) == 0 {
		return op.doc, textChannelDeleted.NewError(channel, ErrNotFound)
	}
	next := transition.NextRevision(op.doc.Channel)
	next.Java = nil
	if applications = sortedSet(applications); len(applications) > 0 {
		next.Java = &sdk.JavaRouting{Applications: applications, Services: sortedSet(next.Services)}
		if located, ok := rules.(interface{ ConfigNamespace() string }); ok {
			next.Java.Namespace = located.ConfigNamespace()
		}
	}
	edits, err := planRuleEdits(ctx, op, applications, rules)
	if err != nil {
		return op.doc, err
	}
	old, unknown := s.checkDubboVersions(ctx, applications)
	if len(old) > 0 {
		return op.doc, transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, message.Error(fleet.DescribeOldDubbo(old), nil))
	}
	if len(unknown) > 0 {
		op.Warn(textDubboVersionUnknown.New(strings.Join(unknown, ", ")))
	}
	// The rules come first. Then a repeated call still finds the applications to remove in the document.
	for _, e := range edits {
		if err := javarule.Replace(ctx, rules, e.dataID, e.newText, e.oldText); err != nil {
			return op.doc, textInChannelRule.NewError(channel, e.dataID, err)
		}
	}
	if !reflect.DeepEqual(next.Java, op.doc.Java) {
		if err := op.publishKeepingFence(ctx, next, noteJava.New()); err != nil {
			return op.doc, err
		}
	}
	if !op.doc.IsActive() { // the next activation waits
		return op.doc, nil
	}
	return op.doc, op.awaitConverged(ctx)
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// ruleEdit is a change of a condition rule; "" stands for no rule.
type ruleEdit struct{ dataID, oldText, newText string }

// planRuleEdits returns the changes after which just the wanted applications have conditions for
// the channel.
func planRuleEdits(ctx context.Context, op *operation, wanted []string, rules DubboRules) ([]ruleEdit, error) {
	all := wanted
	if op.doc.Java != nil {
		all = sortedSet(slices.Concat(wanted, op.doc.Java.Applications))
	}
	var edits []ruleEdit
	for _, application := range all {
		var services []string
		if slices.Contains(wanted, application) {
			services = op.doc.Services
		}
		if _, err := javarule.Edit("", application, op.doc.Name, services); err != nil { // before Nacos gets the name
			return nil, transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, err)
		}
		dataID := javarule.DataID(application)
		old, err := rules.Load(ctx, dataID)
		if err != nil {
			return nil, textInChannelRule.NewError(op.doc.Name, dataID, err)
		}
		next, err := javarule.Edit(old, application, op.doc.Name, services)
		switch {
		case errors.Is(err, javarule.ErrForeign) && services == nil:
			op.Warn(textJavaRuleUnchanged.New(dataID, javarule.Group, err))
		case err != nil:
			return nil, transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, textForeignRule.NewError(dataID, javarule.Group, err))
		case old == "" && services == nil:
			op.Warn(textJavaRuleMissing.New(dataID))
		case next != old:
			edits = append(edits, ruleEdit{dataID, old, next})
		}
	}
	return edits, nil
}

// DubboRules stores the routing rules of Java Dubbo. A connection of sdk/nacos to the configuration
// group "dubbo" implements it. Load and Publish are those of a [Backend]. If the value has a method
// ConfigNamespace() string, [Store.SetJavaRouting] records its result in the channel.
type DubboRules interface {
	Load(ctx context.Context, dataID string) (string, error)
	Publish(ctx context.Context, dataID, content, old string) error
	// Remove deletes a document if its content is old. Otherwise the error wraps sdk.ErrConflict.
	Remove(ctx context.Context, dataID, old string) error
}

// WithDubboRules makes [Store.Lint] check the rules for Java, [Store.Restore] and [Store.Repair] write
// them again, and [Store.Delete] remove them. connect calls use with the rules of a namespace; ""
// stands for that of the registry. Without the option, Delete refuses a channel that has such rules.
func WithDubboRules(connect func(namespace string, use func(DubboRules) error) error) Option {
	return optionFunc(func(c *settings) { c.UseDubboRules = connect })
}
