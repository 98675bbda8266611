package rmqwire

import (
	"encoding/json"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// sendHalfMessage sends a message with an open transaction for the producer group p.
func (b testBroker) sendHalfMessage(body string) *remoting.Command {
	b.t.Helper()
	return b.call(&fakePeer{}, remoting.ReqSendMessage, map[string]string{
		"topic": "orders", "queueId": "1", "properties": "PGROUP\x01p\x02TRAN_MSG\x01true\x02", "sysFlag": strconv.Itoa(transactionPrepared),
	}, []byte(body))
}

// registerProducer registers a peer as a producer of a group.
func (b testBroker) registerProducer(p peer, group string) {
	b.t.Helper()
	body, err := json.Marshal(map[string]any{"clientID": "c", "producerDataSet": []any{map[string]string{"groupName": group}}})
	if err != nil {
		b.t.Fatal(err)
	}
	b.call(p, remoting.ReqHeartbeat, nil, body)
}

func TestTransactionChecks(t *testing.T) {
	withTestBroker(t, Options{Checks: TransactionChecks{FirstDelay: 6 * time.Second, Interval: 30 * time.Second, MaxChecks: 3}}, func(b testBroker) {
		one, two := &fakePeer{}, &fakePeer{}
		b.registerProducer(one, "p")
		b.registerProducer(two, "p")
		b.sendHalfMessage("never")
		steps := []struct {
			sleep    time.Duration
			one, two int
		}{
			{6*time.Second - 1, 0, 0}, {1, 1, 0}, {30 * time.Second, 1, 1}, {30 * time.Second, 2, 1}, {time.Hour, 2, 1},
		}
		for _, step := range steps {
			time.Sleep(step.sleep)
			synctest.Wait()
			if one.countNotifications() != step.one || two.countNotifications() != step.two {
				t.Errorf("after another %v the producers were asked %d and %d times, want %d and %d", step.sleep, one.countNotifications(), two.countNotifications(), step.one, step.two)
			}
		}
		if got := b.messageBodies(discardedTransactionTopic); !slices.Equal(got, []string{"never"}) || len(b.halfMessages) != 0 || len(b.messageBodies("orders")) != 0 {
			t.Errorf("given up: %q, %d are open, delivered %q", got, len(b.halfMessages), b.messageBodies("orders"))
		}
		b.removePeer(one)
		b.removePeer(two)
		if len(b.producers) != 0 {
			t.Errorf("producers that are gone: %v", b.producers)
		}
	})
}

func TestMessageOverridesFirstCheckDelay(t *testing.T) {
	withTestBroker(t, Options{Checks: TransactionChecks{FirstDelay: 6 * time.Second, Interval: 30 * time.Second, MaxChecks: 3}}, func(b testBroker) {
		p := &fakePeer{}
		b.registerProducer(p, "p")
		b.call(&fakePeer{}, remoting.ReqSendMessage, map[string]string{
			"topic": "orders", "queueId": "0", "properties": "PGROUP\x01p\x02CHECK_IMMUNITY_TIME_IN_SECONDS\x01" + "20\x02", "sysFlag": "4",
		}, []byte("x"))
		time.Sleep(20*time.Second - 1)
		synctest.Wait()
		if p.countNotifications() != 0 {
			t.Errorf("asked before its time")
		}
		time.Sleep(1)
		synctest.Wait()
		if p.countNotifications() != 1 {
			t.Errorf("asked %d times, want once", p.countNotifications())
		}
	})
}

// TestClockSetBack sets the clock back while messages wait. They do not wait longer than their
// delay.
func TestClockSetBack(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		b.send("orders", "first", "DELAY\x01"+"3\x02")
		b.StepClock(-time.Hour)
		if got := b.messageBodies("orders"); !slices.Equal(got, []string{"first"}) {
			t.Errorf("after the step %q, want the message that waited", got)
		}
		b.send("orders", "second", "DELAY\x01"+"3\x02")
		time.Sleep(10*time.Second - 1)
		synctest.Wait()
		if got := b.messageBodies("orders"); len(got) != 1 {
			t.Errorf("delivered too early: %q", got)
		}
		time.Sleep(1)
		synctest.Wait()
		if got := b.messageBodies("orders"); len(got) != 2 {
			t.Errorf("after 10 s %q, want both", got)
		}
	})
}
