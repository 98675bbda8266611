package rmqwire

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

func TestMembersJoinAndLeave(t *testing.T) {
	withTestBroker(t, Options{MemberExpiry: time.Minute}, func(b testBroker) {
		one, two := &fakePeer{}, &fakePeer{}
		b.sendHeartbeat(one, "c1", "g", "orders")
		b.sendHeartbeat(one, "c1", "g", "orders")
		if one.countNotifications() != 1 {
			t.Errorf("%d notices after two equal heartbeats, want 1", one.countNotifications())
		}
		b.sendHeartbeat(two, "c2", "g", "orders")
		b.sendHeartbeat(two, "c2", "g", "orders", "more") // one more topic
		if one.countNotifications() != 3 || two.countNotifications() != 2 {
			t.Errorf("%d and %d notices, want 3 and 2", one.countNotifications(), two.countNotifications())
		}
		time.Sleep(time.Minute)
		b.sendHeartbeat(two, "c2", "g", "orders", "more")
		time.Sleep(time.Second)
		if got := b.silentMembers(time.Minute); len(got) != 1 || got[0] != peer(one) {
			t.Errorf("silent: %v, want the first", got)
		}
		one.isClosed = true
		b.removePeer(one)
		if got := fmt.Sprint(b.Members("g")); got != "[{c2 127.0.0.1:1}]" || two.countNotifications() != 3 {
			t.Errorf("members %s, %d notices", got, two.countNotifications())
		}
		b.sendHeartbeat(one, "c1", "g", "orders")
		if n := len(b.Members("g")); n != 1 {
			t.Errorf("a heartbeat that was still being served has brought back a member that is gone")
		}
	})
}

func TestUnknownGroups(t *testing.T) {
	withTestBroker(t, Options{NoAutoGroups: true, NoAutoTopics: true}, func(b testBroker) {
		p := &fakePeer{}
		b.sendHeartbeat(p, "c", "g", "orders")
		if len(b.Groups()) != 0 || p.countNotifications() != 0 {
			t.Errorf("groups %v, %d notices; want none", b.Groups(), p.countNotifications())
		}
		if a := b.pullAtOffset(p, 0, 0, "*"); a.Code != remoting.CodeGroupMissing {
			t.Errorf("pull: %d, want %d", a.Code, remoting.CodeGroupMissing)
		}
		if a := b.send("nowhere", "x", ""); a.Code != remoting.CodeTopicMissing {
			t.Errorf("send: %d, want %d", a.Code, remoting.CodeTopicMissing)
		}
		b.CreateGroup("g")
		b.sendHeartbeat(p, "c", "g", "orders")
		if len(b.Members("g")) != 1 {
			t.Error("the created group has no member")
		}
	})
}

func TestQueueLockExpiry(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		lock := func(client string) bool {
			t.Helper()
			body := fmt.Sprintf(`{"consumerGroup":"g","clientId":%q,"mqSet":[{"topic":"orders","brokerName":"b","queueId":0}]}`, client)
			var got struct {
				OK []lockedQueue `json:"lockOKMQSet"`
			}
			if err := json.Unmarshal(b.call(&fakePeer{}, remoting.ReqLockBatch, nil, []byte(body)).Body, &got); err != nil {
				t.Fatal(err)
			}
			return len(got.OK) == 1
		}
		if !lock("one") || lock("two") {
			t.Fatal("the first has it")
		}
		time.Sleep(lockLifetime)
		if lock("two") || !lock("one") {
			t.Error("a lock lives for a minute, and is renewed by its holder")
		}
		time.Sleep(lockLifetime + 1)
		if len(b.Locks("g")) != 0 || !lock("two") {
			t.Error("after more than a minute another can have it")
		}
	})
}
