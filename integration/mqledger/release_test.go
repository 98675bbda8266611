package mqledger_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (w *testSubscriber) publishZeroShare(out sdk.Color, stage sdk.Stage) {
	w.t.Helper()
	w.publishChannel(func(ch *sdk.Channel) {
		ch.State = sdk.Active
		ch.Share = sdk.Both(0).With(out.Other(), 100)
		ch.Stage = sdk.Both(sdk.Full).With(out, stage)
	})
}

func (w *testSubscriber) publishEqualShares() {
	w.t.Helper()
	w.publishChannel(func(ch *sdk.Channel) { ch.State, ch.Share, ch.Stage = sdk.Active, sdk.Both(50), sdk.Both(sdk.Full) })
}

// drainColor drains a colour. It calls meanwhile before it waits for the nodes.
func (w *testSubscriber) drainColor(c sdk.Color, meanwhile func()) {
	w.t.Helper()
	w.publishZeroShare(c, sdk.Full)
	w.publishZeroShare(c, sdk.Registered)
	if meanwhile != nil {
		meanwhile()
	}
	w.awaitNodesReady()
	w.drainedPeriods = append(w.drainedPeriods, drainedPeriod{color: c, startTime: time.Now()})
	w.publishZeroShare(c, sdk.Out)
	w.awaitMoreMessages()
}

// awaitMoreMessages waits until a number of further messages have been handled.
func (w *testSubscriber) awaitMoreMessages() {
	w.t.Helper()
	const some = 50
	before := w.handledCount()
	eventually.True(w.t, fmt.Sprintf("%d more messages are handled", some), func() bool { return w.handledCount() >= before+some })
}

// resumeDrainedColor returns the colour that was drained last to stage consuming.
func (w *testSubscriber) resumeDrainedColor() {
	w.t.Helper()
	last := &w.drainedPeriods[len(w.drainedPeriods)-1]
	w.publishZeroShare(last.color, sdk.Registered)
	w.awaitNodesReady()
	last.endTime = time.Now()
	w.publishZeroShare(last.color, sdk.Consuming)
}

// reopenDrainedColor returns the colour that was drained last to full service.
func (w *testSubscriber) reopenDrainedColor() {
	w.t.Helper()
	w.resumeDrainedColor()
	w.awaitNodesReady()
	w.publishEqualShares()
	w.awaitNodesReady()
}

// rampDrainedColor is reopenDrainedColor with a base group that follows the share. It calls halfway at 50 %.
func (w *testSubscriber) rampDrainedColor(halfway func()) {
	w.t.Helper()
	w.resumeDrainedColor()
	c := w.drainedPeriods[len(w.drainedPeriods)-1].color
	for _, percent := range []int{5, 50, 100} {
		w.publishChannel(func(ch *sdk.Channel) {
			ch.Share, ch.WorkRamp = sdk.Both(100-percent).With(c, percent), &sdk.WorkRamp{Color: c, Groups: []string{serviceName + "/" + ordersSubscription.Group}}
		})
		if w.awaitNodesReady(); percent == 50 {
			halfway()
		}
		w.awaitMoreMessages()
	}
	w.publishChannel(func(ch *sdk.Channel) { ch.Share, ch.Stage, ch.WorkRamp = sdk.Both(50), sdk.Both(sdk.Full), nil })
	w.awaitNodesReady()
}

// abortChangesAndFinish aborts two changes directly after their start, and ends the release.
func (w *testSubscriber) abortChangesAndFinish(c sdk.Color) {
	w.t.Helper()
	w.publishZeroShare(c, sdk.Registered)
	w.publishEqualShares()
	w.drainColor(c, nil)
	w.resumeDrainedColor()
	w.laggingNode.client.WaitFor(w.t.Context(), channelName, w.channel.Revision) // it has started to join its groups
	w.drainColor(c, nil)
	w.reopenDrainedColor()
	w.publishChannel(func(ch *sdk.Channel) { ch.State = sdk.Idle })
	w.awaitNodesReady()
	w.publishEqualShares()
	w.awaitNodesReady()
}

// addQueues adds queues to the topic, and starts a producer that finds them immediately.
func (w *testSubscriber) addQueues() {
	w.t.Helper()
	mustSucceed(w.t, w.broker.setQueueCount(ordersSubscription.Topic, 2*initialQueueCount))
	w.load.startSDKProducer(w.t, "late")
}

// restartBrokerDuringDrain drains green while the broker is restarted.
func (w *testSubscriber) restartBrokerDuringDrain(clean bool) {
	w.t.Helper()
	w.drainColor(sdk.Green, func() {
		w.runAsRedeliveryCause(causeBrokerRestart, func() {
			mustSucceed(w.t, w.broker.restart(clean))
			w.awaitNodesReady() // some queues are read again only when blue has joined
		})
		w.brokerRestartCount++
	})
	w.reopenDrainedColor()
}

