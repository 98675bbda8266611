package rmqwire

import (
	"maps"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// clientRequestTimeout is the maximum time for the answer of a client to a request that the broker forwards.
const clientRequestTimeout = 10 * time.Second

// getConsumerRunningInfo requests status information from a consumer.
func (b *Broker) getConsumerRunningInfo(p peer, c *remoting.Command) *remoting.Command {
	return b.forwardToMember(p, c, nil)
}

// consumeDirectly makes a consumer handle a stored message at once. Consoles use this to test a
// consumer or to deliver a message again. The answer contains the consumer's result.
func (b *Broker) consumeDirectly(p peer, c *remoting.Command) *remoting.Command {
	m := b.messageByID(c.Fields["msgId"])
	if m == nil {
		return errorAnswer(remoting.CodeSystemError, "no message %s", c.Fields["msgId"])
	}
	return b.forwardToMember(p, c, m.appendEncoded(nil))
}

// forwardToMember forwards a request to the group member that it names, and returns the member's answer.
func (b *Broker) forwardToMember(p peer, c *remoting.Command, body []byte) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	group, client := c.Fields["consumerGroup"], c.Fields["clientId"]
	to := b.memberByID(group, client)
	if to == nil {
		return errorAnswer(remoting.CodeSystemError, "The Consumer <%s> <%s> not online", group, client)
	}
	fields := maps.Clone(c.Fields)
	fields["brokerName"] = b.name
	request := &remoting.Command{Code: c.Code, Language: remoting.Language, Version: remoting.Version, Fields: fields, Body: body}
	forget := to.request(request, func(a *remoting.Command) { p.reply(c, a) })
	b.clock.schedule(b.clock.now().Add(clientRequestTimeout), func() {
		if forget() {
			p.reply(c, errorAnswer(remoting.CodeConsumeTimeout, "consumer <%s> <%s> Timeout", group, client))
		}
	})
	return nil
}

func (b *Broker) memberByID(group, client string) peer {
	if g := b.groups[group]; g != nil {
		for _, p := range g.membersInJoinOrder {
			if g.members[p].clientID == client {
				return p
			}
		}
	}
	return nil
}
