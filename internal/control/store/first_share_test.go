package store

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeConsumer joins its group at the stage consuming, unless it is stuck.
type fakeConsumer struct{ isStuck atomic.Bool }

func (c *fakeConsumer) Behind(ch *sdk.Channel) []sdk.Blocker {
	if ch.Stage.Blue >= sdk.Consuming && c.isStuck.Load() {
		return []sdk.Blocker{wiretext.GroupNotJoined.New("stock__blue")}
	}
	return nil
}

func (*fakeConsumer) Work(*sdk.Channel) []sdk.Work { return nil }

func (*fakeConsumer) Section() any {
	return sdk.Messages{Epoch: 1, Consumers: []sdk.Consumer{{Group: "stock", Topics: []string{"orders"}}}}
}

func TestFirstShareWaitsForTheConsumers(t *testing.T) {
	for _, name := range []string{"share", "undo"} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.startRelease()
			consumer, client := &fakeConsumer{}, w.Clients["order-blue-1"]
			client.AddPart(sdk.KindMQ, consumer)
			w.Clients["order-green-2"].AddPart(sdk.KindMQ, &fakeConsumer{})
			hasBacklog := name == "share"
			if hasBacklog {
				client.AddPart(inventory.GroupStateSection, sdk.SectionFunc(func() any {
					return inventory.GroupState{Group: "stock", Unattended: []inventory.Backlog{{Group: "stock__blue", Messages: 70}}}
				}))
			}
			must := func(doc Doc, err error) Doc {
				t.Helper()
				if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				return doc
			}
			_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
			must(Doc{}, err)
			must(w.store.Open(w.ctx, "checkout", sdk.Blue))
			if w.hasEvent("as soon as blue gets any traffic, it consumes the whole backlog", "stock") != hasBacklog {
				t.Errorf("want a warning of the backlog: %v; got\n%s", hasBacklog, w.eventLog())
			}
			share := func() (Doc, error) { return w.store.Share(w.ctx, "checkout", sdk.Both(1)) }
			if name == "undo" { // return to a share that zero has taken
				shared := must(share())
				must(w.store.Zero(w.ctx, "checkout", sdk.Blue, "alert"))
				must(w.store.With(WithNote("false alarm")).Lift(w.ctx, "checkout"))
				share = func() (Doc, error) { return w.store.Undo(w.ctx, "checkout", shared.Revision) }
			}
			consumer.isStuck.Store(true)
			_, err = share()
			_ = mustFail[*WaitError](t, err, "stock__blue not joined")
			if got := w.doc().Share.Blue; got != 0 {
				t.Errorf("%s: blue has share %d before its consumer has joined, want 0", name, got)
			}
			w.runAfter(time.Minute, func() { consumer.isStuck.Store(false); client.Recheck() })
			if got := must(share()).Share.Blue; got != 1 {
				t.Errorf("%s: blue has share %d, want 1", name, got)
			}
		})
	}
}
