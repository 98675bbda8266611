package rmqwire

import (
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

const (
	defaultTopic      = "TBW102" // exists if the first message of a topic creates it
	scheduleTopic     = remoting.ScheduleTopic
	halfMessageTopic  = remoting.HalfMessageTopic
	halfMessageGroup  = "CID_RMQ_SYS_TRANS" // the group with which a broker reads the half topic
	retryPrefix       = "%RETRY%"
	dlqPrefix         = "%DLQ%"
	permRead          = 4
	permReadWrite     = 6  // clients check the write permission themselves
	permInherit       = 1  // new topics are created with the settings of such a topic
	defaultQueueCount = 8  // queues of the default topic, and so the maximum for an automatically created topic
	delayQueueCount   = 18 // queues of the schedule topic that clients can read, regardless of the number of levels
)

// Broker is a broker with all of its data. The lock mu guards the data; handlers acquire it.
type Broker struct {
	opts     Options
	name     string
	clock    *clock
	faults   *faults
	addr     string // the broker's address, which is a part of the messages' IDs
	listener *listener

	mu                    sync.Mutex
	topics                map[string]*topic
	commitLog             []*message // sorted by log offset
	commitLogEnd          int64
	groups                map[string]*group
	clientIDs             map[peer]string   // client IDs from the heartbeats
	producers             map[string][]peer // by producer group
	replyPeers            map[string]peer   // by client ID: the connection that gets the replies
	deliveredByDelayLevel []int64           // by delay level: offset of the first message that is not delivered yet
	halfMessages          []halfMessage     // sorted by age
	nextWorkAt            time.Time         // next planned call of work; zero: none
	locks                 map[lockKey]queueLock
	waitingPulls          map[queueKey]map[*pullRequest]struct{}
}

type topic struct {
	name                            string
	readQueueCount, writeQueueCount int
	perm                            int
	queues                          []*queue // at least max(read, write)
}

type queue struct {
	firstOffset int64 // offset of messages[0]
	messages    []*message
}

func (q *queue) minOffset() int64 { return q.firstOffset }
func (q *queue) endOffset() int64 { return q.firstOffset + int64(len(q.messages)) }

// contains reports whether the queue still contains the message.
func (q *queue) contains(m *message) bool {
	return m.queueOffset >= q.firstOffset && m.queueOffset < q.endOffset() && q.messages[m.queueOffset-q.firstOffset] == m
}

// trim removes the messages before an offset.
func (q *queue) trim(offset int64) {
	if n := min(offset, q.endOffset()) - q.firstOffset; n > 0 {
		q.messages = slices.Clone(q.messages[n:])
		q.firstOffset += n
	}
}

type queueKey struct {
	topic string
	queue int
}

func newBroker(opts Options, name string, clock *clock, faults *faults, host string) *Broker {
	b := &Broker{
		opts: opts, name: name, clock: clock, faults: faults, addr: host,
		topics: map[string]*topic{}, groups: map[string]*group{}, clientIDs: map[peer]string{},
		producers: map[string][]peer{}, replyPeers: map[string]peer{}, deliveredByDelayLevel: make([]int64, len(opts.Delays)),
		locks: map[lockKey]queueLock{}, waitingPulls: map[queueKey]map[*pullRequest]struct{}{},
	}
	b.setTopic(scheduleTopic, delayQueueCount, permReadWrite).getOrCreateQueue(max(len(opts.Delays)-1, 0))
	b.setTopic(halfMessageTopic, 1, permReadWrite)
	if !opts.NoAutoTopics {
		b.setTopic(defaultTopic, defaultQueueCount, permReadWrite|permInherit)
	}
	return b
}

// handlers returns the handlers of the requests that the broker supports.
func (b *Broker) handlers() map[int]handler {
	return map[int]handler{
		remoting.ReqSendMessage: b.handleSendLongHeader, remoting.ReqSendMessageV2: b.handleSendShortHeader, remoting.ReqSendBatch: b.handleSendShortHeader,
		remoting.ReqSendMessageBack: b.handleSendBack, remoting.ReqEndTransaction: b.endTransaction,
		remoting.ReqSendReply: b.handleReply, remoting.ReqSendReplyV2: b.handleReplyShortHeader,
		remoting.ReqPullMessage: b.handlePull, remoting.ReqViewMessage: b.viewMessage, remoting.ReqQueryMessage: b.queryMessage,
		remoting.ReqQueryConsumeQueue: b.queryConsumeQueue,

		remoting.ReqQueryConsumerOffset: b.queryOffset, remoting.ReqUpdateConsumerOffset: b.updateOffset,
		remoting.ReqGetMaxOffset: b.maxOffset, remoting.ReqGetMinOffset: b.minOffset, remoting.ReqSearchOffset: b.searchOffset,
		remoting.ReqResetOffset: b.resetOffset, remoting.ReqCloneOffsets: b.cloneOffsets,
		remoting.ReqGetAllOffsets: b.allOffsets, remoting.ReqGetDelayOffsets: b.delayOffsets, remoting.ReqGetTimerMetrics: b.timerMetrics,

		remoting.ReqHeartbeat: b.handleHeartbeat, remoting.ReqUnregisterClient: b.unregisterClient, remoting.ReqGetConsumerList: b.getConsumerList,
		remoting.ReqGetConsumerConnection: b.getConsumerConnections, remoting.ReqGetProducerConnection: b.getProducerConnections,
		remoting.ReqLockBatch: b.lockQueues, remoting.ReqUnlockBatch: b.unlockQueues,
		remoting.ReqGetRunningInfo: b.getConsumerRunningInfo, remoting.ReqConsumeDirectly: b.consumeDirectly,

		remoting.ReqUpdateTopic: b.updateTopic, remoting.ReqDeleteTopicBroker: b.deleteTopic,
		remoting.ReqGetAllTopicConfigs: b.getTopics, remoting.ReqGetTopicConfig: b.getTopic,
		remoting.ReqUpdateGroup: b.updateGroup, remoting.ReqDeleteGroup: b.deleteGroup, remoting.ReqGetAllGroups: b.getGroups,
		remoting.ReqGetGroupConfig: b.getGroup, remoting.ReqGetTopicStats: b.topicStats, remoting.ReqGetConsumeStats: b.consumeStats,
		remoting.ReqGetTopicGroups: b.getGroupsOfTopic, remoting.ReqGetGroupTopics: b.getTopicsOfGroup,
		remoting.ReqCheckClientConfig: b.checkClientSubscription, remoting.ReqGetBrokerConfig: b.getConfig, remoting.ReqGetRuntimeInfo: b.runtimeInfo,
		remoting.ReqGetStats: answerNoStats,
	}
}

// setTopic creates or changes a topic so that it has the given number of queues. It never deletes
// queues, so their messages are kept.
func (b *Broker) setTopic(name string, queues, perm int) *topic {
	t := b.topics[name]
	if t == nil {
		t = &topic{name: name}
		b.topics[name] = t
	}
	t.readQueueCount, t.writeQueueCount, t.perm = queues, queues, perm
	for len(t.queues) < queues {
		t.queues = append(t.queues, &queue{})
	}
	return t
}

// getOrCreateQueue returns a queue and creates it if the topic does not have it. The broker stores retries and
// delayed messages in the queue that they name, even if clients cannot read it.
func (t *topic) getOrCreateQueue(id int) *queue {
	for len(t.queues) <= id {
		t.queues = append(t.queues, &queue{})
	}
	return t.queues[id]
}

// findQueue returns the queue that a request names, or nil if it does not exist.
func (b *Broker) findQueue(c *remoting.Command) (*queue, queueKey) {
	key := queueKey{c.Fields["topic"], int(c.Number("queueId"))}
	t := b.topics[key.topic]
	if t == nil || key.queue < 0 || key.queue >= len(t.queues) {
		return nil, key
	}
	return t.queues[key.queue], key
}

// storeMessage appends a message to its queue and answers the pulls that wait for it. The topic must
// exist.
func (b *Broker) storeMessage(m *message) {
	q := b.topics[m.topic].getOrCreateQueue(m.queue)
	m.encodedProperties = m.properties.encode()
	m.queueOffset, m.logOffset = q.endOffset(), b.commitLogEnd
	m.storeTimestamp, m.storeHost = b.clock.now().UnixMilli(), b.addr
	b.commitLogEnd += int64(m.size())
	b.commitLog = append(b.commitLog, m)
	q.messages = append(q.messages, m)
	b.wakeWaitingPulls(queueKey{m.topic, m.queue}, m)
}

// messageAtOffset returns the message at a log offset, or nil.
func (b *Broker) messageAtOffset(offset int64) *message {
	i := sort.Search(len(b.commitLog), func(i int) bool { return b.commitLog[i].logOffset >= offset })
	if i == len(b.commitLog) || b.commitLog[i].logOffset != offset {
		return nil
	}
	return b.commitLog[i]
}

// isSystemTopic reports whether a topic is internal to the broker. Clients may nevertheless write to the
// default topic, as on a real broker.
func isSystemTopic(name string) bool {
	return name == scheduleTopic || name == halfMessageTopic || name == defaultTopic
}

// isValidName reports whether a topic or a group may have the name.
func isValidName(name string) bool {
	return name != "" && len(name) <= 127 && !strings.ContainsFunc(name, func(r rune) bool {
		return !strings.ContainsRune("%|_-", r) && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	})
}
