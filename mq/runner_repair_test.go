package mq

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// countingRepairer counts the checks of the brokers.
type countingRepairer struct {
	failingDriver
	checks, rereads atomic.Int64
}

func (d *countingRepairer) RepairGroups(_ context.Context, _ []string, mustReread bool) []inventory.MissingGroup {
	if d.checks.Add(1); mustReread {
		d.rereads.Add(1)
	}
	return nil
}

func TestEachReleaseRereadsTheBrokers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ch := idleChannel("a", "stock")
		source, err := sdk.NewMemorySource(ch)
		if err != nil {
			t.Fatal(err)
		}
		client := sdktest.NewClient(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, source)
		driver := &countingRepairer{Driver: &fakeDriver{broker: &fakeBroker{}}}
		Run(client, Follow(client), "stock", []string{"orders"}, driver)
		const maxInterval, maxDelay = 10 * time.Second, 2500 * time.Millisecond
		time.Sleep(100*maxInterval + 1)
		if checks, rereads := driver.checks.Load(), driver.rereads.Load(); checks < 100 || checks > 125 || rereads != 0 {
			t.Errorf("got %d checks with %d rereads, want one every 7.5 to 10 s, with none", checks, rereads)
		}
		for _, step := range []struct {
			state   sdk.State
			rereads int64
		}{{sdk.Active, 1}, {sdk.Active, 1}, {sdk.Idle, 1}, {sdk.Active, 2}} {
			ch.State, ch.Revision = step.state, ch.Revision+1
			doc, err := ch.Document()
			if err != nil {
				t.Fatal(err)
			}
			source.Put(sdk.ChannelDataID("a"), doc)
			time.Sleep(maxDelay + time.Second)
			if got := driver.rereads.Load(); got != step.rereads {
				t.Errorf("revision %d: got %d rereads, want %d", ch.Revision, got, step.rereads)
			}
		}
	})
}

// A migration that was refused must not block the next release.
func TestMissingGroupWithoutMessagesIsNotReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource(idleChannel("a", "stock"))
		if err != nil {
			t.Fatal(err)
		}
		client := sdktest.NewClient(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, source)
		r := Run(client, Follow(client), "stock", []string{"orders"}, &fakeDriver{broker: &fakeBroker{members: map[string][]sdk.Caller{}}})
		r.recordMissingGroups([]inventory.MissingGroup{{Group: "stock"}, {Group: "stock__blue"}})
		if got := r.missingGroups; len(got) != 1 || got[0].Group != "stock" {
			t.Errorf("got %v, want only the base group", got)
		}
	})
}
