package mq

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The model has two producers, two queues, a base group and two more groups with one member each.
// These are the coloured groups, or those of blue and of a lane. The operator makes one migration
// and one change after it. The explorer visits all interleavings of their steps within a [scope].
// It calls the real [Owner].
//
// In every state, no message may have been handled by two groups. In every final state, all
// messages must have been handled.

const (
	producerCount  = 2
	queueCount     = 2
	groupCount     = 4 // by sdk.Color, Neutral is base; and laneGroupIndex
	laneGroupIndex = 3 // the group of a lane
	messageCount   = 2
	lastEpoch      = 2
)

// The places of a message.
const (
	messageUnsent uint8 = iota
	messageScheduled
	messageQueued
	messageNeverSent // outside the scope: it is not sent
)

// explorationLimits limits the events of one exploration.
type explorationLimits struct{ messages, crashes, failures uint8 }

// limitsToExplore returns the explorations of a run. The long run covers all steps together, with millions
// of states. The short run covers the steps of two messages in one queue, and crashes and failed
// handlers with one message.
func limitsToExplore() []explorationLimits {
	return soak.Pick([]explorationLimits{{messages: 2}, {messages: 1, crashes: 1, failures: 1}}, []explorationLimits{{messages: 2, crashes: 1, failures: 1}})
}

type modelMessage struct {
	state, epoch, epochWhenStored, color, queue, offset uint8 // stored: the epoch published when the broker stored it
}

type state struct {
	publishedEpoch      uint8
	isPrepared          bool
	hasMemberWithoutSDK bool // a consumer without the SDK is a member of base
	isRetired           bool
	isLaneForgotten     bool                 // the history has forgotten the lane that has ended
	laneHasNoProcess    bool                 // the lane no longer has its own process
	producerEpochs      [producerCount]uint8 // newest epoch known
	memberEpochs        [groupCount]uint8
	hasGroupStarted     [groupCount]bool
	msgs                [messageCount]modelMessage
	queueLengths        [queueCount]uint8
	readOffsets         [groupCount][queueCount]uint8 // next offset of the member; a crash may set it back to any earlier one
	startOffsets        [groupCount][queueCount]uint8
	pendingRetries      [groupCount]uint8 // messages to be retried, as bits
	retryStoreEpochs    [groupCount][messageCount]uint8
	handlingGroups      [messageCount]uint8 // groups that handled the message, as bits
	crashes             uint8
	failures            uint8
}

type explorer struct {
	t                  *testing.T
	variant            variant
	sentMessages       sentMessages
	histories          [lastEpoch + 1]*History
	historyWithoutLane *History // the last history without the lane
	visitedStates      map[state]struct{}
	pendingStates      []state
	foundFaults        map[string]bool // "lost" or "two owners"
}

// sentMessages contains the colour and the queue of each message.
type sentMessages struct {
	color [messageCount]sdk.Color
	queue [messageCount]uint8
}

func explore(t *testing.T, v variant, what sentMessages) *explorer {
	x := &explorer{t: t, variant: v, sentMessages: what, histories: v.histories(t), historyWithoutLane: v.historyWithoutLane(t), visitedStates: map[state]struct{}{}, foundFaults: map[string]bool{}}
	for _, sc := range limitsToExplore() {
		begin := state{crashes: sc.crashes, failures: sc.failures, hasMemberWithoutSDK: v.hasMemberWithoutSDK}
		begin.hasGroupStarted[sdk.Neutral] = true
		for i := int(sc.messages); i < messageCount; i++ {
			begin.msgs[i].state = messageNeverSent
		}
		x.visit(begin)
		for len(x.pendingStates) > 0 && !x.hasFoundAllFaults() {
			s := x.pendingStates[len(x.pendingStates)-1]
			x.pendingStates = x.pendingStates[:len(x.pendingStates)-1]
			if x.visitSuccessors(s) == 0 {
				x.checkFinalState(s)
			}
		}
	}
	return x
}

// hasFoundAllFaults reports whether a wrong variant has shown all expected faults.
func (x *explorer) hasFoundAllFaults() bool {
	return x.variant.wantFaults != "" && x.variant.wantFaults == x.result()
}

