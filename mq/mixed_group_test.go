package mq

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// mixedGroupDriver sees one member without the SDK in the base group, while the broker answers.
type mixedGroupDriver struct{ *fakeDriver }

func (d mixedGroupDriver) Members(ctx context.Context, group string) ([]sdk.Caller, int, error) {
	members, _, err := d.fakeDriver.Members(ctx, group)
	if err != nil || group != sub.Group {
		return members, 0, err
	}
	return members, 1, nil
}

func TestMemberWithoutSDKIsReportedWhileItsGroupIsMigrated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, closed := openAndClosedHistories(t)
		w := newSubscriberCluster(t, idleChannel("a", "stock"))
		client, broker := w.client(sdk.Blue), &fakeBroker{members: map[string][]sdk.Caller{}}
		defer w.shutDown(client)
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, mixedGroupDriver{&fakeDriver{broker: broker, color: sdk.Blue}})
		expect := func(when string, want int) {
			t.Helper()
			if s, _ := r.stateSection().(inventory.GroupState); s.MembersWithoutSDK != want {
				t.Errorf("%s: got %d members without the SDK, want %d", when, s.MembersWithoutSDK, want)
			}
		}
		pollWith := func(outageErr, backlogErr error) {
			broker.mu.Lock()
			broker.outageErr, broker.backlogErr = outageErr, backlogErr
			broker.mu.Unlock()
			time.Sleep(time.Minute)
		}
		pollWith(nil, nil)
		expect("before the migration", 0)
		w.publish(open)
		expect("after the migration", 1)
		pollWith(errors.New("unreachable"), nil)
		expect("without the broker", 0)
		pollWith(nil, errors.New("no permission"))
		expect("without the backlog", 1)
		w.publish(closed)
		expect("when mq retire has begun", 0)
	})
}
