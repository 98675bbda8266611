package rmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

// Limits for the age of a checkpoint whose messages still wait. With the default policy, the first
// retry waits for up to 10 s and the last one for 2 h.
const (
	maxFirstRetryAge = 5 * time.Minute
	maxLastRetryAge  = 2*time.Hour + maxFirstRetryAge
)

// proxyRetryTopicPattern matches the retry topics of coloured groups and lanes with gRPC members.
var proxyRetryTopicPattern = regexp.MustCompile(`^%RETRY%.*__(blue|green|lane_[^_+]+)[_+]`)

// checkpoints contains the checkpoints that an Admin has read from each broker.
type checkpoints struct {
	mu       sync.Mutex
	byBroker map[remoting.Broker]*remoting.Checkpoints
}

// countUnackedMessages returns, by group, the number of messages of a broker that gRPC consumers are
// handling, or that wait for a retry. Offsets do not show these messages.
func (a *Admin) countUnackedMessages(ctx context.Context, b remoting.Broker) (map[string]int64, error) {
	a.checkpoints.mu.Lock()
	defer a.checkpoints.mu.Unlock()
	age, points := maxLastRetryAge, a.checkpoints.byBroker[b]
	if points == nil {
		points = &remoting.Checkpoints{}
		// Checkpoints of all groups share one queue, so read as few as possible. The first retry of
		// a group creates its retry topic.
		if topics, err := a.cluster.Topics(ctx); err == nil && !slices.ContainsFunc(topics, proxyRetryTopicPattern.MatchString) {
			age = maxFirstRetryAge
		}
	}
	now := time.Now()
	err := a.cluster.ReadCheckpoints(ctx, b, points, age, func(stored []byte) error {
		msgs, err := pullloop.Decode(stored)
		for _, m := range msgs {
			isCopy := m.GetProperty("TIMER_DEQUEUE_MS") != "" // of a timer message that was read before
			if !isCopy && remoting.IsReviveTopic(cmp.Or(m.GetProperty(primitive.PropertyRealTopic), m.Topic)) {
				err = errors.Join(err, points.Add(m.GetTags(), m.Body))
			}
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("count the pending retries of gRPC consumers: %w", err)
	}
	a.checkpoints.byBroker[b] = points
	return points.CountPending(now), nil
}
