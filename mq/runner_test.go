package mq

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeBroker contains the members of each group. It records when a group loses its last member.
type fakeBroker struct {
	mu             sync.Mutex
	members        map[string][]sdk.Caller
	backlog        int64
	orphanedGroups []string
	outageErr      error
	backlogErr     error         // error of Backlog
	joinDelay      time.Duration // duration of a join

	leaveDelay  time.Duration
	transitions int // number of joins and leaves
}

// fakeDriver is the driver of one process.
type fakeDriver struct {
	broker *fakeBroker
	color  sdk.Color
	lane   string
	judges map[string]Judge
}

func (c *fakeDriver) Join(ctx context.Context, group string, judge Judge) (Member, error) {
	if !pause.For(ctx, c.broker.joinDelay) {
		return nil, ctx.Err()
	}
	c.broker.mu.Lock()
	defer c.broker.mu.Unlock()
	if c.broker.outageErr != nil {
		return nil, c.broker.outageErr
	}
	c.broker.transitions++
	c.broker.members[group] = append(c.broker.members[group], c.caller())
	if c.judges != nil {
		c.judges[group] = judge
	}
	return &membership{c, group}, nil
}

func (c *fakeDriver) caller() sdk.Caller { return sdk.Caller{Color: c.color, Lane: c.lane} }

func (c *fakeDriver) Members(_ context.Context, group string) ([]sdk.Caller, int, error) {
	c.broker.mu.Lock()
	defer c.broker.mu.Unlock()
	return slices.Clone(c.broker.members[group]), 0, c.broker.outageErr
}

func (c *fakeDriver) Backlog(context.Context, string) (int64, error) {
	c.broker.mu.Lock()
	defer c.broker.mu.Unlock()
	return c.broker.backlog, c.broker.backlogErr
}

type membership struct {
	driver *fakeDriver
	group  string
}

func (m *membership) Leave(context.Context) error {
	b := m.driver.broker
	b.mu.Lock()
	slow := b.leaveDelay
	b.mu.Unlock()
	time.Sleep(slow)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.transitions++
	i := slices.Index(b.members[m.group], m.driver.caller())
	b.members[m.group] = slices.Delete(b.members[m.group], i, i+1)
	if len(b.members[m.group]) == 0 {
		b.orphanedGroups = append(b.orphanedGroups, m.group)
	}
	return nil
}

func (m *membership) Stats() MemberStats { return MemberStats{Owned: 3, InFlight: 1} }

// groupsWithColor returns the groups that have a member of the colour.
func (b *fakeBroker) groupsWithColor(color sdk.Color) (g Groups) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range allColors {
		if slices.Contains(b.members[GroupOf(sub.Group, c)], sdk.Caller{Color: color}) {
			g |= GroupsOf(c)
		}
	}
	return g
}

// subscribers contains a blue and a green process of one subscriber.
type subscribers struct {
	*subscriberCluster
	broker  *fakeBroker
	clients map[sdk.Color]*sdk.Client
	runners map[sdk.Color]*Runner
}

func newBlueGreenSubscribers(t *testing.T) *subscribers {
	t.Helper()
	open, _ := openAndClosedHistories(t)
	s := &subscribers{
		subscriberCluster: newSubscriberCluster(t, idleChannel("a", "stock")), broker: &fakeBroker{members: map[string][]sdk.Caller{}},
		clients: map[sdk.Color]*sdk.Client{}, runners: map[sdk.Color]*Runner{},
	}
	s.publish(open)
	for _, c := range sdk.Colors {
		client := s.client(c)
		s.clients[c] = client
		s.runners[c] = Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: s.broker, color: c})
	}
	return s
}

// awaitGroups waits until both colours are members of exactly the given groups.
func (s *subscribers) awaitGroups(what string, blue, green Groups) {
	s.t.Helper()
	for _, c := range sdk.Colors {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
		if err := s.runners[c].Ready(ctx); err != nil {
			s.t.Errorf("%s: %v", what, err)
		}
		cancel()
	}
	synctest.Wait()
	if b, g := s.broker.groupsWithColor(sdk.Blue), s.broker.groupsWithColor(sdk.Green); b != blue || g != green {
		s.t.Errorf("%s: blue runs %v, green %v; want %v and %v", what, b, g, blue, green)
	}
}