// runReleaseRound performs a release with all disturbances, and migrates the consumer groups back
// and forth during its steps. Every second round does this twice.
func (w *testSubscriber) runReleaseRound(number int) {
	w.t.Helper()
	w.drainColor(sdk.Blue, nil)
	w.rampDrainedColor(func() { w.killAndReplaceChild("blue-2", sdk.Blue) })
	w.drainColor(sdk.Green, func() { w.killAndReplaceChild("green-2", sdk.Green) })
	w.migrateToBaseGroup(func() { w.killAndReplaceChild("blue-2", sdk.Blue) })
	if number%2 == 1 {
		w.migrateToColoredGroups()
		w.reopenDrainedColor()
		w.migrateToBaseGroup(nil)
	} else {
		w.reopenDrainedColor()
	}
	w.migrateWithLaggingNode()
	w.checkStatusShowsPlainConsumer()
	if number == 0 {
		w.addQueues()
	}
	if number%5 == 0 {
		w.restartBrokerDuringDrain(number%2 == 1)
	}
	w.abortChangesAndFinish(sdk.Colors[number%2])
}

// testReleasesUnderLoad runs releases and consumer group migrations under load. The group that owns a
// message must handle it, and no other group. No process of a drained colour may handle messages.
func testReleasesUnderLoad(t *testing.T, b restartableBroker) {
	messages, pause := int64(soak.Pick(2000, 100_000)), soak.Pick(20*time.Millisecond, 4*time.Millisecond)
	begin := time.Now()
	w := newTestSubscriber(t, b, pause)
	w.awaitNodesReady()
	w.load.startSDKProducer(t, "sdk-1")
	w.load.startSDKProducer(t, "sdk-2")
	w.load.startPredecidedProducer(t, "hand")
	w.load.startPlainProducer(t, "plain")
	w.publishEqualShares()
	w.awaitNodesReady()
	w.checkPlainConsumerBlocksMigration()
	w.migrateToColoredGroups()
	rounds := 0
	for ; rounds == 0 || w.load.sentCount.Load() < messages; rounds++ {
		w.runReleaseRound(rounds)
		t.Logf("%v: %d rounds, %d sent, %d handled", time.Since(begin).Round(time.Second), rounds+1, w.load.sentCount.Load(), w.handledCount())
	}
	w.load.stopProducers()
	mustSucceed(t, w.ledger.Await(t.Context(), eventually.Limit))
	w.checkDeliveries()
	for name, took := range w.stepDurations {
		t.Logf("%s: %s", name, formatPercentiles(took))
	}
	t.Logf("%d rounds in %v: %d handovers, %d kills, %d restarts of the broker, %d epochs, %d revisions", rounds, time.Since(begin).Round(time.Second),
		w.migrationCount, w.killCount, w.brokerRestartCount, w.loadHistory().Epoch, w.channel.Revision)
}

func (w *testSubscriber) handledCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.handlerStartTimes[sdk.Blue]) + len(w.handlerStartTimes[sdk.Green])
}

func (w *testSubscriber) checkDeliveries() {
	w.t.Helper()
	counts := w.ledger.Count()
	w.t.Logf("%s; by group: %v; in queues that were added: %d", counts, counts.ByGroup, w.load.sentToAddedQueues.Load())
	if err := counts.Err(); err != nil {
		w.t.Error(err)
	}
	for _, g := range consumerGroups(ordersSubscription) {
		if counts.ByGroup[g] == 0 {
			w.t.Errorf("%s has handled nothing", g)
		}
	}
	blue, green := float64(w.load.sentAtEqualShares[sdk.Blue].Load()), float64(w.load.sentAtEqualShares[sdk.Green].Load())
	w.t.Logf("while both colours had the same share: %.0f messages for blue, %.0f for green", blue, green)
	if sigma := math.Sqrt(blue+green) / 2; sigma == 0 || math.Abs(blue-green)/2 > 5*sigma { // fails in one of a million correct runs
		w.t.Errorf("of %.0f messages blue had %.0f, want half of them ± %.0f", blue+green, blue, 5*sigma)
	}
	if w.load.sentToAddedQueues.Load() == 0 {
		w.t.Error("no message is in a queue that was added")
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, example := range counts.Examples {
		key := example[strings.LastIndexByte(example, ' ')+1:]
		if at, ok := w.load.locationByKey.Load(key); ok {
			w.t.Logf("%s: %v, handled %v", example, at, w.deliveriesByKey[key])
		}
	}
	for why, keys := range w.redeliveredKeysByCause() {
		w.t.Logf("handled once more after %s: %d", why, len(keys))
		if why == causeUnknown {
			at, _ := w.load.locationByKey.Load(keys[0])
			w.t.Errorf("%d messages were handled once more for no reason, such as one %v: %v; events: %v", len(keys), at, w.deliveriesByKey[keys[0]], w.redeliveryCauses)
		}
	}
	for _, s := range w.drainedPeriods {
		began := slices.DeleteFunc(slices.Clone(w.handlerStartTimes[s.color]), func(at time.Time) bool { return at.Before(s.startTime) || !at.Before(s.endTime) })
		if len(began) > 0 {
			w.t.Errorf("%v was drained from %v on, and has begun %d messages until %v", s.color, s.startTime, len(began), s.endTime)
		}
	}
	for _, c := range sdk.Colors {
		if len(w.handlerStartTimes[c]) == 0 {
			w.t.Errorf("%v has handled nothing", c)
		}
	}
}
