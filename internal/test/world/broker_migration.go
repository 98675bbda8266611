package world

import (
	"context"
	"errors"
	"log/slog"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// asksForMigration reports whether a failure refuses the new code and names a migration as the remedy.
func asksForMigration(why string) bool {
	return strings.Contains(why, "blue cannot get traffic") && strings.Contains(why, "bluegreen mq commit "+channelName)
}

// migrate does the work of mq prepare and mq commit. The commands themselves need the protocol of RocketMQ.
func (w *world) migrate() (isDone bool) {
	l := w.nacos.newLink("")
	defer l.kill()
	backend, err := nacos.Open(nacos.Config{Address: l.address(), CacheDir: w.dir, Logger: slog.New(slog.DiscardHandler)})
	if err == nil {
		migration, target := handover.New(store.New(backend), brokerAdmin{broker: w.broker}), handover.Target{Channel: channelName}
		if _, err = migration.Prepare(w.ctx, target); err == nil {
			_, err = migration.Commit(w.ctx, target)
		}
		err = errors.Join(err, backend.Close(w.ctx))
	}
	w.logf("the migration has ended: %v", err)
	return err == nil
}

// brokerAdmin implements the part of [handover.Broker] that a migration to coloured groups needs.
type brokerAdmin struct {
	handover.Broker
	broker *broker
}

func (a brokerAdmin) Prepare(_ context.Context, subs ...mq.Subscription) error {
	a.broker.mu.Lock()
	defer a.broker.mu.Unlock()
	for _, sub := range subs {
		for _, color := range sdk.Colors {
			a.broker.groupNamed(mq.GroupOf(sub.Group, color)).queueOf(sub.Topic)
		}
	}
	return nil
}

// Skip leaves it to the members to skip the messages.
func (brokerAdmin) Skip(context.Context, ...mq.Subscription) error { return nil }

func (a brokerAdmin) Look(ctx context.Context, sub mq.Subscription) (groups []handover.Group, err error) {
	for _, color := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
		g := handover.Group{Name: mq.GroupOf(sub.Group, color), Color: color}
		members, _, _ := driver{broker: a.broker}.Members(ctx, g.Name) // a missing group has none
		for _, m := range members {
			g.Members = append(g.Members, handover.Member{Color: m.Color})
		}
		groups = append(groups, g)
	}
	return groups, nil
}
