package mq

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMetrics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, _ := openAndClosedHistories(t)
		w := newSubscriberCluster(t, idleChannel("a", "stock"))
		w.publish(open)
		client := w.client(sdk.Green)
		broker := &fakeBroker{members: map[string][]sdk.Caller{}, backlog: 7}
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: broker, color: sdk.Green})
		var m metertest.Meter
		if _, err := RegisterMetrics(&m, r); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		got, err := m.Collect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]int64{
			"mq.epoch{mq.group=stock}":                            1,
			"mq.messages{mq.group=stock__green,mq.outcome=owned}": 3,
			"mq.messages{mq.group=stock__blue,mq.outcome=owned}":  0,
			"mq.active{mq.group=stock}":                           1,
			"mq.backlog{mq.group=stock__blue}":                    7,
			"mq.members{mq.group=stock__blue}":                    0,
			"mq.unattended{mq.group=stock__blue}":                 1,
			"mq.unattended{mq.group=stock__green}":                0,
		} {
			if v, ok := got[name]; !ok || v != want {
				t.Errorf("%s: %d (%t), want %d", name, v, ok, want)
			}
		}
		broker.mu.Lock()
		broker.backlogErr = errors.New("no right to read offsets")
		broker.mu.Unlock()
		time.Sleep(time.Minute)
		synctest.Wait()
		if got, err = m.Collect(t.Context()); err != nil {
			t.Fatal(err)
		}
		const blue = "{mq.group=stock__blue}"
		if _, known := got["mq.unattended"+blue]; known || got["mq.unreadable"+blue] != 1 || !w.log.contains("no right to read offsets") {
			t.Errorf("without the right to read offsets: unattended known %t, unreadable %d; want it unknown, measured and logged", known, got["mq.unreadable"+blue])
		}
		m.CheckDocumented(t, "../docs/metrics.md", "Messages")
		w.shutDown(client)
	})
}
