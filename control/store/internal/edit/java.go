package edit

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/settings"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/control/store/internal/transition"
	"github.com/bluegreen-go/bluegreen/internal/javarule"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SetJavaRouting makes these Java Dubbo applications call the channel's services on the colour of
// the request, and no longer those that an earlier call named. store.Store.SetJavaRouting has the
// details.
func SetJavaRouting(ctx context.Context, s *storage.Client, channel string, applications []string, rules settings.DubboRules) (model.Doc, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	if len(op.Doc.Services) == 0 {
		return op.Doc, textChannelDeleted.NewError(channel, model.ErrNotFound)
	}
	next := transition.NextRevision(op.Doc.Channel)
	next.Java = nil
	if applications = sortedSet(applications); len(applications) > 0 {
		next.Java = &sdk.JavaRouting{Applications: applications, Services: sortedSet(next.Services)}
		if located, ok := rules.(interface{ ConfigNamespace() string }); ok {
			next.Java.Namespace = located.ConfigNamespace()
		}
	}
	edits, err := planRuleEdits(ctx, op, applications, rules)
	if err != nil {
		return op.Doc, err
	}
	old, unknown := s.CheckDubboVersions(ctx, applications)
	if len(old) > 0 {
		return op.Doc, model.NewRuleError(model.RuleStepOrder, op.Doc.Channel, message.Error(fleet.DescribeOldDubbo(old), nil))
	}
	if len(unknown) > 0 {
		op.Warn(textDubboVersionUnknown.New(strings.Join(unknown, ", ")))
	}
	// The rules come first. Then a repeated call still finds the applications to remove in the document.
	for _, e := range edits {
		if err := javarule.Replace(ctx, rules, e.dataID, e.newText, e.oldText); err != nil {
			return op.Doc, textInChannelRule.NewError(channel, e.dataID, err)
		}
	}
	if !reflect.DeepEqual(next.Java, op.Doc.Java) {
		if err := op.PublishKeepingFence(ctx, next, "Java routing"); err != nil {
			return op.Doc, err
		}
	}
	if !op.Doc.IsActive() { // the next activation waits
		return op.Doc, nil
	}
	return op.Doc, op.AwaitConverged(ctx)
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// ruleEdit is a change of a condition rule; "" stands for no rule.
type ruleEdit struct{ dataID, oldText, newText string }

// planRuleEdits returns the changes after which just the wanted applications have conditions for
// the channel.
func planRuleEdits(ctx context.Context, op *operation.Operation, wanted []string, rules settings.DubboRules) ([]ruleEdit, error) {
	all := wanted
	if op.Doc.Java != nil {
		all = sortedSet(slices.Concat(wanted, op.Doc.Java.Applications))
	}
	var edits []ruleEdit
	for _, application := range all {
		var services []string
		if slices.Contains(wanted, application) {
			services = op.Doc.Services
		}
		if _, err := javarule.Edit("", application, op.Doc.Name, services); err != nil { // before Nacos gets the name
			return nil, model.NewRuleError(model.RuleStepOrder, op.Doc.Channel, err)
		}
		dataID := javarule.DataID(application)
		old, err := rules.Load(ctx, dataID)
		if err != nil {
			return nil, textInChannelRule.NewError(op.Doc.Name, dataID, err)
		}
		next, err := javarule.Edit(old, application, op.Doc.Name, services)
		switch {
		case errors.Is(err, javarule.ErrForeign) && services == nil:
			op.Warn(textRuleUnchanged.New(dataID, javarule.Group, err))
		case err != nil:
			return nil, model.NewRuleError(model.RuleStepOrder, op.Doc.Channel, textForeignRule.NewError(dataID, javarule.Group, err))
		case old == "" && services == nil:
			op.Warn(textRuleMissing.New(dataID))
		case next != old:
			edits = append(edits, ruleEdit{dataID, old, next})
		}
	}
	return edits, nil
}
