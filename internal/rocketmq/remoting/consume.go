package remoting

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"
)

// Subscription is a consumer's subscription to a topic, in the brokers' format.
type Subscription struct {
	Topic           string   `json:"topic"`
	Expression      string   `json:"subString"`
	ExpressionType  string   `json:"expressionType"`
	Version         int64    `json:"subVersion"`
	Tags            []string `json:"tagsSet"`
	TagHashes       []int32  `json:"codeSet"` // hashes of the tags
	ClassFilterMode bool     `json:"classFilterMode"`
}

// Heartbeat contains the data that a consumer sends in its heartbeats.
type Heartbeat struct {
	ClientID, Group, ConsumeFromWhere string
	Subscriptions                     []Subscription
	Broadcasting                      bool
}

// SendHeartbeat registers a client as a member of a group on a broker, or renews its membership. The broker
// identifies members by their connection, so other requests of the member must use the same
// Cluster. If the group does not exist, the broker does not return an error.
func (c *Cluster) SendHeartbeat(ctx context.Context, b Broker, h Heartbeat) error {
	type consumer struct {
		Group         string         `json:"groupName"`
		Kind          string         `json:"consumeType"`
		Model         string         `json:"messageModel"`
		FromWhere     string         `json:"consumeFromWhere"`
		Subscriptions []Subscription `json:"subscriptionDataSet"`
		UnitMode      bool           `json:"unitMode"`
	}
	model := "CLUSTERING"
	if h.Broadcasting {
		model = "BROADCASTING"
	}
	body, err := json.Marshal(map[string]any{
		"clientID": h.ClientID, "producerDataSet": []string{},
		"consumerDataSet": []consumer{{
			Group: h.Group, Kind: "CONSUME_PASSIVELY", Model: model, FromWhere: h.ConsumeFromWhere, Subscriptions: h.Subscriptions,
		}},
	})
	if err != nil {
		return err
	}
	if _, err = c.client.Call(ctx, b.Addr, ReqHeartbeat, nil, body); err != nil {
		return fmt.Errorf("send a heartbeat to broker %s: %w", b.Name, err)
	}
	return nil
}

// Unregister ends a membership on a broker.
func (c *Cluster) Unregister(ctx context.Context, b Broker, clientID, group string) error {
	_, err := c.client.Call(ctx, b.Addr, ReqUnregisterClient, map[string]string{"clientID": clientID, "consumerGroup": group}, nil)
	if err != nil {
		return fmt.Errorf("unregister from broker %s: %w", b.Name, err)
	}
	return nil
}

type wireQueue struct {
	Topic  string `json:"topic"`
	Broker string `json:"brokerName"`
	ID     int    `json:"queueId"`
}

// Lock locks queues of one broker for a client, or renews its locks. It returns the queues that the
// client then holds. A lock expires after a minute unless it is renewed.
func (c *Cluster) Lock(ctx context.Context, b Broker, group, clientID string, queues []Queue) ([]Queue, error) {
	answer, err := c.sendLockRequest(ctx, b, ReqLockBatch, group, clientID, queues)
	var body struct {
		Held []wireQueue `json:"lockOKMQSet"`
	}
	if err == nil {
		err = json.Unmarshal(answer.Body, &body)
	}
	if err != nil {
		return nil, fmt.Errorf("lock queues of group %s on broker %s: %w", group, b.Name, err)
	}
	held := make([]Queue, 0, len(body.Held))
	for _, q := range body.Held {
		held = append(held, Queue(q))
	}
	return held, nil
}

// Unlock releases the locks that a client holds on queues of one broker. Any client may send this
// request for another client's ID.
func (c *Cluster) Unlock(ctx context.Context, b Broker, group, clientID string, queues []Queue) error {
	if _, err := c.sendLockRequest(ctx, b, ReqUnlockBatch, group, clientID, queues); err != nil {
		return fmt.Errorf("unlock queues of group %s on broker %s: %w", group, b.Name, err)
	}
	return nil
}

