package world

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/metrics"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const (
	// chatHost receives the notifications of a story with [Story.RecordsViews].
	chatHost = "chat.world"
	// viewInterval is the time between two views. It is no divisor of the time between two heartbeats.
	viewInterval = 7 * time.Second
	// panelDelay is the time in which the panel polls at least once.
	panelDelay = 2500 * ms
)

// View is what all displays have shown at one moment.
type View struct {
	At time.Time
	// Texts has the output by display: status, get, report, each also with " -o json", panel, metrics and controller.
	// The last one is the text that the controller copies into the status of its object.
	Texts map[string]string
	// Record and Stored are the release and the measurement of its runner.
	Record *record.Record
	Stored lease.Measurement
	// IsSteady means that neither the release nor the heartbeats have changed while the displays were read.
	IsSteady bool
}

// viewLog has the results of a story with [Story.RecordsViews].
type viewLog struct {
	mu    sync.Mutex
	views []View
	chat  []notify.Message
}

func (w *world) serveChat(in *http.Request) error {
	var m notify.Message
	err := json.NewDecoder(in.Body).Decode(&m)
	withLock(&w.viewLog.mu, func() { w.viewLog.chat = append(w.viewLog.chat, m) })
	return err
}

// recordViews reads all displays until the traffic ends. The panel, the exporter and the controller's watcher run all the time.
func (w *world) recordViews() {
	link := w.nacos.newLink("")
	defer link.kill()
	silent := slog.New(slog.DiscardHandler)
	backend, err := nacos.Open(nacos.Config{Address: link.address(), Logger: silent})
	if w.judge.checkSetup(err); err != nil {
		return
	}
	defer func() { _ = backend.Close(context.Background()) }()
	pages, err := panel.New(store.New(backend), panel.WithoutLogin(), panel.WithLogger(silent))
	if w.judge.checkSetup(err); err != nil {
		return
	}
	defer pages.Close()
	exporter, err := metrics.New(backend)
	if w.judge.checkSetup(err); err != nil {
		return
	}
	watcher := status.NewWatcher(store.New(backend), channelName)
	displays := map[string]func() string{
		"panel":   func() string { return strings.Join(summaryOfPage(w.getPage(pages, "/channels/"+channelName)), "\n") },
		"metrics": func() string { return w.getPage(exporter, "/metrics") },
		"controller": func() string {
			b, err := watcher.Look(w.ctx)
			if err != nil {
				return err.Error()
			}
			return b.Verdict().String()
		},
	}
	for _, name := range []string{"status", "get", "report", "status -o json", "get -o json", "report -o json", "releases -o json"} {
		displays[name] = func() string { return w.outputOf(append(strings.Fields(name), channelName)) }
	}
	for pause.For(w.traffic, viewInterval-panelDelay) {
		w.recordView(displays)
	}
}

func (w *world) recordView(displays map[string]func() string) {
	before := w.releaseDocuments()
	time.Sleep(panelDelay)
	v := View{At: time.Now(), Texts: map[string]string{}}
	var readers sync.WaitGroup
	for _, name := range slices.Sorted(maps.Keys(displays)) {
		readers.Go(func() {
			text := displays[name]()
			withLock(&w.viewLog.mu, func() { v.Texts[name] = text })
		})
	}
	readers.Wait()
	after := w.releaseDocuments()
	var err error
	if v.Record, err = w.readStoredRelease(); err != nil { // it has not begun
		return
	}
	documents := store.NewMemory()
	documents.Put(catalog.Runners+channelName, after[1])
	list, err := lease.Load(w.ctx, store.New(documents), channelName)
	if w.judge.checkSetup(err); err != nil {
		return
	}
	v.Stored, v.IsSteady = list.MeasurementOf(v.Record), before == after
	withLock(&w.viewLog.mu, func() { w.viewLog.views = append(w.viewLog.views, v) })
}

// releaseDocuments returns the stored release and its heartbeats.
func (w *world) releaseDocuments() (texts [2]string) {
	withLock(&w.nacos.mu, func() {
		texts = [2]string{w.nacos.stored[key{sdk.Group, catalog.Release + channelName}], w.nacos.stored[key{sdk.Group, catalog.Runners + channelName}]}
	})
	return texts
}

// outputOf runs a command that only reads. Its output is not in the journal, and the operator does not see it.
func (w *world) outputOf(args []string) string {
	link := w.nacos.newLink("")
	defer link.kill()
	var out bytes.Buffer
	w.runCommand(w.ctx, &out, append(args, "--nacos", link.address()))
	return out.String()
}

func (w *world) getPage(h http.Handler, path string) string {
	request, page := httptest.NewRequestWithContext(w.ctx, http.MethodGet, "http://localhost"+path, nil), httptest.NewRecorder()
	request.RemoteAddr = "127.0.0.1:1"
	h.ServeHTTP(page, request)
	return page.Body.String()
}
