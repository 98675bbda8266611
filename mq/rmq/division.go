package rmq

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// division is the part of the rules that decides which colour reads which queues of a group.
type division struct {
	newCode      sdk.Color // [sdk.Neutral]: all members are equal
	followsShare bool
	part         float64 // of the new code, if the group follows the share
	mayStandIn   bool    // the new code takes the queues of old code that has no member
	hasBackups   bool    // see [pullloop.Allocation]
}

// colorOnTrial returns the colour whose new code can still be aborted, or [sdk.Neutral]. ch may be nil.
func colorOnTrial(ch *sdk.Channel) sdk.Color {
	switch {
	case ch == nil:
		return sdk.Neutral
	case ch.Release.Stable != sdk.Neutral && ch.StageOf(ch.Release.Stable) == sdk.Full:
		return ch.Release.Stable.Other()
	}
	return ch.Release.Trial
}

func (m *member) isOnTrial() bool {
	client := m.driver.messages.client()
	id := client.Identity()
	ch := client.Rules().ActiveChannel(id.Service)
	return id.Color != sdk.Neutral && (colorOnTrial(ch) == id.Color || ch.IsWithdrawn(id.Color))
}

func (m *member) countReferral(topic, id string, messages int) {
	m.handlerCalls.CountReferral(mq.Delivery{Topic: topic, ID: id, Messages: messages})
}

func (m *member) currentDivision() (d division) {
	client := m.driver.messages.client()
	id := client.Identity()
	ch := client.Rules().ActiveChannel(id.Service)
	if ch == nil || id.Color == sdk.Neutral {
		return d
	}
	if d.newCode, d.part = ch.RampOf(sdk.KindMQ, id.Service, m.group); d.newCode != sdk.Neutral {
		d.followsShare, d.mayStandIn = true, ch.WhenEmpty != sdk.Fail || ch.StageOf(d.newCode) == sdk.Full
	}
	if m.driver.settings.isOrdered {
		d.newCode, d.hasBackups = cmp.Or(d.newCode, colorOnTrial(ch)), true
	}
	return d
}

// followDivision makes the member divide the queues again when the rules change the division.
func (m *member) followDivision() {
	var last *division
	m.unsubscribe = m.driver.messages.client().Subscribe(func(*sdk.Rules) {
		if now := m.currentDivision(); last == nil || *last != now {
			last = &now
			m.loop.Rebalance()
		}
	})
}

func (m *member) allocateQueues(queues []*primitive.MessageQueue, members []string) pullloop.Allocation {
	if m.driver.settings.isBroadcasting {
		return pullloop.Allocation{Own: queues}
	}
	return m.currentDivision().allocate(m.driver.messages.client().Identity().Service, m.id, queues, members,
		func(id string, queues []*primitive.MessageQueue, members []string) []*primitive.MessageQueue {
			return m.driver.settings.strategy(m.group, id, queues, members)
		})
}

// strategy returns the queues of one of several equal members.
type strategy func(id string, queues []*primitive.MessageQueue, members []string) []*primitive.MessageQueue

// allocate returns the queues of the member self. Members that do not know the division take their queues by
// the strategy alone, so the colours divide the remaining ones. It is a pure function.
func (d division) allocate(service, self string, queues []*primitive.MessageQueue, members []string, divide strategy) (a pullloop.Allocation) {
	if d.newCode == sdk.Neutral || len(queues) == 0 {
		return pullloop.Allocation{Own: divide(self, queues, members)}
	}
	byColor, others := clientid.ByColor(members, service)
	newMembers, oldMembers := byColor.Of(d.newCode), byColor.Of(d.newCode.Other())
	usualQueues := func(ids []string) (all []*primitive.MessageQueue) {
		for _, id := range ids {
			all = append(all, divide(id, queues, members)...)
		}
		return all
	}
	ownPart := func(queues []*primitive.MessageQueue, ids []string) []*primitive.MessageQueue {
		if len(queues) == 0 || !slices.Contains(ids, self) {
			return nil
		}
		return divide(self, queues, ids)
	}
	var ofNewCode []*primitive.MessageQueue
	if d.followsShare && len(newMembers) > 0 && (len(oldMembers) > 0 || !d.mayStandIn) {
		remaining := withoutQueues(queues, usualQueues(others))
		ofNewCode = d.queuesOfNewCode(remaining)
		a.Own = slices.Concat(ownPart(ofNewCode, newMembers), ownPart(withoutQueues(remaining, ofNewCode), oldMembers))
	} else {
		a.Own, ofNewCode = divide(self, queues, members), usualQueues(newMembers)
	}
	if d.hasBackups && len(oldMembers) > 0 {
		a.HasBackup, a.Backup = slices.Contains(newMembers, self), ownPart(ofNewCode, oldMembers)
	}
	return a
}

// queuesOfNewCode returns the first queues, so that a growing share takes none back. Retries stay with the old
// code while it has a share: it then repairs what the new code has failed.
func (d division) queuesOfNewCode(queues []*primitive.MessageQueue) []*primitive.MessageQueue {
	if len(queues) > 0 && d.part < 1 && strings.HasPrefix(queues[0].Topic, remoting.RetryPrefix) {
		return nil
	}
	return queues[:portion.Of(len(queues), d.part)]
}

func withoutQueues(all, removed []*primitive.MessageQueue) []*primitive.MessageQueue {
	isRemoved := map[primitive.MessageQueue]bool{}
	for _, q := range removed {
		isRemoved[*q] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(q *primitive.MessageQueue) bool { return isRemoved[*q] })
}
