package mq

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A runner reports its work for the certificate.
func TestRunnerReportsItsWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("idle", baseGroup|blueGroup, baseGroup|greenGroup)
		ch := s.clients[sdk.Blue].Rules().Channel("a")
		work := func() sdk.Work {
			list := (runnerPart{s.runners[sdk.Blue]}).Work(ch)
			if len(list) != 1 || list[0].Name != sub.Group {
				t.Fatalf("got %+v, want one entry for %s", list, sub.Group)
			}
			return list[0]
		}
		if w := work(); w.Drained || w.Running == 0 || w.Starts == 0 || w.Revision == 0 {
			t.Errorf("in groups: got %+v, want running work that is not drained", w)
		}
		s.publishStages(100, sdk.Full, sdk.Full)
		s.publishStages(101, sdk.Out, sdk.Full)
		s.awaitGroups("blue drained", 0, AllGroups)
		if w := work(); !w.Quiet() || w.Starts == 0 || w.Revision != 101 {
			t.Errorf("left in order: got %+v, want it quiet, and the starts kept", w)
		}
		if c, _ := new(s.clients[sdk.Blue].State()).Of("a"); len(c.Work) != 1 || !c.Work[0].Quiet() || c.Work[0].Kind != sdk.KindMQ {
			t.Errorf("the report says %+v", c.Work)
		}
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

// stuckMember is a member whose handler does not end.
type stuckMember struct{ running int64 }

func (s *stuckMember) Leave(context.Context) error { return errors.New("a handler still runs") }
func (s *stuckMember) Stats() MemberStats          { return MemberStats{Owned: 1, InFlight: s.running} }

// A handler that still runs after its membership has ended counts as work of this process.
func TestHandlerCountsAsWorkAfterLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		r := s.runners[sdk.Blue]
		s.awaitGroups("idle", baseGroup|blueGroup, baseGroup|greenGroup)
		m := &stuckMember{running: 1}
		r.mu.Lock()
		p := r.groups[sdk.Blue]
		before := p.member
		p.member = m
		r.mu.Unlock()
		if err := r.leaveGroup(t.Context(), p, m); err == nil {
			t.Error("leaving in the middle of a handler said nothing")
		}
		r.mu.Lock()
		late := len(p.departedBusyMembers)
		p.member = before
		r.mu.Unlock()
		if late != 1 {
			t.Fatalf("%d members are remembered, want the one whose handler runs", late)
		}
		ch := s.clients[sdk.Blue].Rules().Channel("a")
		running := (runnerPart{r}).Work(ch)[0].Running
		m.running = 0
		if got := (runnerPart{r}).Work(ch)[0].Running; got != running-1 {
			t.Errorf("got %d running after the handler's end, %d before", got, running)
		}
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

// failingDriver cannot join any group.
type failingDriver struct {
	Driver
	missingTopics []string
}

func (failingDriver) Join(context.Context, string, Judge) (Member, error) {
	return nil, errors.New("no broker")
}
func (d failingDriver) Describe() Subscriber { return Subscriber{MissingTopics: d.missingTopics} }

func TestGroupWithoutAnyTopicBlocksNoStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubscriberCluster(t, idleChannel("a", "stock"))
		client, driver := s.client(sdk.Blue), failingDriver{&fakeDriver{broker: &fakeBroker{}}, []string{"late"}}
		for want, topics := range map[string][]string{"": {"late"}, "mq: stock not joined, no broker": {"late", "orders"}} {
			r := Run(client, Follow(client), "stock", topics, driver)
			synctest.Wait()
			if got := r.blockers(client.Rules().Channel("a")); strings.Join(message.Strings(got), ", ") != want {
				t.Errorf("%q: got the blockers %q, want %q", topics, got, want)
			}
			if got := r.inventory().Groups["stock"].Topics; !got["late"].IsMissing || got["orders"].IsMissing {
				t.Errorf("got %+v, want only the topic late as missing", got)
			}
		}
		s.shutDown(client)
	})
}