// checkNoTransitions checks that no process joins or leaves a group any more.
func (s *subscribers) checkNoTransitions(what string) {
	s.t.Helper()
	moves := func() int {
		s.broker.mu.Lock()
		defer s.broker.mu.Unlock()
		return s.broker.transitions
	}
	before := moves()
	time.Sleep(time.Minute)
	if n := moves() - before; n > 0 {
		s.t.Errorf("%s: %d joins and leaves after all were ready", what, n)
	}
}

// publishStages publishes the channel with other stages.
func (s *subscribers) publishStages(revision int64, blue, green sdk.Stage) {
	s.t.Helper()
	ch := activeChannel("a", blue, green, "stock")
	ch.Revision = revision
	doc, err := ch.Document()
	if err != nil {
		s.t.Fatal(err)
	}
	s.source.Put(sdk.ChannelDataID("a"), doc)
	synctest.Wait()
}

// During a whole release, every group always has a member.
func TestGroupsKeepAMemberDuringRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("idle", baseGroup|blueGroup, baseGroup|greenGroup)
		s.broker.mu.Lock()
		s.broker.joinDelay = 700 * time.Millisecond
		s.broker.mu.Unlock()
		s.publishStages(100, sdk.Full, sdk.Full)
		s.publishStages(101, sdk.Out, sdk.Full)
		if got := s.broker.groupsWithColor(sdk.Blue); !got.Has(sdk.Blue) {
			t.Errorf("blue runs %v while green joins; want its own group still", got)
		}
		s.awaitGroups("blue drained", 0, AllGroups)
		if blind := s.clients[sdk.Blue].State().Channels[0].Blind; len(blind) > 0 {
			t.Errorf("blue is behind: %v", blind)
		}
		s.publishStages(102, sdk.Consuming, sdk.Full)
		s.awaitGroups("blue opens", blueGroup, baseGroup|greenGroup)
		s.publishStages(103, sdk.Full, sdk.Full)
		s.awaitGroups("both", baseGroup|blueGroup, baseGroup|greenGroup)
		s.publishStages(104, sdk.Full, sdk.Out)
		s.awaitGroups("green drained", AllGroups, 0)
		if len(s.broker.orphanedGroups) > 0 {
			t.Errorf("%v had no member for a moment", s.broker.orphanedGroups)
		}
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
		if b, g := s.broker.groupsWithColor(sdk.Blue), s.broker.groupsWithColor(sdk.Green); b != 0 || g != 0 {
			t.Errorf("after the shutdown blue runs %v, green %v", b, g)
		}
	})
}

// Processes leave retired coloured groups although no other process runs them.
func TestRunnersLeaveRetiredGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, closed := openAndClosedHistories(t)
		prepared, err := closed.Prepare(sub)
		if err != nil {
			t.Fatal(err)
		}
		retired, err := prepared.Retire(sub)
		if err != nil {
			t.Fatal(err)
		}
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("open", baseGroup|blueGroup, baseGroup|greenGroup)
		s.publish(prepared)
		s.awaitGroups("closed, not empty yet", baseGroup|blueGroup, baseGroup|greenGroup)
		s.publish(retired)
		s.awaitGroups("retired", baseGroup, baseGroup)
		s.publish(prepared) // late
		s.awaitGroups("retired still", baseGroup, baseGroup)
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

// A colour without a successor stays in its groups and reports it.
func TestRunnerStaysWithoutReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("idle", baseGroup|blueGroup, baseGroup|greenGroup)
		s.shutDown(s.clients[sdk.Green])
		s.publishStages(100, sdk.Out, sdk.Full)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		if err := s.runners[sdk.Blue].Ready(ctx); err == nil {
			t.Error("blue has left although nobody runs its groups")
		}
		blind := s.clients[sdk.Blue].State().Channels[0].Blind
		if want := []sdk.Blocker{wiretext.GroupNotLeft.New("stock"), wiretext.GroupNotLeft.New("stock__blue")}; !slices.Equal(blind, want) {
			t.Errorf("behind %v, want %v", blind, want)
		}
		s.shutDown(s.clients[sdk.Blue])
	})
}

