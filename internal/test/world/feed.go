package world

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// The values of [Story.Feed].
const (
	feedSteady  = "steady"
	feedBacklog = "backlog" // the consumers are a minute behind, and just keep that distance
	feedHeavy   = "heavy"   // one colour can handle only half of the messages
	feedRare    = "rare"    // the new code cannot handle the first message that it gets, and refers it to the old code
)

const (
	feedGroup, feedTopic = "books", "rows"
	feedInterval         = time.Second // between two messages of a queue
	feedRetryDelay       = time.Second
)

// feed is an ordered topic whose producer has no SDK. The processes of the last service divide its queues.
// In a neighbourhood, order is the producer, and books is the consumer.
type feed struct {
	world        *world
	handlingTime time.Duration

	mu          sync.Mutex
	queues      [3]feedQueue
	members     []*feedMember
	hasReferred bool
}

// feedMessage has a stamp and a payload only in a neighbourhood.
type feedMessage struct {
	sentAt  time.Time
	stamp   mq.Stamp
	payload *payload
}

type feedQueue struct {
	waiting    []feedMessage
	handled    int64
	hasFailed  bool        // the first message waits for its retry
	holder     *feedMember // has the lock
	isReferred bool        // the old code must handle the first message
}

func newFeed(w *world) *feed {
	f := &feed{world: w, handlingTime: feedInterval / 2}
	if w.Feed == feedBacklog {
		f.handlingTime = feedInterval - 15*ms
		for age := time.Minute; age > 0; age -= feedInterval {
			f.sendToAllQueues(feedMessage{sentAt: time.Now().Add(-age)}, 1)
		}
	}
	w.tasks.Go(func() {
		for pause.For(w.ctx, w.random.between(feedInterval/2, 3*feedInterval/2)) {
			f.sendToAllQueues(feedMessage{sentAt: time.Now()}, 1)
		}
	})
	return f
}

// sendToOneQueue adds a message to a random queue.
func (f *feed) sendToOneQueue(m feedMessage) {
	q := &f.queues[int(f.world.random.fraction()*float64(len(f.queues)))]
	withLock(&f.mu, func() { q.waiting = append(q.waiting, m) })
}

// sendToAllQueues adds copies of a message to each queue.
func (f *feed) sendToAllQueues(m feedMessage, count int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range f.queues {
		f.queues[i].waiting = append(f.queues[i].waiting, slices.Repeat([]feedMessage{m}, count)...)
	}
}

// sendBurst sends the usual messages of the event's duration at once.
func (w *world) sendBurst(e Event) {
	if w.hasNeighborhood() {
		w.sendBatch(e.For)
		return
	}
	w.feed.sendToAllQueues(feedMessage{sentAt: time.Now()}, int(e.For/feedInterval))
}

// oldestWait returns the age of the oldest message that is not handled.
func (f *feed) oldestWait() (longest time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, q := range f.queues {
		if len(q.waiting) > 0 {
			longest = max(longest, time.Since(q.waiting[0].sentAt))
		}
	}
	return longest
}

func (*feed) planLines(string) string { return "" }

func (f *feed) start(p *process) error {
	if p.host.service == f.world.lastService() {
		mq.Run(p.Client(), mq.Follow(p.Client()), feedGroup, []string{feedTopic}, feedDriver{f, p})
	}
	return nil
}

func (f *feed) judgeEnd() {
	if wait := f.oldestWait(); wait > 5*time.Minute && f.world.badCode.Load() == nil {
		f.world.judge.breaks(stalledQueue, "the oldest message has waited for %v", wait)
	}
}

// feedDriver implements [mq.Driver] and [mq.Describer].
type feedDriver struct {
	*feed
	process *process
}

func (feedDriver) Describe() mq.Subscriber { return mq.Subscriber{Group: feedGroup, Mode: mq.Ordered} }

func (d feedDriver) Backlog(context.Context, string) (n int64, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, q := range d.queues {
		n += int64(len(q.waiting))
	}
	return n, nil
}

func (d feedDriver) Members(context.Context, string) (members []sdk.Caller, foreign int, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, m := range d.liveMembers() {
		members = append(members, m.process.Client().Identity().Caller())
	}
	return members, 0, nil
}

