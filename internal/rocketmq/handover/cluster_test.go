package handover_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeBrokers contains the groups of all subscriptions, with one queue each. It also implements the
// driver of the processes.
type fakeBrokers struct {
	mu            sync.Mutex
	createdGroups map[string]bool
	members       map[string][]handover.Member
	nextOffsets   map[string]int64 // by group
	endOffset     int64
	retries       map[string]int64 // number of waiting retries by group
	delayedTopics []string         // topics of delayed messages for blue, sent in the first epoch
	stamp         *mq.Stamp
	outageErr     error
	endLaneErr    error // error of EndLane
	skippedGroups []string
	deadLetters   int64 // dead letters of each group
}

func newBrokers() *fakeBrokers {
	return &fakeBrokers{createdGroups: map[string]bool{"stock": true, "mail": true}, members: map[string][]handover.Member{}, nextOffsets: map[string]int64{}, retries: map[string]int64{}, endOffset: 100}
}

func (b *fakeBrokers) update(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
}

func (b *fakeBrokers) Prepare(_ context.Context, subs ...mq.Subscription) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, sub := range subs {
		for _, c := range sdk.Colors {
			if g := mq.GroupOf(sub.Group, c); !b.createdGroups[g] {
				b.createdGroups[g], b.nextOffsets[g] = true, b.endOffset
			}
		}
	}
	return b.outageErr
}

func (b *fakeBrokers) Skip(_ context.Context, subs ...mq.Subscription) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, sub := range subs {
		b.skippedGroups = append(b.skippedGroups, sub.String())
		for _, c := range sdk.Colors {
			b.nextOffsets[mq.GroupOf(sub.Group, c)] = b.endOffset
		}
	}
	return b.outageErr
}

func (b *fakeBrokers) Look(_ context.Context, sub mq.Subscription) ([]handover.Group, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []handover.Group
	for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
		g := b.groupState(mq.GroupOf(sub.Group, c), sub)
		g.Color = c
		all = append(all, g)
	}
	return all, b.outageErr
}

// groupState returns the state of a group. The caller holds b.mu.
func (b *fakeBrokers) groupState(name string, sub mq.Subscription) handover.Group {
	next, read := b.nextOffsets[name]
	g := handover.Group{
		Name: name, Members: slices.Clone(b.members[name]), DeadLetters: b.deadLetters,
		Queues:  []handover.Queue{{Name: "queue 0 of " + sub.Topic + " on broker-a", Next: next, End: b.endOffset, Unread: !read}},
		Retries: []handover.Queue{{Name: "queue 0 of %RETRY%" + name + " on broker-a", End: b.retries[name]}},
	}
	if !b.createdGroups[name] {
		g.Missing = []string{"broker-a"}
	}
	return g
}

func (b *fakeBrokers) PrepareLane(_ context.Context, lane string, subs ...mq.Subscription) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, sub := range subs {
		if g := mq.GroupOfLane(sub.Group, lane); !b.createdGroups[g] {
			b.createdGroups[g], b.nextOffsets[g] = true, b.endOffset
		}
	}
	return b.outageErr
}

func (b *fakeBrokers) LookLane(_ context.Context, lane string, sub mq.Subscription) (handover.Group, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	g := b.groupState(mq.GroupOfLane(sub.Group, lane), sub)
	g.Lane = lane
	return g, b.outageErr
}

func (b *fakeBrokers) EndLane(_ context.Context, lane string, subs ...mq.Subscription) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.endLaneErr != nil {
		return b.endLaneErr
	}
	for _, sub := range subs {
		delete(b.createdGroups, mq.GroupOfLane(sub.Group, lane))
		delete(b.nextOffsets, mq.GroupOfLane(sub.Group, lane))
	}
	return b.outageErr
}

func (b *fakeBrokers) Delayed(_ context.Context, each func(topic string, s *mq.Stamp, n int64)) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, topic := range b.delayedTopics {
		each(topic, b.stamp, 1)
	}
	return nil
}