// A process is not ready while it joins a group that it no longer has to run, or leaves a group
// that it has to run again.
func TestRunnerFollowsRulesThatChangeDuringAJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("idle", baseGroup|blueGroup, baseGroup|greenGroup)
		s.publishStages(100, sdk.Out, sdk.Full)
		s.awaitGroups("blue drained", 0, AllGroups)
		s.broker.mu.Lock()
		s.broker.joinDelay = 10 * time.Second
		s.broker.mu.Unlock()
		s.publishStages(101, sdk.Full, sdk.Full)
		s.publishStages(102, sdk.Out, sdk.Full) // blue has begun to join
		if blind := s.clients[sdk.Blue].State().Channels[0].Blind; len(blind) == 0 {
			t.Error("blue follows the rules while it joins groups")
		}
		s.awaitGroups("blue drained again", 0, AllGroups)
		s.checkNoTransitions("blue drained again")

		s.publishStages(103, sdk.Full, sdk.Full)
		s.awaitGroups("both", baseGroup|blueGroup, baseGroup|greenGroup)
		s.broker.mu.Lock()
		s.broker.leaveDelay = 10 * time.Second
		s.broker.mu.Unlock()
		s.publishStages(104, sdk.Full, sdk.Out)
		time.Sleep(time.Second) // green leaves base
		s.publishStages(105, sdk.Full, sdk.Full)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := s.runners[sdk.Green].Ready(ctx); err == nil {
			t.Error("green is ready while it leaves the groups that it is to run")
		}
		s.awaitGroups("both again", baseGroup|blueGroup, baseGroup|greenGroup)
		s.checkNoTransitions("both again")
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

// A failed join is retried and logged once.
func TestFailedJoinIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSubscriberCluster(t)
		broker := &fakeBroker{members: map[string][]sdk.Caller{}, outageErr: ErrNoGroup}
		client := w.client(sdk.Neutral)
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: broker})
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		if err := r.Ready(ctx); !errors.Is(err, ErrNoGroup) { // the error contains the cause
			t.Errorf("got %v, want %v", err, ErrNoGroup)
		}
		if s := r.Status().Groups[0]; s.Joined || !errors.Is(s.Err, ErrNoGroup) {
			t.Errorf("got %+v, want why it is not joined", s)
		}
		broker.mu.Lock()
		broker.outageErr = nil
		broker.mu.Unlock()
		if err := r.Ready(t.Context()); err != nil {
			t.Error(err)
		}
		w.shutDown(client)
		if s := r.Status().Groups[0]; s.Joined || s.Stats != (MemberStats{Owned: 3}) {
			t.Errorf("got %+v, want the counts of what was", s)
		}
	})
}

// The runner reports a group that has messages but no member.
func TestRunnerSeesUnattendedGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, _ := openAndClosedHistories(t)
		w := newSubscriberCluster(t, idleChannel("a", "stock"))
		w.publish(open)
		broker := &fakeBroker{members: map[string][]sdk.Caller{}, backlog: 7}
		client := w.client(sdk.Green)
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: broker, color: sdk.Green})
		time.Sleep(time.Minute)
		synctest.Wait()
		for _, g := range r.Status().Groups {
			if want := g.Color == sdk.Blue; g.Unattended != want || g.Backlog != 7 {
				t.Errorf("%+v: unattended, want %t", g, want)
			}
		}
		if !w.log.contains("stock__blue") {
			t.Error("the log does not name the group")
		}
		w.shutDown(client)
	})
}

// Each group judges messages by the result of Owner.
func TestEachGroupAcceptsOnlyItsOwnMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, _ := openAndClosedHistories(t)
		w := newSubscriberCluster(t, idleChannel("a", "stock"))
		w.publish(open)
		client := w.client(sdk.Blue)
		c := &fakeDriver{broker: &fakeBroker{members: map[string][]sdk.Caller{}}, color: sdk.Blue, judges: map[string]Judge{}}
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, c)
		if err := r.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, m := range []struct {
			topic string
			stamp Stamp
			want  string
		}{
			{sub.Topic, open.Stamp("a:b:17"), "stock__blue"},
			{sub.Topic, open.Stamp("a:g:17"), ""}, // belongs to green's group
			{sub.Topic, Stamp{}, "stock"},
			{"elsewhere", open.Stamp("a:b:17"), "stock"},
		} {
			for group, judge := range c.judges {
				if own, err := judge(t.Context(), m.topic, m.stamp); own != (group == m.want) || err != nil {
					t.Errorf("%s of %+v: %t, %v; want it to be of %q", group, m.stamp, own, err, m.want)
				}
			}
		}
		w.shutDown(client)
	})
}

