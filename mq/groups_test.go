package mq

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	baseGroup  = Groups(1 << sdk.Neutral)
	blueGroup  = Groups(1 << sdk.Blue)
	greenGroup = Groups(1 << sdk.Green)
)

// openAndClosedHistories returns a history in which the subscription is open, and the next one, in which it is
// closed again.
func openAndClosedHistories(t *testing.T) (open, closed *History) {
	t.Helper()
	e := Entry{Service: "stock", Subscription: sub, Channel: "a", From: 1}
	ended := e
	ended.To = 2
	open = &History{APIVersion: sdk.APIVersion, Epoch: 1, Marks: []string{"aaaaaaaa"}, Entries: []Entry{e}}
	closed = &History{APIVersion: sdk.APIVersion, Epoch: 2, Marks: []string{"aaaaaaaa", "bbbbbbbb"}, Entries: []Entry{ended}}
	for _, h := range []*History{open, closed} {
		if err := h.buildIndex(); err != nil {
			t.Fatal(err)
		}
	}
	return open, closed
}

func newCaller(c sdk.Color) sdk.Caller { return sdk.Caller{Service: "stock", Color: c} }

func TestGroupsToRun(t *testing.T) {
	open, closed := openAndClosedHistories(t)
	never := &History{}
	drained := newRules(activeChannel("a", sdk.Registered, sdk.Full, "stock"))
	opening := newRules(activeChannel("a", sdk.Consuming, sdk.Full, "stock"))
	mirror := newRules(activeChannel("a", sdk.Full, sdk.Out, "stock"))
	quiet := newRules(idleChannel("a", "stock"))
	elsewhere := newRules(activeChannel("b", sdk.Out, sdk.Full, "mail"))
	unread := sdk.NewRules(sdk.NotLoaded, sdk.Index{}, nil)
	assumed := sdk.NewRules(sdk.Assumed, sdk.Index{}, nil)
	for _, c := range []struct {
		name        string
		rules       *sdk.Rules
		history     *History
		prepared    bool
		blue, green Groups
	}{
		{"idle", quiet, open, false, baseGroup | blueGroup, baseGroup | greenGroup},
		{"active elsewhere", elsewhere, open, false, baseGroup | blueGroup, baseGroup | greenGroup},
		{"no rules", assumed, open, false, baseGroup | blueGroup, baseGroup | greenGroup},
		{"rules not read", unread, open, true, 0, 0},
		{"blue drained", drained, open, false, 0, AllGroups},
		{"blue opens", opening, open, false, blueGroup, baseGroup | greenGroup},
		{"green out", mirror, open, false, AllGroups, 0},
		{"idle, one group", quiet, never, false, baseGroup, baseGroup},
		{"idle, prepared", quiet, never, true, baseGroup | blueGroup, baseGroup | greenGroup},
		{"blue drained, one group", drained, never, false, 0, baseGroup},
		{"blue opens, one group", opening, never, false, 0, baseGroup},
		{"blue drained, prepared", drained, never, true, 0, AllGroups},
		{"went back, not empty yet", quiet, closed, true, baseGroup | blueGroup, baseGroup | greenGroup},
		{"went back, retired", quiet, closed, false, baseGroup, baseGroup},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := *c.history
			if c.prepared {
				h.Prepared = []Subscription{sub}
			}
			for color, want := range map[sdk.Color]Groups{sdk.Blue: c.blue, sdk.Green: c.green, sdk.Neutral: baseGroup} {
				if got := GroupsToRun(c.rules, newCaller(color), &h, sub); got != want {
					t.Errorf("%v: got %v, want %v", color, got, want)
				}
			}
			if got := GroupsToRun(c.rules, sdk.Caller{Service: "stock", Lane: "f-1"}, &h, sub); got != 0 {
				t.Errorf("in a lane: got %v, want none", got)
			}
		})
	}
}

// allValidRules returns the rules for every valid pair of stages and for the idle channel.
func allValidRules() (list []*sdk.Rules, names []string) {
	list, names = append(list, newRules(idleChannel("a", "stock"))), append(names, "idle")
	for _, b := range stages {
		for _, g := range stages {
			if b == sdk.Full || g == sdk.Full {
				list, names = append(list, newRules(activeChannel("a", b, g, "stock"))), append(names, fmt.Sprintf("%v/%v", b, g))
			}
		}
	}
	return list, names
}

// At every stage each group is run: a coloured group by exactly one colour, and the base group only
// by colours at full. A colour below consuming runs no group.
func TestGroupsToRunAtEveryStage(t *testing.T) {
	open, _ := openAndClosedHistories(t)
	list, names := allValidRules()
	for i, rules := range list {
		runs := map[sdk.Color]Groups{}
		for _, c := range sdk.Colors {
			runs[c] = GroupsToRun(rules, newCaller(c), open, sub)
			active, stage := rules.ActiveChannel("stock") != nil, rules.StageOf("stock", c)
			switch {
			case active && stage < sdk.Consuming && runs[c] != 0:
				t.Errorf("%s: %v runs %v below consuming", names[i], c, runs[c])
			case runs[c].Has(sdk.Neutral) != (!active || stage == sdk.Full):
				t.Errorf("%s: %v runs %v", names[i], c, runs[c])
			case runs[c].Has(c) != (!active || stage >= sdk.Consuming):
				t.Errorf("%s: %v runs %v", names[i], c, runs[c])
			}
		}
		if all := runs[sdk.Blue] | runs[sdk.Green]; all != AllGroups {
			t.Errorf("%s: together they run %v", names[i], all)
		}
		if both := runs[sdk.Blue] & runs[sdk.Green]; both&^baseGroup != 0 {
			t.Errorf("%s: both run %v", names[i], both)
		}
	}
}

