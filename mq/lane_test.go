package mq

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// historyWithLanes returns a history in which the group of lane f-1 owns the messages of the lanes f-1 and
// f-2. It also returns the next histories: both lanes have ended, and the group is retired.
func historyWithLanes(t *testing.T, h *History) (open, closed, retired *History) {
	t.Helper()
	allowed, err := h.WithLanes()
	if err != nil {
		t.Fatal(err)
	}
	if open, err = allowed.SetLanes(NewMark(), laneEntry("f-1", "f-1"), laneEntry("f-2", "f-1")); err != nil {
		t.Fatal(err)
	}
	if closed, err = open.SetLanes(NewMark()); err != nil {
		t.Fatal(err)
	}
	if retired, err = closed.RetireLane(sub.Group, "f-1"); err != nil {
		t.Fatal(err)
	}
	return open, closed, retired
}

// A lane can end just after the runner has decided to stay in its group.
func TestGroupOfEndedLaneIsKeptUntilItIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("idle", baseGroup|blueGroup, baseGroup|greenGroup)
		r, group := s.runners[sdk.Blue], &groupState{lane: "ended", member: &membership{}}
		if r.removeEndedLane(group) {
			t.Error("the group was removed while the process is still a member")
		}
		if group.member = nil; !r.removeEndedLane(group) {
			t.Error("the group was kept after the process has left it")
		}
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

func laneEntry(lane string, by ...string) Entry {
	return Entry{Service: "stock", Subscription: sub, Lane: lane, By: by}
}

func TestMessagesInLanes(t *testing.T) {
	colored, _ := openAndClosedHistories(t)
	open, closed, retired := historyWithLanes(t, colored)
	lane, blue := Ownership{Lane: "f-1"}, Ownership{Color: sdk.Blue}
	for _, c := range []struct {
		name string
		sent *History // history that the producer knew
		text string
		want Ownership
	}{
		{"before the lane", colored, "@f-1#7~a:b:1", blue},
		{"in the lane", open, "@f-1#7~a:b:1", lane},
		{"in the lane, without a colour", open, "@f-1#7", lane},
		{"in a lane that the other serves", open, "@f-2#7", lane},
		{"in a lane without a group", open, "@f-3#7~a:b:1", blue},
		{"in no lane", open, "#7~a:b:1", blue},
		{"after the lane", closed, "@f-1#7~a:b:1", blue},
		{"after the lane, without a colour", closed, "@f-1#7", Ownership{}},
	} {
		for _, reader := range []*History{closed, retired} {
			if got := Owner(reader, sub, c.sent.Stamp(c.text)); got != c.want {
				t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
			}
		}
	}
	for name, c := range map[string]struct {
		h    *History
		want int
	}{"before": {colored, 0}, "open": {open, 1}, "closed": {closed, 1}, "retired": {retired, 0}} {
		if got := c.h.Lanes(sub); len(got) != c.want {
			t.Errorf("%s: lanes %+v, want %d", name, got, c.want)
		}
	}
}

func TestSetLanes(t *testing.T) {
	start, err := ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := start.SetLanes(NewMark(), laneEntry("f-1", "f-1")); !errors.Is(err, ErrHistory) {
		t.Errorf("%v: readers who do not know lanes would take their messages", err)
	}
	open, closed, _ := historyWithLanes(t, start)
	if same, err := open.SetLanes(NewMark(), laneEntry("f-2", "f-1"), laneEntry("f-1", "f-1")); same != open || err != nil {
		t.Errorf("%+v, %v: want no epoch more for what is so already", same, err)
	}
	if _, err := open.RetireLane(sub.Group, "f-1"); !errors.Is(err, ErrHistory) {
		t.Errorf("%v: want a lane that gets messages refused", err)
	}
	if _, err := closed.RetireLane(sub.Group, "f-2"); !errors.Is(err, ErrHistory) {
		t.Errorf("%v: want a lane without a group refused", err)
	}
	other, err := open.SetLanes(NewMark(), laneEntry("f-1", "f-1"), laneEntry("f-2", "f-2", "f-1"))
	if err != nil || other.Epoch != open.Epoch+1 || len(other.Lanes(sub)) != 2 {
		t.Fatalf("%+v, %v: want a group for f-2", other, err)
	}
	doc, err := other.Document()
	if err != nil {
		t.Fatal(err)
	}
	read, err := ParseHistory(doc)
	if err != nil || !slices.EqualFunc(read.Lanes(sub), other.Lanes(sub), func(a, b Lane) bool { return a.Name == b.Name && slices.Equal(a.By, b.By) }) {
		t.Errorf("%v: not the same after a round trip:\n%s", err, doc)
	}
}

// laneRunners is the state of all processes that can run the group of f-1: those of the lane, of its
// parent, of blue and of green.
type laneRunners struct {
	members         [len(processKinds)]bool                    // current members of the group
	lastSeenMembers [len(processKinds)][len(processKinds)]bool // members that each process saw at its last check
}

var processKinds = [...]sdk.Caller{{Lane: "f-1"}, {Lane: "f-0"}, {Color: sdk.Blue}, {Color: sdk.Green}}

// liveProcesses contains the processes that exist. A colour that is not in it is drained.
type liveProcesses [len(processKinds)]bool

// expectedMembers returns the members that the group must have in the end.
func (c liveProcesses) expectedMembers() (members [len(processKinds)]bool) {
	for i := range 2 {
		if c[i] {
			members[i] = true
			return members
		}
	}
	return c
}

func listMembers(members [len(processKinds)]bool) (all []sdk.Caller) {
	for i, is := range members {
		if is {
			all = append(all, processKinds[i])
		}
	}
	return all
}

