package pullloop

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// Loop is a member of a consumer group. Its methods may be called concurrently.
type Loop struct {
	config       Config
	lockID       string // name under which the member holds locks
	cluster      *remoting.Cluster
	subs         map[string]*Subscription
	handlerSlots map[string]chan struct{} // by topic; limits the running handlers

	// These contexts end in the course of a leave.
	ctx             context.Context // the member begins to leave
	stop            context.CancelFunc
	registeredCtx   context.Context // the member unregisters although it still holds queues
	unregisterEarly context.CancelFunc
	deadlineCtx     context.Context // the deadline of Leave has passed
	expireDeadline  context.CancelFunc
	brokersCtx      context.Context // the member has given up its queues
	stopBrokers     context.CancelFunc
	requestsCtx     context.Context // the time for the last requests is over
	cancelRequests  context.CancelFunc

	leaveOnce        sync.Once
	leaveErr         error
	rebalanceWorkers sync.WaitGroup // the goroutines of rebalanceLoop and releaseWhenIdle
	brokerLoops      sync.WaitGroup // the goroutines of maintainBroker
	handlers         sync.WaitGroup // running handlers
	activeHandlers   atomic.Int64   // number of running handlers

	wake              wake.Signal // rebalanceLoop must check the queues again
	needsRoutes       atomic.Bool // the routes may have changed
	hasAssignedQueues atomic.Bool // the readers of the first routes exist
	startedAt         time.Time

	mu          sync.Mutex
	brokers     map[string]*broker
	readers     map[remoting.Queue]*queueReader
	leaveErrors []error // errors during Leave
}

// Start starts a membership. It returns at once; the brokers list the member shortly after.
func Start(c Config) *Loop {
	c.Timings = c.Timings.withDefaults()
	if c.WorkContext == nil {
		c.WorkContext = context.Background()
	}
	l := &Loop{
		config: c, lockID: c.ClientID, subs: map[string]*Subscription{}, handlerSlots: map[string]chan struct{}{}, wake: wake.NewSignal(),
		brokers: map[string]*broker{}, readers: map[remoting.Queue]*queueReader{}, startedAt: time.Now(),
	}
	if l.freesOrphanedLocks() {
		l.lockID = lockIDForToken(holderToken(c.ClientID))
	}
	l.ctx, l.stop = context.WithCancel(c.WorkContext)
	l.registeredCtx, l.unregisterEarly = context.WithCancel(context.Background())
	l.deadlineCtx, l.expireDeadline = context.WithCancel(c.WorkContext)
	l.brokersCtx, l.stopBrokers = context.WithCancel(context.Background())
	l.requestsCtx, l.cancelRequests = context.WithCancel(context.Background())
	slots := cmp.Or(c.SharedSlots, new(HandlerSlots))
	for i := range c.Subscriptions {
		s := &c.Subscriptions[i]
		l.subs[s.wire.Topic], l.handlerSlots[s.wire.Topic] = s, slots.forTopic(&c, s.wire.Topic)
	}
	c.Connection.OnServerRequest, c.Connection.OnDisconnect = l.onBrokerRequest, l.markDisconnected
	l.cluster = remoting.NewCluster(nil, c.Connection)
	for _, b := range c.Brokers {
		l.addBroker(b, false)
	}
	l.needsRoutes.Store(true)
	l.rebalanceWorkers.Go(l.rebalanceLoop)
	return l
}

// IsLeaving reports whether the loop no longer begins messages.
func (l *Loop) IsLeaving() bool { return l.ctx.Err() != nil }

// isAbandoned reports whether [Config.WorkContext] has ended.
func (l *Loop) isAbandoned() bool { return l.config.WorkContext.Err() != nil }

func (l *Loop) isOnTrial() bool { return l.config.IsOnTrial != nil && l.config.IsOnTrial() }

// Rebalance makes the member call [Config.AllocateQueues] again. It does not block.
func (l *Loop) Rebalance() { l.wake.Notify() }

// HasCaughtUp reports whether a broadcasting member has reached the end of each queue once, and has
// finished the messages up to there.
func (l *Loop) HasCaughtUp() bool {
	return l.hasAssignedQueues.Load() && !slices.ContainsFunc(l.copyReaders(), func(x *queueReader) bool {
		x.mu.Lock()
		defer x.mu.Unlock()
		return x.catchUpOffset == unknownOffset || x.progress.committableOffset() < x.catchUpOffset
	})
}

// RestartCatchUp makes [Loop.HasCaughtUp] wait until the member has reached the end of each queue again. A reader
// that has finished all known messages is at the end; its pull may wait at the broker for a long time.
func (l *Loop) RestartCatchUp() {
	for _, x := range l.copyReaders() {
		x.mu.Lock()
		if x.progress.committableOffset() < x.queueEnd {
			x.catchUpOffset = unknownOffset
		}
		x.mu.Unlock()
	}
}

// LagByQueue returns, for each queue that the member reads, the number of messages from the first
// unfinished one to the end of the queue at the last pull.
func (l *Loop) LagByQueue() map[remoting.Queue]int64 {
	lags := map[remoting.Queue]int64{}
	l.forEachReadQueue(func(x *queueReader) { lags[x.queue] = max(0, x.queueEnd-x.progress.committableOffset()) })
	return lags
}

func (l *Loop) copyReaders() []*queueReader {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make([]*queueReader, 0, len(l.readers))
	for _, x := range l.readers {
		all = append(all, x)
	}
	return all
}

// retryBackoff spaces the retries of a failed request to a broker.
var retryBackoff = backoff.Policy{First: 100 * time.Millisecond, Max: 3 * time.Second, Jitter: true}