// process is one process of a model that has two processes of each colour.
type process struct {
	color                             sdk.Color
	hasNewRules                       bool // has the newest rules
	joinedGroups, groupsUnderOldRules Groups
	groupsUnderNewRules               Groups
}

func (p process) wantedGroups() Groups {
	if p.hasNewRules {
		return p.groupsUnderNewRules
	}
	return p.groupsUnderOldRules
}

type processSet [4]process

func (w processSet) joinedGroups() (all Groups) {
	for _, p := range w {
		all |= p.joinedGroups
	}
	return all
}

// nextStates returns every state that one step of one process leads to. In a step, a process receives the
// rules, or joins or leaves one group.
func (w processSet) nextStates(leave func(w processSet, i int) Groups) (list []processSet) {
	for i, p := range w {
		if !p.hasNewRules {
			w2 := w
			w2[i].hasNewRules = true
			list = append(list, w2)
		}
		for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
			one := GroupsOf(c)
			switch {
			case p.wantedGroups()&^p.joinedGroups&one != 0:
				w2 := w
				w2[i].joinedGroups |= one
				list = append(list, w2)
			case leave(w, i)&one != 0:
				w2 := w
				w2[i].joinedGroups &^= one
				list = append(list, w2)
			}
		}
	}
	return list
}

func leaveAfterSuccessor(w processSet, i int) Groups {
	var others []Running
	for j, o := range w {
		if j != i {
			others = append(others, Running{o.color, o.joinedGroups})
		}
	}
	return MayLeave(w[i].color, w[i].joinedGroups, w[i].wantedGroups(), others)
}

// leaveImmediately leaves a group without waiting for a successor.
func leaveImmediately(w processSet, i int) Groups { return w[i].joinedGroups &^ w[i].wantedGroups() }

// explorationResult is the result of all interleavings of a change.
type explorationResult struct{ hasOrphanedGroup, isStuck bool }

func exploreChange(before, after colorGroups, leave func(w processSet, i int) Groups) (x explorationResult) {
	var begin processSet
	for i := range begin {
		c := sdk.Colors[i%2]
		begin[i] = process{color: c, joinedGroups: before[c], groupsUnderOldRules: before[c], groupsUnderNewRules: after[c]}
	}
	seen, todo := map[processSet]bool{begin: true}, []processSet{begin}
	for len(todo) > 0 {
		w := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if begin.joinedGroups()&^w.joinedGroups() != 0 {
			x.hasOrphanedGroup = true
			continue
		}
		next := w.nextStates(leave)
		for _, w2 := range next {
			if !seen[w2] {
				seen[w2] = true
				todo = append(todo, w2)
			}
		}
		for _, p := range w {
			if len(next) == 0 && p.joinedGroups != p.groupsUnderNewRules {
				x.isStuck = true
			}
		}
	}
	return x
}

// colorGroups contains the groups that each colour must run.
type colorGroups map[sdk.Color]Groups

// For every change between two pairs of stages, and in every order in which the processes receive
// the rules and act: each group always has a member, and in the end each process runs the groups
// that it must run.
func TestMayLeaveKeepsEveryGroupRunning(t *testing.T) {
	open, _ := openAndClosedHistories(t)
	list, names := allValidRules()
	toRun := func(rules *sdk.Rules) colorGroups {
		return colorGroups{sdk.Blue: GroupsToRun(rules, newCaller(sdk.Blue), open, sub), sdk.Green: GroupsToRun(rules, newCaller(sdk.Green), open, sub)}
	}
	hastyOrphans := false
	for i, before := range list {
		for j, after := range list {
			change := names[i] + " to " + names[j]
			if got := exploreChange(toRun(before), toRun(after), leaveAfterSuccessor); got != (explorationResult{}) {
				t.Errorf("%s: %+v", change, got)
			}
			hastyOrphans = hastyOrphans || exploreChange(toRun(before), toRun(after), leaveImmediately).hasOrphanedGroup
		}
	}
	if !hastyOrphans {
		t.Error("the model cannot fail: no change orphans a group although processes leave at once")
	}
}

func TestMayLeave(t *testing.T) {
	for _, c := range []struct {
		name        string
		runs, toRun Groups
		others      []Running
		want        Groups
	}{
		{"nobody there", baseGroup | blueGroup, 0, nil, 0},
		{"its own colour only", baseGroup | blueGroup, 0, []Running{{sdk.Blue, baseGroup | blueGroup}}, 0},
		{"the other has not joined", baseGroup | blueGroup, 0, []Running{{sdk.Green, baseGroup | greenGroup}}, baseGroup},
		{"the other has joined", baseGroup | blueGroup, 0, []Running{{sdk.Green, AllGroups}}, baseGroup | blueGroup},
		{"one without a colour has base", baseGroup | blueGroup, 0, []Running{{sdk.Neutral, baseGroup}}, baseGroup},
		{"nothing to leave", baseGroup | blueGroup, baseGroup | blueGroup, []Running{{sdk.Green, AllGroups}}, 0},
		{"to join as well", baseGroup, blueGroup, []Running{{sdk.Green, AllGroups}}, baseGroup},
	} {
		if got := MayLeave(sdk.Blue, c.runs, c.toRun, c.others); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestGroupsString(t *testing.T) {
	for g, want := range map[Groups]string{0: "none", baseGroup: "base", AllGroups: "base+blue+green", greenGroup: "green", baseGroup | greenGroup: "base+green"} {
		if got := g.String(); got != want {
			t.Errorf("%d: got %q, want %q", g, got, want)
		}
	}
}
