package store

import (
	"context"
	"errors"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	msgNoReader         = message.Declare("blocker.config-no-reader", "no %s process reads %s through package bgconfig")
	msgOriginalOutdated = message.Declare("blocker.config-original", "has not read the new original of %s yet")
	msgNotScaled        = message.Declare("blocker.not-scaled", "the controller of %s has not given both colours all pods yet")
)

// AwaitApplied waits until the selected processes of a colour use its pins, and the originals of the
// other documents. Each document in mustBeRead also needs a reader. If a process refuses the content or
// hangs, the error wraps [appconfig.ErrNotApplied].
func (c Configs) AwaitApplied(ctx context.Context, color sdk.Color, names, mustBeRead []appconfig.Name, isSelected func(sdk.Identity) bool) error {
	op, err := loadOperation(ctx, c.storage, c.channel)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	err = op.withoutForce().Await(ctx, waitConfig.New(message.Color(color)), op.settings.Timeout, func(r *roster.Roster) (blockers []fleet.Blocker) {
		var failed []fleet.Blocker
		isRead := map[appconfig.Name]bool{}
		for id, reader := range r.ConfigReaders(op.doc.Channel, color) {
			isRead[reader.Name] = true
			switch isCurrent := reader.Fence == op.settings.Fence; {
			case !slices.Contains(names, reader.Name) || !isSelected(id):
			case reader.Problem == appconfig.Hangs, isCurrent && reader.Problem == appconfig.Refused:
				failed = append(failed, fleet.NewConfigBlocker(id, reader))
			case !isCurrent:
				blockers = append(blockers, fleet.NewConfigBlocker(id, appconfig.Reader{Name: reader.Name}))
			case reader.Runs != reader.Wants || reader.Problem != "":
				blockers = append(blockers, fleet.NewConfigBlocker(id, reader))
			}
		}
		for _, name := range mustBeRead {
			if !isRead[name] {
				blockers = append(blockers, fleet.NewBlocker(sdk.Identity{}, fleet.KindShort, msgNoReader.New(message.Color(color), name.String())))
			}
		}
		if len(failed) > 0 {
			stop(textWithBlockers.NewError(appconfig.ErrNotApplied, fleet.DescribeAll(fleet.SortBlockers(failed))))
		}
		return fleet.SortBlockers(append(blockers, failed...))
	})
	if cause := context.Cause(ctx); errors.Is(cause, appconfig.ErrNotApplied) {
		return cause
	}
	return err
}

// AwaitOriginals waits until no pinned process has one of the replaced originals. Nacos does not order
// the pushes of different documents, so such a process would return to it when its pin ends.
func (c Configs) AwaitOriginals(ctx context.Context, replaced []appconfig.Version, colors ...sdk.Color) error {
	op, err := loadOperation(ctx, c.storage, c.channel)
	if err != nil {
		return err
	}
	return op.Await(ctx, waitOriginalConfig.New(), op.settings.Timeout, func(r *roster.Roster) (blockers []fleet.Blocker) {
		for _, color := range colors {
			for id, reader := range r.ConfigReaders(op.doc.Channel, color) {
				if slices.Contains(replaced, appconfig.Version{Name: reader.Name, Hash: reader.Original}) {
					blockers = append(blockers, fleet.NewBlocker(id, fleet.KindBehind, msgOriginalOutdated.New(reader.String())))
				}
			}
		}
		return fleet.SortBlockers(blockers)
	})
}

// AwaitCapacity waits until the controller of the channel, if there is one, has given both colours all pods.
func (c Configs) AwaitCapacity(ctx context.Context) error {
	op, err := loadOperation(ctx, c.storage, c.channel)
	if err != nil {
		return err
	}
	return op.Await(ctx, waitCapacity.New(), op.settings.Timeout, func(*roster.Roster) []fleet.Blocker {
		var capacity appconfig.Capacity
		text, err := c.storage.backend.Load(ctx, catalog.Capacity+c.channel)
		if err = errors.Join(err, yaml.Unmarshal([]byte(text), &capacity)); err != nil {
			return []fleet.Blocker{{Kind: fleet.KindUnreadable, Detail: message.OfError(err)}}
		}
		if capacity.Controller == "" || capacity.ScaledFor == op.doc.Release.ID {
			return nil
		}
		return []fleet.Blocker{fleet.NewBlocker(sdk.Identity{}, fleet.KindShort, msgNotScaled.New(capacity.Controller))}
	})
}
