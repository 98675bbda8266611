package mq

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// variant describes a variant of the protocol that omits or changes a step. The zero variant is
// correct.
type variant struct {
	name string

	skipsPrepare        bool // coloured groups begin at the end of the queues when their member learns of them
	ignoresNewerEpoch   bool // a member judges a message of a newer epoch by the history that it has
	ignoresStamp        bool // a member judges by the history that it has and ignores the stamp
	decidesByStoreTime  bool // a member judges by the time at which the broker stored the message
	rewritesHistory     bool // the second publish removes the first one from the history
	hasMemberWithoutSDK bool // a member without the SDK may be in base at the migration
	retiresWithoutCheck bool // coloured groups are retired without a check that they are empty

	baseOwnsIdleLane bool // base owns a lane's messages while the lane has no process

	forgetsLaneEarly bool // the history forgets a lane although base has not read past its messages

	hasLane        bool // a lane and blue have a group; the second publish ends the lane
	changesChannel bool // the second publish moves the service to another channel instead of back to one group
	wantFaults     string
}

var sub = Subscription{Group: "stock", Topic: "orders"}

// histories returns the documents of the epochs 0, 1 and 2.
func (v variant) histories(t *testing.T) (list [lastEpoch + 1]*History) {
	first := Entry{Service: "stock", Subscription: sub, Channel: "a", From: 1}
	over := first
	over.To = 2
	entries := [][]Entry{nil, {first}, {over}}
	if v.hasLane {
		in := Entry{Service: "stock", Subscription: sub, Lane: "f-1", By: []string{"f-1"}, From: 1}
		out := in
		out.To = 2
		entries = [][]Entry{nil, {first, in}, {first, out}}
	}
	switch {
	case v.changesChannel:
		entries[2] = append(entries[2], Entry{Service: "stock", Subscription: sub, Channel: "b", From: 2})
	case v.rewritesHistory:
		entries[2] = nil
	}
	for i := range list {
		h := &History{APIVersion: sdk.APIVersion, Requires: []string{featureLanes}, Epoch: int64(i), Marks: []string{"aaaaaaaa", "bbbbbbbb"}[:i], Entries: entries[i]}
		if err := h.buildIndex(); err != nil {
			t.Fatal(err)
		}
		if i > 0 && !v.rewritesHistory {
			if err := h.follows(list[i-1]); err != nil {
				t.Fatal(err)
			}
		}
		list[i] = h
	}
	return list
}

// historyWithoutLane returns the last of the histories after the lane was forgotten.
func (v variant) historyWithoutLane(t *testing.T) *History {
	last := v.histories(t)[lastEpoch]
	if !v.hasLane {
		return last
	}
	retired, err := last.RetireLane(sub.Group, "f-1")
	if err != nil {
		t.Fatal(err)
	}
	h, err := retired.ForgetLanes(retired.Entries...)
	if err != nil || len(h.Entries) != 1 {
		t.Fatalf("%+v, %v: want the lane forgotten", h, err)
	}
	return h
}

var encodedDecisions = [...]string{sdk.Blue: "a:b:1~b:g:1", sdk.Green: "a:g:1~b:b:1", laneGroupIndex: "@f-1#4711~a:b:1"}

// hasGroup reports whether the group g exists in addition to base.
func (v variant) hasGroup(g int) bool {
	return g == int(sdk.Blue) || v.hasLane && g == laneGroupIndex || !v.hasLane && g == int(sdk.Green)
}

// endsGroup reports whether the second publish ends the group.
func (v variant) endsGroup(g int) bool { return v.hasGroup(g) && (!v.hasLane || g == laneGroupIndex) }

func groupIndex(o Ownership) int {
	if o.Lane != "" {
		return laneGroupIndex
	}
	return int(o.Color)
}

func (x *explorer) owner(s state, g, i int, stored uint8) Ownership {
	known := s.memberEpochs[g]
	epoch := s.msgs[i].epoch
	switch {
	case x.variant.ignoresStamp:
		epoch = known
	case x.variant.decidesByStoreTime:
		epoch = min(stored, known)
	case x.variant.ignoresNewerEpoch:
		epoch = min(epoch, known)
	}
	h := x.histories[known]
	if s.isLaneForgotten && known == lastEpoch {
		h = x.historyWithoutLane
	}
	o := Owner(h, sub, x.histories[epoch].Stamp(encodedDecisions[s.msgs[i].color]))
	if x.variant.baseOwnsIdleLane && s.laneHasNoProcess {
		o.Lane = ""
	}
	return o
}

func TestEveryMessageHasOneOwnerInTheModel(t *testing.T) {
	tier.Slow(t)
	for _, v := range []variant{
		{name: "handover and back"},
		{name: "handover and another channel", changesChannel: true},
		{name: "no prepare", skipsPrepare: true, wantFaults: "lost"},
		{name: "no fence", ignoresNewerEpoch: true, wantFaults: "lost, two owners"},
		{name: "by the rule of the moment", ignoresStamp: true, wantFaults: "lost, two owners"},
		{name: "by the time of storing", decidesByStoreTime: true, wantFaults: "lost, two owners"},
		{name: "history edited", rewritesHistory: true, wantFaults: "lost, two owners"},
		{name: "old binary in base", hasMemberWithoutSDK: true, wantFaults: "two owners"},
		{name: "retired too early", retiresWithoutCheck: true, wantFaults: "lost"},
		{name: "lane, and its end", hasLane: true},
		{name: "lane, no prepare", hasLane: true, skipsPrepare: true, wantFaults: "lost"},
		{name: "lane, no fence", hasLane: true, ignoresNewerEpoch: true, wantFaults: "lost, two owners"},
		{name: "lane, by the rule of the moment", hasLane: true, ignoresStamp: true, wantFaults: "lost, two owners"},
		{name: "lane, by who is there", hasLane: true, baseOwnsIdleLane: true, wantFaults: "lost, two owners"},
		{name: "lane, old binary in base", hasLane: true, hasMemberWithoutSDK: true, wantFaults: "two owners"},
		{name: "lane, forgotten too early", hasLane: true, forgetsLaneEarly: true, wantFaults: "two owners"},
		{name: "lane, retired too early", hasLane: true, retiresWithoutCheck: true, wantFaults: "lost"},
	} {
		t.Run(v.name, func(t *testing.T) {
			what := sentMessages{[messageCount]sdk.Color{sdk.Blue, sdk.Green}, [messageCount]uint8{0, 0}}
			switch {
			case v.hasLane && v.wantFaults == "":
				what.color[1] = laneGroupIndex
			case v.hasLane: // finds the fault sooner
				what.color = [messageCount]sdk.Color{laneGroupIndex, laneGroupIndex}
			}
			x := explore(t, v, what)
			if got := x.result(); got != v.wantFaults {
				t.Errorf("%d states: found %q, want %q", len(x.visitedStates), got, v.wantFaults)
			}
			t.Logf("%s: %d states", v.name, len(x.visitedStates))
		})
	}
}
