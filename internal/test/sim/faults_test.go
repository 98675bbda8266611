package sim

import (
	"context"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// inventory answers as an orchestrator does: it knows every process that runs, also one that is cut off.
func (w *simulation) inventory(context.Context) (store.Inventory, error) {
	alive := map[string][]string{}
	for _, p := range w.runningProcesses() {
		alive[p.id.Service] = append(alive[p.id.Service], p.id.Host)
	}
	return store.Inventory{Alive: alive}, nil
}

// closeWithLateDisconnectedGateway starts a gateway after the orchestrator's first answer, and disconnects it between
// two steps. Control must not count it as dead.
func (w *simulation) closeWithLateDisconnectedGateway() {
	w.store = w.store.With(store.WithInventory(w.inventory))
	w.activate()
	gateway := w.start(spec{service: "gateway", index: 3})
	w.sleepTicks(200)
	_, err := w.store.TrackProcesses(w.ctx, channelName)
	w.must(err)
	gateway.disconnect()
	w.sleepTicks(40)
	w.expectCloseBlocked(gateway)
}

// wrongVersion is a version that no colour may have. Callers with the SDK must not call it.
const wrongVersion = "v0"

// abortWithWrongVersion starts a green process with the wrong version during a release. It must
// block the next step, but not an abort.
func (w *simulation) abortWithWrongVersion() {
	w.activate()
	w.start(spec{service: "B", color: sdk.Green, index: 3, version: wrongVersion})
	w.sleepTicks(300)
	_, err := w.store.With(store.WithTimeout(100*tick)).Close(w.ctx, channelName, sdk.Blue)
	if err == nil || !strings.Contains(err.Error(), "outdated") {
		w.checker.addViolation("model", "the close ends with %v, want the process as its blocker", err)
	}
	w.abort(false)
}

// killAndAbort kills all green processes. An abort must leave blue its share.
func (w *simulation) killAndAbort() {
	w.checker.allowsFallback = true
	for _, p := range w.runningProcesses() {
		if p.id.Color == sdk.Green {
			p.kill()
		}
	}
	w.sleepTicks(100)
	_, err := w.store.Abort(w.ctx, channelName, sdk.Blue, false)
	if stage := w.checker.currentStage(sdk.Blue); stage != sdk.Consuming {
		w.checker.addViolation("I6", "blue is %s although green is dead; the abort ends with %v", stage, err)
	}
}

// slowConsumer is a consumer of a blue process. It joins its group some time after the rules ask for it.
type slowConsumer struct {
	process              *process
	isJoining, hasJoined atomic.Bool
}

// Behind implements sdk.Part.
func (c *slowConsumer) Behind(ch *sdk.Channel) []sdk.Blocker {
	if ch.StageOf(sdk.Blue) < sdk.Consuming || c.hasJoined.Load() {
		return nil
	}
	if !c.isJoining.Swap(true) {
		time.AfterFunc(c.process.delay("join", 200), func() {
			c.hasJoined.Store(true)
			c.process.client.Recheck()
		})
	}
	return []sdk.Blocker{message.Text("mq: not joined")}
}

// openWithConsumers opens blue. It must not get a share before all its consumers have joined, because
// green would handle the messages of its requests.
func (w *simulation) openWithConsumers() {
	var consumers []*slowConsumer
	for _, p := range w.findProcesses("B-blue") {
		c := &slowConsumer{process: p}
		consumers = append(consumers, c)
		p.client.AddPart(sdk.KindMQ, c)
	}
	w.store = w.store.With(store.WithObserver(func(e store.Event) {
		for _, c := range consumers {
			if p, ok := e.(store.Published); ok && p.Share.Blue > 0 && !c.hasJoined.Load() {
				w.checker.addViolation("I1", "blue has a share at revision %d, but %s has not joined its group", p.Revision, c.process.id.Boot)
			}
		}
	}))
	w.open()
}

// closeAndLoseData closes blue, empties the configuration server and restarts a blue process with its
// last-good file. The process must stay drained, also after the repair.
func (w *simulation) closeAndLoseData() {
	s := spec{service: "B", color: sdk.Blue, index: 3, lastGoodFile: filepath.Join(w.t.TempDir(), "rules.yaml")}
	w.start(s)
	w.sleepTicks(200)
	w.close()
	w.checker.withLock(func() { clear(w.checker.reports) }) // the loss is one more change to report
	for _, id := range []string{catalog.Index, sdk.ChannelDataID(channelName), catalog.History + channelName} {
		w.config.put(id, "")
	}
	w.restart(s)
	w.sleepTicks(400)
	w.checker.withLock(func() { clear(w.checker.reports) })
	doc, err := w.store.Repair(w.ctx, channelName)
	if err != nil || doc.Stage.Blue != sdk.Out {
		w.checker.addViolation("I3", "the repair ends with %v and rules %q, want blue out", err, doc.Text)
	}
	w.sleepTicks(300)
}
