package mq

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lockedLog is a log that several goroutines may write.
type lockedLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lockedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lockedLog) contains(s string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), s)
}

// subscriberCluster contains processes that read the same documents, in a synctest bubble.
type subscriberCluster struct {
	t      *testing.T
	source *sdk.MemorySource
	log    *lockedLog
}

func newSubscriberCluster(t *testing.T, channels ...*sdk.Channel) *subscriberCluster {
	t.Helper()
	source, err := sdk.NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	return &subscriberCluster{t, source, &lockedLog{}}
}

// client starts a process of the service stock. The test shuts it down at the end.
func (w *subscriberCluster) client(c sdk.Color) *sdk.Client {
	w.t.Helper()
	return w.startProcess(sdk.Identity{Service: "stock", Color: c})
}

func (w *subscriberCluster) startProcess(id sdk.Identity) *sdk.Client {
	w.t.Helper()
	client, err := sdk.NewClient(id, w.source,
		sdk.WithLogger(slog.New(slog.NewTextHandler(w.log, nil))), sdk.WithLastGoodFile(""))
	if err != nil {
		w.t.Fatal(err)
	}
	return client
}

func (w *subscriberCluster) shutDown(clients ...*sdk.Client) {
	w.t.Helper()
	for _, c := range clients {
		if err := c.Shutdown(w.t.Context()); err != nil {
			w.t.Error(err)
		}
	}
}

func (w *subscriberCluster) publish(h *History) {
	w.t.Helper()
	doc, err := h.Document()
	if err != nil {
		w.t.Fatal(err)
	}
	w.source.Put(catalog.Migrations, doc)
	synctest.Wait()
}

func TestFollowerAdoptsNewHistories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, closed := openAndClosedHistories(t)
		w := newSubscriberCluster(t)
		client := w.client(sdk.Blue)
		f := Follow(client)
		if err := f.Loaded(t.Context()); err != nil || f.History().Epoch != 0 {
			t.Fatalf("epoch %d, %v; want that before the first handover", f.History().Epoch, err)
		}
		w.publish(closed)
		if got := f.History().Epoch; got != 2 {
			t.Errorf("epoch %d, want 2 at once", got)
		}
		w.publish(open) // late
		if got := f.History().Epoch; got != 2 || f.Problem() != nil {
			t.Errorf("epoch %d, problem %v; want 2 and none: an old one came late", got, f.Problem())
		}
		time.Sleep(2 * maxServerLag)
		synctest.Wait()
		if f.History().Epoch != 2 || !errors.Is(f.Problem(), ErrRewritten) || !w.log.contains("rejected a new migration history") {
			t.Errorf("epoch %d, problem %v; want 2 and a history that was set back", f.History().Epoch, f.Problem())
		}
		closed.Prepared = []Subscription{sub}
		w.publish(closed)
		if !f.History().IsPrepared(sub) || f.Problem() != nil {
			t.Errorf("prepared %v, problem %v; want it followed again", f.History().Prepared, f.Problem())
		}
		w.source.Put(catalog.Migrations, "epoch: many")
		synctest.Wait()
		if f.History().Epoch != 2 || !errors.Is(f.Problem(), ErrHistory) {
			t.Errorf("epoch %d, problem %v; want the last good one kept", f.History().Epoch, f.Problem())
		}
		w.shutDown(client)
	})
}

// A message of a newer epoch waits until the process knows the epoch.
func TestMessageWaitsForItsEpoch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, _ := openAndClosedHistories(t)
		w := newSubscriberCluster(t, activeChannel("a", sdk.Full, sdk.Full, "stock"))
		client := w.client(sdk.Blue)
		f := Follow(client)
		stamp := open.Stamp("a:b:17")
		type answer struct {
			o   Ownership
			err error
		}
		answers := make(chan answer, 1)
		ask := func(ctx context.Context) {
			o, err := f.Owner(ctx, sub, stamp)
			answers <- answer{o, err}
		}
		go ask(t.Context())
		synctest.Wait()
		if f.Held() != 1 || len(answers) != 0 {
			t.Fatalf("%d held, answered %d; want one held", f.Held(), len(answers))
		}
		w.publish(open)
		if a := <-answers; a.o.Color != sdk.Blue || a.err != nil || f.Held() != 0 {
			t.Errorf("got %+v, %d held; want blue", a, f.Held())
		}
		stamp.Epoch++
		ctx, cancel := context.WithCancel(t.Context())
		go ask(ctx)
		synctest.Wait()
		cancel()
		if a := <-answers; !errors.Is(a.err, context.Canceled) || !strings.Contains(a.err.Error(), "2.aaaaaaaa") {
			t.Errorf("got %+v, want the end of ctx, and the epoch", a)
		}
		w.shutDown(client)
	})
}

// A read that started before the message could have been published does not count.
func TestFollowerWaitsForAFreshRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open, _ := openAndClosedHistories(t)
		w := newSubscriberCluster(t, activeChannel("a", sdk.Full, sdk.Full, "stock"))
		client := w.client(sdk.Blue)
		f := Follow(client)
		if err := f.Loaded(t.Context()); err != nil {
			t.Fatal(err)
		}
		done := make(chan Ownership, 1)
		go func() {
			o, _ := f.Owner(t.Context(), sub, open.Stamp("a:b:17"))
			done <- o
		}()
		time.Sleep(time.Second) // long enough for a read from a server that lags behind
		w.source.SetError(errors.New("away"))
		time.Sleep(2 * maxServerLag)
		if len(done) > 0 {
			t.Fatalf("answered %+v by an old read", <-done)
		}
		w.publish(open) // before a read succeeds: the next read is the last one that Owner waits for
		w.source.SetError(nil)
		if o := <-done; o.Color != sdk.Blue {
			t.Errorf("got %+v, want blue", o)
		}
		w.shutDown(client)
	})
}

// Messages of an epoch that was never published belong to the base group, but only after a read
// that started long enough after the message arrived.
func TestFollowerGivesUpOnForgedEpochs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSubscriberCluster(t)
		client := w.client(sdk.Blue)
		f := Follow(client)
		if err := f.Loaded(t.Context()); err != nil {
			t.Fatal(err)
		}
		forged := Stamp{Epoch: 9, Mark: "cccccccc", Text: "a:b:17"}
		w.source.SetError(errors.New("away"))
		done := make(chan Ownership, 1)
		start := time.Now()
		go func() {
			o, _ := f.Owner(t.Context(), sub, forged)
			done <- o
		}()
		time.Sleep(2 * maxServerLag)
		if len(done) > 0 {
			t.Error("answered although the history could not be read")
		}
		w.source.SetError(nil)
		if o := <-done; !o.Foreign || o.Color != sdk.Neutral {
			t.Errorf("got %+v, want base", o)
		}
		if took := time.Since(start); took > 2*maxServerLag+5*time.Second {
			t.Errorf("answered after %v", took)
		}
		start = time.Now()
		if o, err := f.Owner(t.Context(), sub, forged); !o.Foreign || err != nil || time.Since(start) > 0 {
			t.Errorf("the next one: %+v, %v after %v; want base at once", o, err, time.Since(start))
		}
		w.shutDown(client)
	})
}