// result returns the names of the faults that were found.
func (x *explorer) result() string {
	var got []string
	for _, what := range []string{"lost", "two owners"} {
		if x.foundFaults[what] {
			got = append(got, what)
		}
	}
	return strings.Join(got, ", ")
}

func (x *explorer) visit(s state) int {
	if _, ok := x.visitedStates[s]; ok {
		return 1
	}
	x.visitedStates[s] = struct{}{}
	for _, by := range s.handlingGroups {
		if by&(by-1) != 0 {
			x.foundFaults["two owners"] = true
			return 1 // the following states show nothing new
		}
	}
	x.pendingStates = append(x.pendingStates, s)
	return 1
}

func (x *explorer) checkFinalState(s state) {
	for i, by := range s.handlingGroups {
		if by == 0 && s.msgs[i].state != messageNeverSent {
			x.foundFaults["lost"] = true
		}
	}
}

// visitSuccessors visits every state that can follow and returns their number.
func (x *explorer) visitSuccessors(s state) (n int) {
	n += x.stepOperator(s)
	if x.variant.baseOwnsIdleLane && !s.laneHasNoProcess {
		s2 := s
		s2.laneHasNoProcess = true
		n += x.visit(s2)
	}
	n += x.forgetLane(s)
	for p := range s.producerEpochs {
		if s.producerEpochs[p] < s.publishedEpoch {
			s2 := s
			s2.producerEpochs[p] = s.publishedEpoch
			n += x.visit(s2)
		}
	}
	for i := range s.msgs {
		n += x.send(s, i)
	}
	for g := range s.readOffsets {
		n += x.consume(s, g)
	}
	return n
}

// stepOperator is the operator: prepare, commit, the change after it, retire.
func (x *explorer) stepOperator(s state) (n int) {
	if s.hasMemberWithoutSDK {
		s2 := s
		s2.hasMemberWithoutSDK = false
		n += x.visit(s2)
	}
	if !s.isPrepared && !x.variant.skipsPrepare {
		s2 := s
		s2.isPrepared = true
		for g := range s.readOffsets {
			if x.variant.hasGroup(g) {
				s2.hasGroupStarted[g], s2.readOffsets[g], s2.startOffsets[g] = true, s.queueLengths, s.queueLengths
			}
		}
		n += x.visit(s2)
	}
	if s.publishedEpoch < lastEpoch && (s.isPrepared || x.variant.skipsPrepare) && (!s.hasMemberWithoutSDK || x.variant.hasMemberWithoutSDK) {
		s2 := s
		s2.publishedEpoch++
		n += x.visit(s2)
	}
	if s.publishedEpoch == lastEpoch && !s.isRetired && !x.variant.changesChannel && (x.variant.retiresWithoutCheck || s.areEndingGroupsEmpty(x.variant)) {
		s2 := s
		s2.isRetired = true
		n += x.visit(s2)
	}
	return n
}

// forgetLane is the operator's step after the end of a lane.
func (x *explorer) forgetLane(s state) int {
	if !x.variant.hasLane || !s.isRetired || s.isLaneForgotten {
		return 0
	}
	for g := range s.readOffsets {
		if x.variant.hasGroup(g) && !x.variant.endsGroup(g) || g == int(sdk.Neutral) {
			if s.readOffsets[g] != s.queueLengths && !x.variant.forgetsLaneEarly {
				return 0
			}
			s.startOffsets[g] = s.readOffsets[g] // the committed offset, as the broker returns it
		}
	}
	s.isLaneForgotten = true
	return x.visit(s)
}

// areEndingGroupsEmpty reports whether the groups that end can no longer get messages.
func (s *state) areEndingGroupsEmpty(v variant) bool {
	for _, known := range s.producerEpochs {
		if known < lastEpoch {
			return false
		}
	}
	for _, m := range s.msgs {
		if m.state == messageScheduled {
			return false
		}
	}
	for g := range s.readOffsets {
		if v.endsGroup(g) && (s.readOffsets[g] != s.queueLengths || s.pendingRetries[g] != 0) {
			return false
		}
	}
	return true
}

