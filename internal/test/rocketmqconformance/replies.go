package rocketmqconformance

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// testReplies checks when a broker pushes a reply to a client that has two producer groups on one connection.
func (s *suite) testReplies(t *testing.T) {
	topic, client := s.createTopic(t, "replies", 1), s.uniqueName("requester")
	requester, responder := dial(t, s.Broker), dial(t, s.Broker)
	staying, leaving := s.uniqueName("p-staying"), s.uniqueName("p-leaving")
	register := func(group string) {
		body := fmt.Appendf(nil, `{"clientID":%q,"producerDataSet":[{"groupName":%q}],"consumerDataSet":[]}`, client, group)
		checkResponseCode(t, "heartbeat", requester.call(t, 34, nil, body), 0)
	}
	unregister := func(id string) {
		checkResponseCode(t, "unregister", requester.call(t, 35, map[string]string{"clientID": id, "producerGroup": leaving}, nil), 0)
		checkResponseCode(t, "list the producers of the group", responder.call(t, 204, map[string]string{"producerGroup": leaving}, nil), 1)
	}
	reply := queueFields(topic, 0, "producerGroup", s.uniqueName("p-responder"), "defaultTopic", "TBW102", "defaultTopicQueueNums", "4",
		"sysFlag", "0", "bornTimestamp", "1", "flag", "0", "properties", "REPLY_TO_CLIENT\x01"+client+"\x02", "reconsumeTimes", "0")
	checkRefused := func(what string) {
		var a frame
		eventually.True(t, "the broker accepts the request", func() bool {
			a = responder.call(t, 324, reply, []byte("pong"))
			return a.Code != codeBrokerBusy
		})
		checkResponseCode(t, what, a, 1)
	}

	checkRefused("reply before the first heartbeat")

	register(staying)
	register(leaving)
	unregister("unused")
	id := responder.sendRequest(t, 324, reply, []byte("pong"))
	push := requester.awaitFrame(t, func(f frame) bool { return f.Code == 326 })
	if string(push.body) != "pong" {
		t.Errorf("got the reply %q, want pong", push.body)
	}
	requester.writeFrame(t, frame{Language: "GO", Version: 317, Opaque: push.Opaque, Flag: 1})
	checkResponseCode(t, "reply", responder.awaitFrame(t, func(f frame) bool { return f.Opaque == id }), 0)

	register(leaving)
	unregister(client)
	register(staying)
	checkRefused("reply after a group has left with the real client ID")
}
