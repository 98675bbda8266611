package sim

import (
	"context"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// inventory answers as an orchestrator does: it knows every process that runs, also one that is cut off.
func (w *simulation) inventory(context.Context) (store.Inventory, error) {
	alive := map[string][]string{}
	for _, p := range w.living() {
		alive[p.id.Service] = append(alive[p.id.Service], p.id.Host)
	}
	return store.Inventory{Alive: alive}, nil
}

// closeLateCutOff starts a gateway after the orchestrator's first answer, and disconnects it between
// two steps. Control must not count it as dead.
func (w *simulation) closeLateCutOff() {
	w.store = w.store.With(store.WithInventory(w.inventory))
	w.activate()
	gateway := w.start(spec{service: "gateway", n: 3})
	w.wait(200)
	_, err := w.store.TrackProcesses(w.ctx, channelName)
	w.must(err)
	gateway.cutOff()
	w.wait(40)
	w.closeHeld(gateway)
}

// wrongVersion is a version that no colour may have. Callers with the SDK must not call it.
const wrongVersion = "v0"

// abortWithWrongVersion starts a green process with the wrong version during a release. It must
// block the next step, but not an abort.
func (w *simulation) abortWithWrongVersion() {
	w.activate()
	w.start(spec{service: "B", color: sdk.Green, n: 3, version: wrongVersion})
	w.wait(300)
	_, err := w.store.With(store.WithTimeout(100*tick)).Close(w.ctx, channelName, sdk.Blue)
	if err == nil || !strings.Contains(err.Error(), "outdated") {
		w.check.violate("model", "the close ends with %v, want the process as its blocker", err)
	}
	w.abort(false)
}

// killAndAbort kills all green processes. An abort must leave blue its share.
func (w *simulation) killAndAbort() {
	w.check.allowEmpty = true
	for _, p := range w.living() {
		if p.id.Color == sdk.Green {
			p.kill()
		}
	}
	w.wait(100)
	_, err := w.store.Abort(w.ctx, channelName, sdk.Blue, false)
	if stage := w.check.stageOf(sdk.Blue); stage != sdk.Consuming {
		w.check.violate("I6", "blue is %s although green is dead; the abort ends with %v", stage, err)
	}
}

// slowConsumer is a consumer of a blue process. It joins its group some time after the rules ask for it.
type slowConsumer struct {
	p                    *process
	isJoining, hasJoined atomic.Bool
}

// Behind implements sdk.Part.
func (c *slowConsumer) Behind(ch *sdk.Channel) []string {
	if ch.StageOf(sdk.Blue) < sdk.Consuming || c.hasJoined.Load() {
		return nil
	}
	if !c.isJoining.Swap(true) {
		time.AfterFunc(c.p.delay("join", 200), func() {
			c.hasJoined.Store(true)
			c.p.client.Recheck()
		})
	}
	return []string{"mq: not joined"}
}

// openWithConsumers opens blue. It must not get a share before all its consumers have joined, because
// green would handle the messages of its requests.
func (w *simulation) openWithConsumers() {
	var consumers []*slowConsumer
	for _, p := range w.find("B-blue") {
		c := &slowConsumer{p: p}
		consumers = append(consumers, c)
		p.client.AddPart(sdk.KindMQ, c)
	}
	w.store = w.store.With(store.WithObserver(func(e store.Event) {
		for _, c := range consumers {
			if p, ok := e.(store.Published); ok && p.Share.Blue > 0 && !c.hasJoined.Load() {
				w.check.violate("I1", "blue has a share at revision %d, but %s has not joined its group", p.Revision, c.p.id.Boot)
			}
		}
	}))
	w.open()
}

// closeAndLoseData closes blue, empties the configuration server and restarts a blue process with its
// last-good file. The process must stay drained, also after the repair.
func (w *simulation) closeAndLoseData() {
	s := spec{service: "B", color: sdk.Blue, n: 3, lastGood: filepath.Join(w.t.TempDir(), "rules.yaml")}
	w.start(s)
	w.wait(200)
	w.close()
	w.check.locked(func() { clear(w.check.reports) }) // the loss is one more change to report
	for _, id := range []string{sdk.IndexDataID, sdk.ChannelDataID(channelName), store.HistoryPrefix + channelName} {
		w.config.put(id, "")
	}
	w.restart(s)
	w.wait(400)
	w.check.locked(func() { clear(w.check.reports) })
	doc, err := w.store.Repair(w.ctx, channelName)
	if err != nil || doc.Stage.Blue != sdk.Out {
		w.check.violate("I3", "the repair ends with %v and rules %q, want blue out", err, doc.Text)
	}
	w.wait(300)
}