// A process that cannot follow the history is not ready for a release.
func TestRunnerReportsABrokenHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSubscriberCluster(t, activeChannel("a", sdk.Full, sdk.Full, "stock"))
		w.source.Put(catalog.Migrations, "epoch: many")
		client := w.client(sdk.Blue)
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: &fakeBroker{members: map[string][]sdk.Caller{}}, color: sdk.Blue})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := r.Ready(ctx); !errors.Is(err, ErrHistory) {
			t.Errorf("got %v, want %v", err, ErrHistory)
		}
		if blind := client.State().Channels[0].Blind; !slices.Contains(blind, wiretext.MigrationHistoryNotLoaded.New()) {
			t.Errorf("blind to %q", blind)
		}
		w.source.Put(catalog.Migrations, "")
		if err := r.Ready(t.Context()); err != nil {
			t.Error(err)
		}
		w.shutDown(client)
	})
}

// hangingDriver is a driver whose member of the base group does not leave before ctx ends.
type hangingDriver struct{ *fakeDriver }

type hangingMember struct{ Member }

func (h hangingDriver) Join(ctx context.Context, group string, judge Judge) (Member, error) {
	m, err := h.fakeDriver.Join(ctx, group, judge)
	if group == sub.Group && err == nil {
		m = hangingMember{m}
	}
	return m, err
}

func (m hangingMember) Leave(ctx context.Context) error {
	<-ctx.Done()
	_ = m.Member.Leave(ctx)
	return ctx.Err()
}

// A shutdown does not wait for a leave that started before it, and it leaves the other groups.
func TestShutdownDuringALeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, _ := openAndClosedHistories(t)
		w := newSubscriberCluster(t, idleChannel("a", "stock"))
		w.publish(open)
		broker := &fakeBroker{members: map[string][]sdk.Caller{"stock": {{Color: sdk.Green}}}} // so blue may leave
		client := w.client(sdk.Blue)
		r := Run(client, Follow(client), sub.Group, []string{sub.Topic}, hangingDriver{&fakeDriver{broker: broker, color: sdk.Blue}}, WithLeaveLimit(time.Hour))
		if err := r.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		s := &subscribers{subscriberCluster: w}
		s.publishStages(100, sdk.Out, sdk.Full)
		time.Sleep(time.Second) // the leave of base is in progress
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		begin := time.Now()
		if err := client.Shutdown(ctx); err == nil {
			t.Error("no error although a leave hung")
		}
		if took := time.Since(begin); took > 11*time.Second {
			t.Errorf("took %v", took)
		}
		synctest.Wait()
		if got := broker.groupsWithColor(sdk.Blue); got != 0 {
			t.Errorf("still in %v", got)
		}
	})
}

func TestBarredProcessLeavesItsGroupWithoutAReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &subscribers{subscriberCluster: newSubscriberCluster(t, idleChannel("a", "stock")), broker: &fakeBroker{members: map[string][]sdk.Caller{}}}
		client := s.startProcess(sdk.Identity{Service: "stock", Version: "v2"})
		defer func() { _ = client.Shutdown(context.Background()) }()
		Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: s.broker})
		for i, step := range []struct {
			barred []string
			want   Groups
		}{{[]string{"v3"}, GroupsOf(sdk.Neutral)}, {[]string{"v3", "v2"}, 0}, {nil, GroupsOf(sdk.Neutral)}} {
			ch := activeChannel("a", sdk.Out, sdk.Full, "stock")
			ch.Revision, ch.Barred = ch.Revision+int64(i+1), map[string][]string{"stock": step.barred}
			doc, err := ch.Document()
			if err != nil {
				t.Fatal(err)
			}
			s.source.Put(sdk.ChannelDataID("a"), doc)
			time.Sleep(time.Minute)
			if got := s.broker.groupsWithColor(sdk.Neutral); got != step.want {
				t.Errorf("with %q barred, the process runs %v, want %v", step.barred, got, step.want)
			}
		}
	})
}
