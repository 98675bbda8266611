package workaround

import (
	"context"
	"sync"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// maxFirstSendWait limits how long a slow first send delays the others.
const maxFirstSendWait = time.Second

// FirstSends lets the first send to each topic run alone. That send loads the route, and the client
// stores the queues before the addresses of their brokers. A send in between fails with "route info not
// found". Every restarted producer may meet this when it gets traffic. The zero value is ready for use.
type FirstSends struct {
	topics sync.Map // name → a context that ends with the first send
}

// Await blocks while the first send to the topic of the messages runs, or until ctx ends. The caller
// must call done after its send.
func (f *FirstSends) Await(ctx context.Context, msgs ...*primitive.Message) (done func()) {
	if len(msgs) == 0 || msgs[0] == nil {
		return func() {}
	}
	stored, isKnown := f.topics.Load(msgs[0].Topic)
	if !isKnown {
		own, end := context.WithTimeout(context.Background(), maxFirstSendWait)
		if stored, isKnown = f.topics.LoadOrStore(msgs[0].Topic, own); !isKnown {
			return end
		}
		end()
	}
	if first, ok := stored.(context.Context); ok && first.Err() == nil {
		select {
		case <-first.Done():
		case <-ctx.Done():
		}
	}
	return func() {}
}
