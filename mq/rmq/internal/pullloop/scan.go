package pullloop

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Scan calls each with the messages of a route that match the subscription and were stored from since to until. The
// messages of a queue come in their order.
func (s *Subscription) Scan(ctx context.Context, cluster *remoting.Cluster, route *remoting.Route, since, until time.Time, each func(remoting.Queue, *primitive.MessageExt)) error {
	for _, q := range route.AllQueues() {
		if s.wire.ExpressionType != "TAG" && !slices.Contains(route.Queues, q) {
			return fmt.Errorf("queue %d of topic %s on broker %s is not readable, so the broker cannot apply the selector", q.ID, q.Topic, q.Broker)
		}
		err := cluster.ScanSpan(ctx, route, q, since, until, s.wire, func(stored []byte) error {
			msgs, err := Decode(stored)
			for _, m := range msgs {
				if m.StoreTimestamp >= since.UnixMilli() && m.StoreTimestamp <= until.UnixMilli() && s.matches(m) {
					each(q, m)
				}
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