func (c *Cluster) sendLockRequest(ctx context.Context, b Broker, code int, group, clientID string, queues []Queue) (*Command, error) {
	set := make([]wireQueue, 0, len(queues))
	for _, q := range queues {
		set = append(set, wireQueue(q))
	}
	body, err := json.Marshal(map[string]any{"consumerGroup": group, "clientId": clientID, "mqSet": set})
	if err != nil {
		return nil, err
	}
	return c.client.Call(ctx, b.Addr, code, nil, body)
}

// Bits of a pull's system flag.
const (
	pullFlagCommit       = 1 << 0
	pullFlagLongPoll     = 1 << 1
	pullFlagSubscription = 1 << 2
)

// pullTimeoutMargin is the additional time for the answer to a pull, beyond its wait. Brokers check only
// every five seconds whether the wait of a pull has ended.
const pullTimeoutMargin = 10 * time.Second

// PullRequest requests messages of a queue, beginning at an offset.
type PullRequest struct {
	Group           string
	Queue           Queue
	Offset          int64
	MaxMessages     int          // maximum number of messages
	Subscription    Subscription // sent with the pull, so that no earlier heartbeat is necessary
	LongPollTimeout time.Duration
	CommitOffset    int64 // offset that the broker commits when the request arrives; 0: none
}

// PullResult is the answer to a pull.
type PullResult struct {
	// Code is one of these:
	//
	//   - CodeSuccess: Body contains messages.
	//   - CodePullNotFound: there are no new messages.
	//   - CodePullRetry: none of the checked messages matched the subscription.
	//   - CodePullOffsetMoved: the offset does not exist.
	Code                 int
	NextOffset           int64 // offset of the next pull
	MinOffset, MaxOffset int64 // offsets of the queue
	Body                 []byte
}

// Pull requests messages. If there are none, the broker holds the request for up to r.LongPollTimeout. Answers
// with other codes than those of [PullResult] are returned as an [AnswerError].
func (c *Cluster) Pull(ctx context.Context, r PullRequest) (PullResult, error) {
	addr, err := c.masterAddr(ctx, r.Queue)
	if err != nil {
		return PullResult{}, err
	}
	flags := pullFlagSubscription
	if r.LongPollTimeout > 0 {
		flags |= pullFlagLongPoll
	}
	if r.CommitOffset > 0 {
		flags |= pullFlagCommit
	}
	a, err := c.client.callWithTimeout(ctx, r.LongPollTimeout+pullTimeoutMargin, addr, ReqPullMessage, map[string]string{
		"consumerGroup": r.Group, "topic": r.Queue.Topic, "queueId": strconv.Itoa(r.Queue.ID),
		"queueOffset": strconv.FormatInt(r.Offset, 10), "maxMsgNums": strconv.Itoa(r.MaxMessages), "sysFlag": strconv.Itoa(flags),
		"commitOffset": strconv.FormatInt(r.CommitOffset, 10), "suspendTimeoutMillis": strconv.FormatInt(r.LongPollTimeout.Milliseconds(), 10),
		"subscription": r.Subscription.Expression, "expressionType": r.Subscription.ExpressionType,
		"subVersion": strconv.FormatInt(r.Subscription.Version, 10), "bname": r.Queue.Broker,
	}, nil)
	if err != nil {
		return PullResult{}, textAboutQueue.NewError(r.Queue.ID, r.Queue.Topic, r.Queue.Broker, err)
	}
	switch a.Code {
	case CodeSuccess, CodePullNotFound, CodePullRetry, CodePullOffsetMoved:
		return PullResult{a.Code, a.Number("nextBeginOffset"), a.Number("minOffset"), a.Number("maxOffset"), a.Body}, nil
	}
	return PullResult{}, textAboutQueue.NewError(r.Queue.ID, r.Queue.Topic, r.Queue.Broker,
		&AnswerError{Addr: addr, Request: ReqPullMessage, Code: a.Code, Remark: a.Remark})
}