// nextStates returns every state that can follow when one process reads the members or acts on its last
// check.
func (s laneRunners) nextStates(c liveProcesses, hasty bool) (all []laneRunners) {
	l := Lane{Name: "f-1", By: []string{"f-1", "f-0"}}
	for i, self := range processKinds {
		if i < 2 && !c[i] {
			continue // there is no such process
		}
		if s.lastSeenMembers[i] != s.members {
			s2 := s
			s2.lastSeenMembers[i] = s.members
			all = append(all, s2)
		}
		wants := l.RunBy(self, c[i], listMembers(s.lastSeenMembers[i]))
		if wants && !s.members[i] || !wants && s.members[i] && (hasty || mayLeaveLaneGroup(self, listMembers(s.members))) {
			s2 := s
			s2.members[i] = wants
			all = append(all, s2)
		}
	}
	return all
}

// Processes of the lane, its parent and the colours start, stop or are drained, and the others
// notice it and act in any order. In the end the right processes run the group. The group is
// without a member only after a process has disappeared.
func TestLaneGroupEndsWithTheRightMembers(t *testing.T) {
	var all []liveProcesses
	for _, colors := range [][2]bool{{true, true}, {true, false}, {false, true}} {
		for i := range 4 {
			all = append(all, liveProcesses{i&1 != 0, i&2 != 0, colors[0], colors[1]})
		}
	}
	hastyOrphans := false
	for _, before := range all {
		for _, after := range all {
			if orphaned, wrong := exploreLaneRunners(before, after, false); orphaned || wrong != nil {
				t.Errorf("from %v to %v: without a member %t, in the end %v", before, after, orphaned, wrong)
			}
			if !hastyOrphans {
				hastyOrphans, _ = exploreLaneRunners(before, after, true)
			}
		}
	}
	if !hastyOrphans {
		t.Error("the model cannot fail: nobody waits for who comes after him, and the group always has a member")
	}
}

func exploreLaneRunners(before, after liveProcesses, hasty bool) (orphaned bool, wrong []sdk.Caller) {
	begin := laneRunners{members: before.expectedMembers()}
	vanished := false
	for i := range processKinds {
		begin.lastSeenMembers[i] = begin.members
		if i < 2 && begin.members[i] && !after[i] {
			begin.members[i], vanished = false, true
		}
	}
	seen, todo := map[laneRunners]bool{begin: true}, []laneRunners{begin}
	for len(todo) > 0 {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		orphaned = orphaned || !vanished && len(listMembers(s.members)) == 0
		next := s.nextStates(after, hasty)
		if len(next) == 0 && s.members != after.expectedMembers() {
			wrong = append(listMembers(s.members), sdk.Caller{})
		}
		for _, s2 := range next {
			if !seen[s2] {
				seen[s2] = true
				todo = append(todo, s2)
			}
		}
	}
	return orphaned, wrong
}

// A process in a lane runs only the lane's group. Without such a process the baseline runs it, and
// after the end of the lane no process does.
func TestLaneGroupMovesBetweenLaneAndBaseline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBlueGreenSubscribers(t)
		s.awaitGroups("before", baseGroup|blueGroup, baseGroup|greenGroup)
		colored, _ := openAndClosedHistories(t)
		open, closed, retired := historyWithLanes(t, colored)
		in := func(want ...sdk.Caller) {
			t.Helper()
			time.Sleep(3 * lanePollInterval)
			synctest.Wait()
			s.broker.mu.Lock()
			defer s.broker.mu.Unlock()
			got := slices.Clone(s.broker.members["stock__lane_f-1"])
			slices.SortFunc(got, func(a, b sdk.Caller) int { return int(a.Color) - int(b.Color) })
			if !slices.Equal(got, want) {
				t.Errorf("the lane's group is run by %+v, want %+v", got, want)
			}
			for group, members := range s.broker.members {
				if group != "stock__lane_f-1" && slices.ContainsFunc(members, func(m sdk.Caller) bool { return m.Lane != "" }) {
					t.Errorf("%s is run by a process of a lane", group)
				}
			}
		}
		blue, green, lane := sdk.Caller{Color: sdk.Blue}, sdk.Caller{Color: sdk.Green}, sdk.Caller{Lane: "f-1"}

		client, _ := s.startLaneProcess("f-1")
		in()
		s.publish(open)
		in(lane)
		s.shutDown(client)
		in(blue, green)
		s.publishStages(100, sdk.Out, sdk.Full)
		s.awaitGroups("blue drained", 0, AllGroups)
		in(green)
		client, runner := s.startLaneProcess("f-1")
		if err := runner.Ready(t.Context()); err != nil {
			t.Error(err)
		}
		in(lane)
		s.publish(closed)
		in(lane)
		s.publish(retired)
		in()
		if groups := runner.Status().Groups; len(groups) != len(allColors) || (runnerPart{runner}).Work(client.Rules().Channel("a"))[0].Starts != 3 {
			t.Errorf("%+v: want the lane forgotten, and its messages counted", groups)
		}
		if len(s.broker.orphanedGroups) > 2 { // one by the shutdown and one by the end
			t.Errorf("%v had no member for a moment", s.broker.orphanedGroups)
		}
		s.shutDown(client, s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

// startLaneProcess starts a process in a lane.
func (s *subscribers) startLaneProcess(name string) (*sdk.Client, *Runner) {
	s.t.Helper()
	client := s.startProcess(sdk.Identity{Service: "stock", Lane: name})
	return client, Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: s.broker, lane: name})
}