// driver is the driver of one process.
type driver struct {
	*fakeBrokers
	id   sdk.Identity
	mode mq.Mode
}

func (d driver) Describe() mq.Subscriber { return mq.Subscriber{Group: d.id.Service, Mode: d.mode} }

func (d driver) Join(_ context.Context, group string, _ mq.Judge) (mq.Member, error) {
	d.update(func() {
		d.members[group] = append(d.members[group], handover.Member{Client: d.id.Boot, Color: d.id.Color, Lane: d.id.Lane})
	})
	return membership{d, group}, nil
}

func (d driver) Members(_ context.Context, group string) (members []sdk.Caller, _ int, _ error) {
	d.update(func() {
		for _, m := range d.members[group] {
			members = append(members, sdk.Caller{Color: m.Color, Lane: m.Lane})
		}
	})
	return members, 0, nil
}

func (d driver) Backlog(context.Context, string) (int64, error) { return 0, nil }

type membership struct {
	driver

	group string
}

func (m membership) Leave(context.Context) error {
	m.update(func() {
		m.members[m.group] = slices.DeleteFunc(m.members[m.group], func(o handover.Member) bool { return o.Client == m.id.Boot })
	})
	return nil
}

func (m membership) Stats() mq.MemberStats { return mq.MemberStats{} }

// testCluster has a fake clock, and real clients and runners.
type testCluster struct {
	*sdktest.Cluster

	t        *testing.T
	memory   *store.Memory
	store    *store.Store
	brokers  *fakeBrokers
	events   []handover.Event
	migrator *handover.Handover
}

// withCluster runs f with the channel checkout. It contains the services stock and mail, and each has a
// blue and a green process.
func withCluster(t *testing.T, f func(t *testing.T, w *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &testCluster{t: t, memory: store.NewMemory(), brokers: newBrokers()}
		w.Cluster = sdktest.NewCluster(t, w.memory)
		w.store = store.New(w.memory)
		w.migrator = handover.New(w.store, w.brokers, handover.WithObserver(func(e handover.Event) { w.events = append(w.events, e) }), handover.WithTimeout(time.Minute))
		if _, err := w.store.Create(t.Context(), "checkout", []string{"stock", "mail"}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.store.Create(t.Context(), "nightly", []string{"stock"}); err != nil {
			t.Fatal(err)
		}
		for _, service := range []string{"stock", "mail"} {
			for _, c := range sdk.Colors {
				w.start(service, c)
			}
		}
		f(t, w)
	})
}

func (w *testCluster) start(service string, color sdk.Color) {
	w.t.Helper()
	w.startProcess(sdk.Identity{Service: service, Color: color, Boot: service + "-" + color.String(), Host: "host"})
}

func (w *testCluster) startProcess(id sdk.Identity) {
	w.t.Helper()
	w.startProcessInMode(id, "")
}

func (w *testCluster) startProcessInMode(id sdk.Identity, mode mq.Mode) {
	w.t.Helper()
	client := w.Start(id)
	mq.Run(client, mq.Follow(client), id.Service, []string{"orders"}, driver{w.brokers, id, mode})
}

func (w *testCluster) history() *mq.History {
	w.t.Helper()
	doc, err := w.memory.Load(w.t.Context(), catalog.Migrations)
	if err != nil {
		w.t.Fatal(err)
	}
	h, err := mq.ParseHistory(doc)
	if err != nil {
		w.t.Fatal(err)
	}
	return h
}

// checkStates compares the states of the subscriptions, sorted by service.
func checkStates(t *testing.T, what string, got []handover.Status, err error, states ...handover.State) {
	t.Helper()
	var is []handover.State
	for _, s := range got {
		is = append(is, s.State)
	}
	if err != nil || !slices.Equal(is, states) {
		t.Fatalf("%s: %v, %v; want %v", what, is, err, states)
	}
}
