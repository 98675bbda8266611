package mq

import (
	"context"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Calls runs and counts the handler calls of one [Member]. A [Driver] passes every call through
// it. Its methods may be called concurrently.
type Calls struct {
	client         *sdk.Client
	tracer         *tracing.Tracer
	progress       *progress.Meter
	group          string
	baseGroup      string // the group without its colour
	isOwner        Judge
	broadcasts     *broadcastCalls
	operationNames sync.Map // by topic

	ownedMessages, skippedMessages, failedMessages, inFlight, messagesAwaitingEpoch atomic.Int64
}

// NewCalls returns the calls of a member of the group. judge is the argument of [Driver.Join].
func NewCalls(client *sdk.Client, group string, judge Judge) *Calls {
	c := &Calls{client: client, tracer: tracing.New(client), progress: progressOf(client), group: group, baseGroup: group, isOwner: judge}
	c.broadcasts = broadcastCallsOf(client, group)
	for _, color := range sdk.Colors {
		c.baseGroup = strings.TrimSuffix(c.baseGroup, GroupOf("", color))
	}
	return c
}

// progressOf returns the meter of the client's queues, and adds it to the reports.
func progressOf(client *sdk.Client) *progress.Meter {
	return progress.Of(client.Process(), func(section func() any) { client.AddPart(progress.Section, sdk.SectionFunc(section)) })
}

// Owns reports whether the group owns a message, as [Judge] does, and counts the result. While
// the colour of the process is withdrawn, it blocks until ctx ends.
func (c *Calls) Owns(ctx context.Context, topic string, s Stamp) (bool, error) {
	c.messagesAwaitingEpoch.Add(1)
	own, err := c.isOwner(ctx, topic, s)
	if err == nil {
		err = blockWhileWithdrawn(ctx, c.client)
	}
	c.messagesAwaitingEpoch.Add(-1)
	if err == nil && !own {
		c.skippedMessages.Add(1)
	}
	return own, err
}

// Delivery describes the messages of one handler call.
type Delivery struct {
	Topic    string
	ID       string // of the first message
	Messages int
	IsRetry  bool // the first message was delivered before
	// Decisions is the property [tracing.Key] of the first message, as its producer has written it.
	Decisions string
	// StoredAt is when the first message became available to consumers, which is after its delay; zero: unknown.
	StoredAt time.Time
	// IsOrdered means that a failed message blocks its queue. Broker and QueueID identify that queue.
	IsOrdered bool
	Broker    string
	QueueID   int
}

// Handle calls handler, which reports whether it has succeeded. ctx and trail are those of the
// message's request; the request is in flight during the call. Handle logs a panic of the handler
// and returns false for it. The context of the handler ends with [sdk.Client.WorkContext]; Handle
// then returns false too.
//
// A broadcast on a drained colour is not in flight, see [tracing.Tracer.HandleWhileDrained].
func (c *Calls) Handle(ctx context.Context, trail *tracing.Trail, d Delivery, handler func(context.Context) bool) (succeeded bool) {
	if trail == nil {
		ctx = lostcontext.Mark(ctx)
	}
	isBroadcast := c.broadcasts.isBroadcasting.Load()
	if isBroadcast && isColorDrained(c.client.Rules(), c.client.Identity().Caller()) {
		c.tracer.HandleWhileDrained(ctx, trail, func(ctx context.Context) { succeeded = c.callHandler(ctx, d, handler) })
		return succeeded
	}
	queue := progress.Key{Operation: c.operationName(d.Topic), Group: c.group, IsOrdered: d.IsOrdered}
	if d.IsOrdered {
		queue.Broker, queue.QueueID = d.Broker, d.QueueID
	}
	call := c.progress.Begin(queue, d.StoredAt, d.IsRetry)
	defer func() { call.End(succeeded) }()
	c.tracer.Handle(trail, tracing.Operation{Kind: sdk.KindMQ, Name: queue.Operation, Path: c.baseGroup, SentDecisions: d.Decisions}, func() tracing.Result {
		if n := int64(d.Messages); isBroadcast {
			c.broadcasts.running.Add(n)
			c.broadcasts.started.Add(n)
			defer c.broadcasts.running.Add(-n)
		}
		succeeded = c.callHandler(ctx, d, handler)
		return tracing.Result{Failed: !succeeded, IsRetry: d.IsRetry}
	})
	return succeeded
}

// operationName returns the name under which the gate health compares the group's messages of a topic.
func (c *Calls) operationName(topic string) string {
	name, ok := c.operationNames.Load(topic)
	if !ok {
		name, _ = c.operationNames.LoadOrStore(strings.Clone(topic), outcome.MessageOperation(c.baseGroup, topic, c.group == c.baseGroup))
	}
	return name.(string)
}

// callHandler calls handler, counts its messages and recovers its panic.
func (c *Calls) callHandler(ctx context.Context, d Delivery, handler func(context.Context) bool) (succeeded bool) {
	n := int64(d.Messages)
	c.inFlight.Add(n)
	c.ownedMessages.Add(n)
	defer func() {
		if v := recover(); v != nil {
			tracing.FromContext(ctx).RecordError(fmt.Errorf("panic: %v", v))
			c.client.Logger().ErrorContext(ctx, "bluegreen: a message handler panicked", "group", c.group, "topic", d.Topic,
				"message", d.ID, "panic", v, "stack", string(debug.Stack()))
		}
		if !succeeded {
			c.failedMessages.Add(n)
		}
		c.inFlight.Add(-n)
	}()
	return callUntilDeadline(ctx, c.client.WorkContext(), handler)
}

// Stats returns the counts for [Member.Stats].
func (c *Calls) Stats() MemberStats {
	return MemberStats{
		Owned: c.ownedMessages.Load(), Skipped: c.skippedMessages.Load(), Failed: c.failedMessages.Load(),
		InFlight: c.inFlight.Load(), Held: c.messagesAwaitingEpoch.Load(),
	}
}
