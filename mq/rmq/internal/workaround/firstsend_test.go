package workaround

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
)

func TestSendsWaitForFirstSendToTheirTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f FirstSends
		send := func(what, topic string, takes, wantWait time.Duration) {
			began := time.Now()
			time.AfterFunc(takes, f.Await(t.Context(), primitive.NewMessage(topic, nil)))
			if got := time.Since(began); got != wantWait {
				t.Errorf("%s: got a wait of %v, want %v", what, got, wantWait)
			}
		}
		send("the first send", "orders", 5*time.Millisecond, 0)
		send("the second send", "orders", time.Hour, 5*time.Millisecond)
		send("another topic", "mails", time.Hour, 0)
		send("a later send", "orders", 0, 0)
		send("behind a first send that hangs", "mails", 0, maxFirstSendWait)
	})
}

func TestLaterSendsAllocateNothing(t *testing.T) {
	var f FirstSends
	msg := primitive.NewMessage("orders", nil)
	if got := testing.AllocsPerRun(100, func() { f.Await(t.Context(), msg)() }); got != 0 {
		t.Errorf("got %v allocations, want 0", got)
	}
}
