package handover

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestBlockersOfASubscriptionAreTranslated(t *testing.T) {
	process := sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Green, Host: "h", Boot: "b1"}}
	it := subscription{service: "order", key: mq.Subscription{Group: "points", Topic: "paid"}, processes: []sdk.Report{process}}
	groups := []Group{
		{Name: "points", Members: []Member{{Client: "c1", Stranger: true}}},
		{Name: "points__blue", Color: sdk.Blue, Missing: []string{"b2"}},
		{Name: "points__green", Color: sdk.Green, Queues: []Queue{{Unread: true}}},
	}
	var texts []message.Message
	for _, h := range slices.Concat(membersWithoutSDK(it, groups), unreadyGroups(it, groups), outdatedProcesses(it, 2), []Hold{missingTopic(it)}) {
		texts = append(texts, h.Message())
	}
	messagetest.WantChinese(t, message.Join(texts...), "order，消费组 points：成员 c1 未接 SDK", "服务 order 没有蓝组实例", "order（h [b1]）：实例的迁移记录是版本 0", "没有 Topic paid")
}
