package handover

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// membersWithoutSDK returns a blocker for each member without the SDK, because it would handle messages of
// other groups. The functions in this file are pure.
func membersWithoutSDK(it subscription, groups []Group) (blockers []Hold) {
	if it.mode != "" {
		return nil // there are no other groups
	}
	for _, g := range groups {
		for _, m := range g.Members {
			if m.Stranger {
				blockers = append(blockers, Hold{Service: it.service, Group: g.Name, Detail: textNoSDK.New(m.Client)})
			}
		}
	}
	return blockers
}

// missingTopic returns the blocker for a subscription whose topic has no route.
func missingTopic(it subscription) Hold {
	return Hold{Service: it.service, Group: it.key.Group, Detail: textNoTopic.New(it.key.Topic)}
}

// unreadyGroups returns a blocker for each group that is not ready to own messages. The messages of a
// group without members would wait, and a group without offsets could miss messages.
func unreadyGroups(it subscription, groups []Group) (blockers []Hold) {
	for _, g := range groups {
		block := func(detail message.Message) {
			blockers = append(blockers, Hold{Service: it.service, Group: g.Name, Detail: detail})
		}
		switch {
		case len(g.Missing) > 0:
			block(textNoGroup.New(strings.Join(g.Missing, ", ")))
		case g.Color == sdk.Neutral:
		case !hasOffsets(g.Queues):
			block(textNoOffset.New(it.key.Topic))
		}
		if len(g.Members) == g.Strangers() {
			block(explainNoMembers(it, g.Color))
		}
	}
	return blockers
}

// hasOffsets reports whether the group has read the topic before. It then reads queues that were added
// later from the beginning.
func hasOffsets(queues []Queue) bool {
	for _, q := range queues {
		if !q.Unread {
			return true
		}
	}
	return len(queues) == 0
}

// explainNoMembers explains the missing members of a group by the processes that exist.
func explainNoMembers(it subscription, color sdk.Color) message.Message {
	if len(it.processes) == 0 {
		return textNoMember.New()
	}
	if color == sdk.Neutral {
		return textNoMemberProxy.New()
	}
	for _, p := range it.processes {
		if p.Identity.Color == color {
			return textNoMember.New()
		}
	}
	return textNoMemberColor.New(it.service, message.Color(color))
}

// outdatedProcesses returns a blocker for each process that does not follow the given revision of the history.
func outdatedProcesses(it subscription, revision int64) (blockers []Hold) {
	for _, p := range it.processes {
		blockers = append(blockers, outdatedProcess(p, revision)...)
	}
	return blockers
}

// historyPart is the name under which a process with an [mq.Follower] reports it. Each producer has one.
const historyPart = "mq history"

// outdatedProducers returns a blocker for each process of the channel that stamps messages with an earlier revision
// of the history. ch may be nil.
func outdatedProducers(ch *sdk.Channel, reports []sdk.Report, revision int64) (blockers []Hold) {
	for _, p := range reports {
		if ch != nil && ch.Has(p.Identity.Service) && slices.Contains(p.Caps, historyPart) {
			blockers = append(blockers, outdatedProcess(p, revision)...)
		}
	}
	return blockers
}

func outdatedProcess(p sdk.Report, revision int64) []Hold {
	if p.Leaving || p.Messages.Revision >= revision {
		return nil
	}
	return []Hold{{
		Service: p.Identity.Service, Host: p.Identity.Host, Process: p.Identity.Boot,
		Detail: textBehind.New(p.Messages.Revision, revision),
	}}
}

// backlog tracks the messages that the groups of a subscription still have to handle before they end.
// No new message may belong to the groups when it starts.
type backlog struct {
	initialQueueEnds       map[string]int64 // ends of the topic's queues at the first check, by group and queue
	retryQueueEndSum       int64            // sum of the ends of the retry queues at the last check
	consecutiveEmptyChecks int              // number of consecutive checks that found no message
	isDiscarded            bool             // the operator does not need the messages
}

// requiredEmptyChecks is the number of consecutive checks that must find no message. A message that fails
// moves from a queue to the delayed messages, and from there to the retries. One check can miss it
// while it moves. It is not possible that three consecutive checks miss it in all three places
// without a change in the number of retries.
const requiredEmptyChecks = 3

// check evaluates one check. groups is the current state on the brokers and delayed is the number of
// delayed messages by group. It returns the unavailable brokers and the messages that remain.
func (r *backlog) check(it subscription, groups []Group, delayed map[string]int64, unavailable []Hold) []Hold {
	blockers := unavailable
	first := r.initialQueueEnds == nil
	if first {
		r.initialQueueEnds = map[string]int64{}
	}
	moved := int64(0)
	for _, g := range groups {
		if g.Color == sdk.Neutral && g.Lane == "" {
			continue
		}
		block := func(n int64, format string, args ...any) {
			if n > 0 {
				blockers = append(blockers, Hold{Service: it.service, Group: g.Name, Detail: message.Text(fmt.Sprintf("%d ", n) + fmt.Sprintf(format, args...))})
			}
		}
		for _, q := range g.Queues {
			key := g.Name + " " + q.Name
			if _, known := r.initialQueueEnds[key]; !known {
				r.initialQueueEnds[key] = q.End
			}
			block(r.initialQueueEnds[key]-q.Next, "unconsumed messages in %s", q.Name)
		}
		for _, q := range g.Retries {
			moved += q.End
			block(q.backlog(), "messages to retry in %s", q.Name)
		}
		block(delayed[g.Name], "messages are delayed, waiting for a retry, or in an open transaction")
	}
	if len(blockers) > 0 || first || moved != r.retryQueueEndSum {
		r.consecutiveEmptyChecks = 0
	}
	if len(blockers) == 0 {
		r.consecutiveEmptyChecks++
	}
	r.retryQueueEndSum = moved
	return blockers
}

func (r *backlog) isEmpty() bool {
	return r.isDiscarded || r.consecutiveEmptyChecks >= requiredEmptyChecks
}

// delayedMessageCounter adds up the delayed messages by the group that will receive them. Retries return to the
// group that they come from. Other messages go to their owner; if the stamp cannot be read, they
// count for both coloured groups.
type delayedMessageCounter struct {
	history       *mq.History
	subscriptions []subscription
	lane          string // count for the groups of this lane instead of the coloured groups
	countsByGroup map[string]int64
}

func (c *delayedMessageCounter) add(topic string, s *mq.Stamp, n int64) {
	if group, ok := strings.CutPrefix(topic, remoting.RetryPrefix); ok {
		c.countsByGroup[group] += n
		return
	}
	for _, it := range c.subscriptions {
		if it.key.Topic != topic {
			continue
		}
		if c.lane != "" {
			if s == nil || mq.Owner(c.history, it.key, *s).Lane == c.lane {
				c.countsByGroup[mq.GroupOfLane(it.key.Group, c.lane)] += n
			}
			continue
		}
		for _, color := range sdk.Colors {
			if s == nil || mq.Owner(c.history, it.key, *s).Color == color {
				c.countsByGroup[mq.GroupOf(it.key.Group, color)] += n
			}
		}
	}
}