// send is a step of a producer, or the broker's delivery of a scheduled message.
func (x *explorer) send(s state, i int) (n int) {
	m := s.msgs[i]
	switch m.state {
	case messageUnsent:
		m.epoch, m.color, m.queue = s.producerEpochs[i%producerCount], uint8(x.sentMessages.color[i]), x.sentMessages.queue[i]
		later := s
		later.msgs[i] = m
		later.msgs[i].state = messageScheduled
		return x.visit(later) + x.visit(x.store(s, i, m))
	case messageScheduled:
		return x.visit(x.store(s, i, m))
	}
	return n
}

func (x *explorer) store(s state, i int, m modelMessage) state {
	m.state, m.offset = messageQueued, s.queueLengths[m.queue]
	if x.variant.decidesByStoreTime {
		m.epochWhenStored = s.publishedEpoch
	}
	s.msgs[i] = m
	s.queueLengths[m.queue]++
	return s
}

// consume is a step of the member of one group.
func (x *explorer) consume(s state, g int) (n int) {
	if s.memberEpochs[g] < s.publishedEpoch {
		s2 := s
		s2.updateHistory(x.variant, g)
		n += x.visit(s2)
	}
	if !s.hasGroupStarted[g] || s.isRetired && x.variant.endsGroup(g) {
		return n
	}
	for q := range s.queueLengths {
		if s.readOffsets[g][q] == s.queueLengths[q] {
			continue
		}
		for i, m := range s.msgs {
			if m.state == messageQueued && int(m.queue) == q && m.offset == s.readOffsets[g][q] {
				s2 := s
				s2.readOffsets[g][q]++
				n += x.handleOrSkipMessage(s2, g, i, m.epochWhenStored)
			}
		}
	}
	for i := range s.msgs {
		if s.pendingRetries[g]&(1<<i) != 0 {
			s2 := s
			s2.pendingRetries[g] &^= 1 << i
			n += x.handleOrSkipMessage(s2, g, i, s.retryStoreEpochs[g][i])
		}
	}
	return n + x.crash(s, g)
}

// crash sets a member back to any offset that it may have committed, and to the oldest history.
func (x *explorer) crash(s state, g int) (n int) {
	if s.crashes == 0 {
		return 0
	}
	s.crashes--
	s.memberEpochs[g] = 0
	for q := range s.readOffsets[g] {
		for at := s.startOffsets[g][q]; at < s.readOffsets[g][q]; at++ {
			s2 := s
			s2.readOffsets[g][q] = at
			n += x.visit(s2)
		}
	}
	return n
}

// updateHistory updates a member to the newest history.
func (s *state) updateHistory(v variant, g int) {
	s.memberEpochs[g] = s.publishedEpoch
	if v.skipsPrepare && v.hasGroup(g) && !s.hasGroupStarted[g] {
		s.hasGroupStarted[g], s.readOffsets[g], s.startOffsets[g] = true, s.queueLengths, s.queueLengths
	}
}

// handleOrSkipMessage is the step in which a member decides about a message that it has read.
func (x *explorer) handleOrSkipMessage(s state, g, i int, stored uint8) (n int) {
	owner := x.owner(s, g, i, stored)
	if owner.Ahead {
		s.updateHistory(x.variant, g) // the member holds the message until it has read the history again
		owner = x.owner(s, g, i, stored)
	}
	if s.hasMemberWithoutSDK && g == int(sdk.Neutral) {
		old := s
		old.handlingGroups[i] |= 1 << g
		n += x.visit(old)
	}
	if groupIndex(owner) != g {
		return n + x.visit(s)
	}
	if s.failures > 0 {
		again := s
		again.failures--
		again.pendingRetries[g] |= 1 << i
		if x.variant.decidesByStoreTime {
			again.retryStoreEpochs[g][i] = s.publishedEpoch
		}
		n += x.visit(again)
	}
	s.handlingGroups[i] |= 1 << g
	return n + x.visit(s)
}
