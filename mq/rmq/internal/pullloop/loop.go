package pullloop

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// lastCalls is the timeout of requests that are sent after the deadline of Leave.
const lastCalls = time.Second

// Loop is a member of a consumer group. Its methods may be called concurrently.
type Loop struct {
	config  Config
	cluster *remoting.Cluster
	subs    map[string]*Subscription
	slots   map[string]chan struct{} // by topic; limits the running handlers

	ctx    context.Context // ends when the member begins to leave
	stop   context.CancelFunc
	hard   context.Context // ends at the deadline of Leave
	hurry  context.CancelFunc
	life   context.Context // ends when the member has given up its queues
	end    context.CancelFunc
	leave  sync.Once
	left   error
	parts  sync.WaitGroup // the goroutine of steer
	kept   sync.WaitGroup // the goroutine of keep
	inWork sync.WaitGroup // running handlers
	active atomic.Int64   // number of running handlers

	wake    chan struct{} // steer must check the queues again
	broken  chan struct{} // a connection was lost
	reroute atomic.Bool   // the routes may have changed

	mu      sync.Mutex
	brokers map[string]*broker
	lines   map[remoting.Queue]*line
	failed  []error // errors during Leave
}

// broker is the loop's state of a broker.
type broker struct {
	remoting.Broker
	lost   bool      // no heartbeat was answered since the connection was lost; initially true
	was    bool      // a heartbeat was answered at least once
	losses int       // number of lost connections
	takes  time.Time // before this time, queues that other members may hold must not be taken
}

// Start starts a membership. It returns at once; the brokers list the member shortly after.
func Start(c Config) *Loop {
	c.Times = c.Times.orDefault()
	l := &Loop{
		config: c, subs: map[string]*Subscription{}, slots: map[string]chan struct{}{},
		wake: make(chan struct{}, 1), broken: make(chan struct{}, 1),
		brokers: map[string]*broker{}, lines: map[remoting.Queue]*line{},
	}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.hard, l.hurry = context.WithCancel(context.Background())
	l.life, l.end = context.WithCancel(context.Background())
	for i := range c.Subscriptions {
		s := &c.Subscriptions[i]
		l.subs[s.wire.Topic], l.slots[s.wire.Topic] = s, make(chan struct{}, c.Handlers)
	}
	l.cluster = remoting.NewCluster(nil, remoting.Options{Credentials: c.Credentials, Asked: l.asked, Lost: l.lost})
	l.learn(c.Brokers)
	l.reroute.Store(true)
	l.kept.Go(l.maintainMembership)
	l.parts.Go(l.steer)
	return l
}

// Gated reports whether the loop no longer begins messages.
func (l *Loop) Gated() bool { return l.ctx.Err() != nil }

// asked receives the requests of brokers. None of them needs an answer.
func (l *Loop) asked(_ string, request *remoting.Command) {
	if request.Code == remoting.ReqNotifyIDsChanged && request.Fields["consumerGroup"] == l.config.Group {
		poke(l.wake)
	}
}

// lost is called when a connection was lost. The state of the locks is then unknown until the
// broker is asked.
func (l *Loop) lost(addr string) {
	now := time.Now()
	l.mu.Lock()
	for _, b := range l.brokers {
		if b.Addr != addr {
			continue
		}
		b.lost = true
		b.losses++
		for q, line := range l.lines {
			if q.Broker == b.Name {
				line.doubt(now)
			}
		}
	}
	l.mu.Unlock()
	poke(l.broken)
}

// learn updates the addresses of the brokers.
func (l *Loop) learn(all []remoting.Broker) {
	l.cluster.Learn(all)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range all {
		known := l.brokers[b.Name]
		if known == nil || known.Addr != b.Addr {
			l.brokers[b.Name] = &broker{Broker: b, lost: true, was: known != nil}
			poke(l.broken)
		}
	}
}

func (l *Loop) broker(name string) remoting.Broker {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b := l.brokers[name]; b != nil {
		return b.Broker
	}
	return remoting.Broker{Name: name}
}

// present returns the connected brokers.
func (l *Loop) present() (all []remoting.Broker) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.brokers {
		if !b.lost {
			all = append(all, b.Broker)
		}
	}
	return all
}

// takesIn returns the time for which the member must not take queues of a broker that other members
// may hold.
func (l *Loop) takesIn(name string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.brokers[name]
	if b == nil || b.lost {
		return 50 * time.Millisecond
	}
	return time.Until(b.takes)
}

// Leave ends the membership. It begins no further messages, waits for the running handlers, commits
// their messages, unlocks the queues and unregisters from the brokers. When ctx ends, it no longer
// waits for handlers. Later calls return the result of the first call.
func (l *Loop) Leave(ctx context.Context) error {
	l.leave.Do(func() { l.left = l.doLeave(ctx) })
	return l.left
}

func (l *Loop) doLeave(ctx context.Context) error {
	defer context.AfterFunc(ctx, l.hurry)()
	defer l.hurry() // a handler that still runs then blocks nothing
	if ctx.Err() != nil {
		l.hurry()
	}
	l.stop()
	l.parts.Wait() // no lines are started after this
	for _, line := range l.linesNow() {
		<-line.done
	}
	l.awaitHandlers()
	var late error
	if n := l.active.Load(); n > 0 {
		late = fmt.Errorf("%d handlers still run: %w", n, context.Cause(ctx))
	}
	l.end()
	l.kept.Wait()
	last, cancel := context.WithTimeout(context.Background(), lastCalls)
	defer cancel()
	var all sync.WaitGroup
	for _, b := range l.present() {
		// The end of the connection has the same effect.
		all.Go(func() { _ = l.cluster.Unregister(last, b, l.config.ClientID, l.config.Group) })
	}
	all.Wait()
	l.cluster.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(errors.Join(l.failed...), late)
}

// awaitHandlers waits for all handlers, including those whose message was sent back because they
// took too long.
func (l *Loop) awaitHandlers() {
	over := make(chan struct{})
	go func() {
		l.inWork.Wait()
		close(over)
	}()
	select {
	case <-over:
	case <-l.hard.Done():
	}
}

func (l *Loop) linesNow() []*line {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make([]*line, 0, len(l.lines))
	for _, x := range l.lines {
		all = append(all, x)
	}
	return all
}

// fail adds an error to the result of Leave if the member is leaving.
func (l *Loop) fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.Gated() && !slices.ContainsFunc(l.failed, func(e error) bool { return e.Error() == err.Error() }) {
		l.failed = append(l.failed, err)
	}
}

// poke sends a signal on a channel with capacity 1, unless one is already pending.
func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// backoff returns a random pause that grows with the number of failures, up to 3 s.
func backoff(failures int) time.Duration {
	d := min(100*time.Millisecond<<min(failures, 8), 3*time.Second)
	return d/2 + rand.N(d/2)
}