// liveMembers needs the lock.
func (f *feed) liveMembers() []*feedMember {
	f.members = slices.DeleteFunc(f.members, func(m *feedMember) bool { return m.fetching.Err() != nil })
	return f.members
}

func (d feedDriver) Join(_ context.Context, group string, judge mq.Judge) (mq.Member, error) {
	m := &feedMember{feedDriver: d, Calls: mq.NewCalls(d.process.Client(), group, judge), session: newSession(d.process)}
	withLock(&d.mu, func() { d.members = append(d.members, m) })
	var readers sync.WaitGroup
	for id := range len(d.queues) {
		readers.Go(func() { m.read(id) })
	}
	go func() { readers.Wait(); m.disconnect() }()
	return m, nil
}

// feedMember implements [mq.Member].
type feedMember struct {
	feedDriver
	*mq.Calls
	session
}

// read handles the messages of a queue while it is assigned to the member.
func (m *feedMember) read(id int) {
	p := m.process
	d := mq.Delivery{Topic: feedTopic, Messages: 1, IsOrdered: true, QueueID: id}
	var msg feedMessage
	handler := func(context.Context) bool {
		isBlocked := id == 0 && m.world.badCode.Load().kindOn(p.host, p.code()) == "blocks"
		return !isBlocked && !m.refer(id) && p.handleMessage(msg.payload) && pause.For(p.ctx, m.presentHandlingTime())
	}
	for m.fetching.Err() == nil {
		isHandled := false
		if msg = m.lockQueue(id); !msg.sentAt.IsZero() {
			d.StoredAt, d.Decisions = msg.sentAt, msg.stamp.Text
			ctx, trail := m.begin(msg)
			isHandled = m.Handle(ctx, trail, d, handler)
			d.IsRetry = !isHandled
			m.unlockQueue(id, isHandled)
		}
		if !isHandled {
			pause.For(m.fetching, feedRetryDelay)
		}
	}
}

// begin continues the request of a message, or begins one if its producer has no SDK.
func (m *feedMember) begin(msg feedMessage) (context.Context, *tracing.Trail) {
	if msg.stamp.Text == "" {
		return m.process.Tracer().StartIn(context.Background(), "", nil)
	}
	return m.process.receive(msg.stamp)
}

// refer passes the rare message to the old code, and reports whether it did.
func (m *feedMember) refer(id int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.world.Feed != feedRare || m.hasReferred || m.process.code() != newVersion {
		return false
	}
	m.hasReferred, m.queues[id].isReferred = true, true
	return true
}

func (m *feedMember) presentHandlingTime() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	hasOtherColor := func(o *feedMember) bool { return o.process.host.color != m.process.host.color }
	if m.world.Feed == feedHeavy && !slices.ContainsFunc(m.liveMembers(), hasOtherColor) {
		return 2 * feedInterval
	}
	return m.handlingTime
}

// lockQueue returns the first message, or zero if the member has nothing to do.
func (m *feedMember) lockQueue(id int) feedMessage {
	m.mu.Lock()
	defer m.mu.Unlock()
	q, members := &m.queues[id], m.liveMembers()
	isLocked := q.holder != nil && q.holder.connected.Err() == nil
	isAssigned := len(members) > 0 && members[id%len(members)] == m
	if q.isReferred {
		isAssigned = m.process.code() == oldVersion
	}
	isStarved := id == 0 && m.world.badCode.Load().kindOn(m.process.host, m.process.code()) == "starves"
	if isLocked || isStarved || len(q.waiting) == 0 || !isAssigned {
		return feedMessage{}
	}
	q.holder = m
	return q.waiting[0]
}

func (m *feedMember) unlockQueue(id int, isHandled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if q := &m.queues[id]; q.holder == m {
		if q.holder, q.hasFailed = nil, !isHandled; isHandled {
			q.handled++
			q.waiting = q.waiting[1:]
		}
		if isHandled && q.isReferred {
			q.isReferred = false
			m.CountReferral(mq.Delivery{Topic: feedTopic, ID: "rare", Messages: 1})
		}
	}
}
