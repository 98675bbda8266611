package mq

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// uncancellableDriver is a driver that completes a join although its context has ended.
type uncancellableDriver struct{ *fakeDriver }

func (u uncancellableDriver) Join(ctx context.Context, group string, judge Judge) (Member, error) {
	return u.fakeDriver.Join(context.WithoutCancel(ctx), group, judge)
}

// A join that outlasts the limit of Stop leaves no member behind.
func TestStopDuringJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &fakeBroker{members: map[string][]sdk.Caller{}, joinDelay: time.Minute}
		client := newSubscriberCluster(t, idleChannel("a", "stock")).client(sdk.Blue)
		defer sdktest.Shutdown(t, client)
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, uncancellableDriver{&fakeDriver{broker: broker, color: sdk.Blue}}, WithLeaveLimit(time.Second))
		synctest.Wait()
		if err := r.Stop(); err == nil {
			t.Error("Stop returned no error although the join is in progress")
		}
		time.Sleep(time.Minute)
		if got := broker.groupsWithColor(sdk.Blue); got != 0 || broker.transitions != 2 {
			t.Errorf("got the groups %v after %d joins and leaves, want none after 2", got, broker.transitions)
		}
	})
}
