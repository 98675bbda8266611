package remoting

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// QueryOffset returns the offset that a group has committed for a queue. ok is false if it has not
// committed one. RocketMQ 4 may return 0 instead; see [Cluster.HasOffset].
func (c *Cluster) QueryOffset(ctx context.Context, group string, q Queue) (offset int64, ok bool, err error) {
	return c.queryOffset(ctx, group, q, map[string]string{"consumerGroup": group, "setZeroIfNotFound": "false"})
}

// HasOffset reports whether a group has committed an offset for a queue. RocketMQ 4 answers 0 for a
// missing offset while the first message is in memory. HasOffset then reads the table of all
// offsets, so do not call it periodically. Without the right to do so, the offset counts as
// committed: the group reads messages again rather than skips them.
func (c *Cluster) HasOffset(ctx context.Context, group string, q Queue) (bool, error) {
	offset, ok, err := c.QueryOffset(ctx, group, q)
	if err != nil || !ok || offset > 0 {
		return ok, err
	}
	if version, err := c.BrokerVersion(ctx, Broker{Name: q.Broker}, q.Topic); err != nil || version >= brokerVersion500 {
		return true, err
	}
	answer, err := c.callForQueue(ctx, q, ReqGetAllOffsets, nil)
	if IsRefusal(err) || IsForbidden(err) {
		return true, nil
	}
	var body offsetTable
	if err == nil {
		err = json.Unmarshal(quoteNumericKeys(answer.Body), &body)
	}
	if err != nil {
		return false, textOffsetsUnread.NewError(group, err)
	}
	_, ok = body.Offsets[q.Topic+"@"+group][q.ID]
	return ok, nil
}

// StartOffset does the same as QueryOffset, with one exception for consumers that start: if the
// group has not committed an offset and the first message of the queue still exists, the broker
// returns 0.
func (c *Cluster) StartOffset(ctx context.Context, group string, q Queue) (offset int64, ok bool, err error) {
	return c.queryOffset(ctx, group, q, map[string]string{"consumerGroup": group})
}

func (c *Cluster) queryOffset(ctx context.Context, group string, q Queue, fields map[string]string) (offset int64, ok bool, err error) {
	answer, err := c.callForQueue(ctx, q, ReqQueryConsumerOffset, fields)
	if HasCode(err, CodeQueryNotFound) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, textOffsetUnread.NewError(group, err)
	}
	return answer.Number("offset"), true, nil
}

// CommitOffset commits the offset of the next message that a group will read from a queue, and
// waits for the broker's confirmation. The error wraps [ErrNoGroup] if the broker does not have the
// group.
func (c *Cluster) CommitOffset(ctx context.Context, group string, q Queue, offset int64) error {
	_, err := c.callForQueue(ctx, q, ReqUpdateConsumerOffset, map[string]string{"consumerGroup": group, "commitOffset": strconv.FormatInt(offset, 10)})
	if HasCode(err, CodeGroupMissing) {
		err = message.Because.NewError(ErrNoGroup, err)
	}
	if err != nil {
		return fmt.Errorf("commit offset %d of group %s: %w", offset, group, err)
	}
	return nil
}

// MinOffset returns the offset of the first existing message of a queue. It returns 0 if the queue
// does not exist.
func (c *Cluster) MinOffset(ctx context.Context, q Queue) (int64, error) {
	answer, err := c.callForQueue(ctx, q, ReqGetMinOffset, nil)
	if err != nil {
		return 0, err
	}
	return answer.Number("offset"), nil
}

// MaxOffset returns the offset after the last message of a queue. It returns 0 if the queue does
// not exist.
func (c *Cluster) MaxOffset(ctx context.Context, q Queue) (int64, error) {
	answer, err := c.callForQueue(ctx, q, ReqGetMaxOffset, nil)
	if err != nil {
		return 0, err
	}
	return answer.Number("offset"), nil
}

// RetryPrefix is the prefix of the topics for retries. The first retry of a group creates its topic.
const RetryPrefix = "%RETRY%"

// Backlog returns the number of messages in the topics that a group has not confirmed.
func (c *Cluster) Backlog(ctx context.Context, group string, topics ...string) (sum int64, err error) {
	for _, topic := range topics {
		route, err := c.Route(ctx, topic)
		if errors.Is(err, ErrNoTopic) && strings.HasPrefix(topic, RetryPrefix) {
			continue
		}
		if err != nil {
			return 0, textBacklogUnread.NewError(group, err)
		}
		for _, q := range route.Queues {
			n, err := c.queueBacklog(ctx, group, q)
			if err != nil {
				return 0, textBacklogUnread.NewError(group, err)
			}
			sum += n
		}
	}
	return sum, nil
}

// DeadLetterPrefix and the name of a group form the name of the topic for its dead letters.
const DeadLetterPrefix = "%DLQ%"

// DeadLetters returns the number of dead letters of a group that the brokers still store.
func (c *Cluster) DeadLetters(ctx context.Context, group string) (sum int64, err error) {
	route, err := c.Route(ctx, DeadLetterPrefix+group)
	if errors.Is(err, ErrNoTopic) { // the first dead letter creates it
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	for _, q := range route.AllQueues() { // RocketMQ 4 creates it without the permission to read
		first, err := c.MinOffset(ctx, q)
		if err != nil {
			return 0, err
		}
		end, err := c.MaxOffset(ctx, q)
		if err != nil {
			return 0, err
		}
		sum += max(0, end-first)
	}
	return sum, nil
}

// NextOffset returns the offset of the next message that a group will read from a queue. read is
// false if the group has not committed an offset; next is then the first existing message.
func (c *Cluster) NextOffset(ctx context.Context, group string, q Queue) (next int64, read bool, err error) {
	next, read, err = c.QueryOffset(ctx, group, q)
	if err == nil && !read {
		next, err = c.MinOffset(ctx, q)
	}
	return next, read, err
}

func (c *Cluster) queueBacklog(ctx context.Context, group string, q Queue) (int64, error) {
	done, _, err := c.NextOffset(ctx, group, q)
	if err != nil {
		return 0, err
	}
	end, err := c.MaxOffset(ctx, q)
	return max(0, end-done), err
}

// SearchOffset returns the offset of the first message of a queue that was stored at the given time
// or later.
func (c *Cluster) SearchOffset(ctx context.Context, q Queue, at time.Time) (int64, error) {
	answer, err := c.callForQueue(ctx, q, ReqSearchOffset, map[string]string{"timestamp": strconv.FormatInt(at.UnixMilli(), 10)})
	if err != nil {
		return 0, err
	}
	return answer.Number("offset"), nil
}

// TopicsOfGroup returns the topics for which a broker has offsets of a group. It reads the table of all offsets, so
// do not call it periodically.
func (c *Cluster) TopicsOfGroup(ctx context.Context, b Broker, group string) (topics []string, err error) {
	answer, err := c.client.Call(ctx, b.Addr, ReqGetAllOffsets, nil, nil)
	var body offsetTable
	if err == nil {
		err = json.Unmarshal(quoteNumericKeys(answer.Body), &body)
	}
	if err != nil {
		return nil, textBrokerOffsetsUnread.NewError(group, b.Name, err)
	}
	for key := range body.Offsets {
		if topic, ok := strings.CutSuffix(key, "@"+group); ok {
			topics = append(topics, topic)
		}
	}
	return topics, nil
}

// offsetTable is the answer to [ReqGetAllOffsets].
type offsetTable struct {
	Offsets map[string]map[int]int64 `json:"offsetTable"` // by topic@group and queue
}
