package rmqwire

import (
	"maps"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// replyTopic returns the topic to which clients send replies. It has a route, but stores no messages.
func (b *Broker) replyTopic() string { return b.opts.Cluster + "_REPLY_TOPIC" }

// handleReplyShortHeader handles a reply with one-letter header names.
func (b *Broker) handleReplyShortHeader(p peer, c *remoting.Command) *remoting.Command {
	return b.handleReply(p, withLongFieldNames(c))
}

// handleReply pushes a reply to the client that has sent the request. The sender of the reply gets its answer when
// that client has answered.
func (b *Broker) handleReply(p peer, c *remoting.Command) *remoting.Command {
	client := parseProperties(c.Fields["properties"]).get(propReplyToClient)
	b.mu.Lock()
	defer b.mu.Unlock()
	to := b.replyPeers[client]
	if to == nil {
		return errorAnswer(remoting.CodeSystemError, "push reply message fail, channel of <%s> not found.", client)
	}
	push := &remoting.Command{Code: remoting.ReqPushReply, Language: remoting.Language, Version: remoting.Version, Fields: map[string]string{}, Body: c.Body}
	maps.Copy(push.Fields, c.Fields)
	push.Fields["bornHost"], push.Fields["storeHost"] = p.addr(), b.addr
	push.SetNumber("storeTimestamp", b.clock.now().UnixMilli())
	fail := func() { p.reply(c, errorAnswer(remoting.CodeSystemError, "push reply message to %s fail.", client)) }
	forget := to.request(push, func(pushed *remoting.Command) {
		if pushed.Code != remoting.CodeSuccess {
			fail()
			return
		}
		a := newAnswer(remoting.CodeSuccess)
		a.Fields["msgId"], a.Fields["queueId"], a.Fields["queueOffset"] = "0", c.Fields["queueId"], "0"
		p.reply(c, a)
	})
	b.clock.schedule(b.clock.now().Add(clientRequestTimeout), func() {
		if forget() {
			fail()
		}
	})
	return nil
}
