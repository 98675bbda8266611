package sdk

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// channel returns a valid active channel "shop" of order and payment, changed by edit.
func channel(edit ...func(*Channel)) *Channel {
	ch := &Channel{
		APIVersion: APIVersion, Name: "shop", Revision: 1, State: Active,
		Services: []string{"order", "payment"},
		Share:    PerColor[int]{1, 1}, Stage: Both(Full), WhenEmpty: UseOther,
	}
	for _, e := range edit {
		e(ch)
	}
	return ch
}

func withName(name string, services ...string) func(*Channel) {
	return func(c *Channel) { c.Name, c.Services = name, services }
}
func withRevision(r int64) func(*Channel) { return func(c *Channel) { c.Revision = r } }
func makeIdle(c *Channel)                 { c.State = Idle }
func failWhenEmpty(c *Channel)            { c.WhenEmpty = Fail }
func withShare(blue, green int) func(*Channel) {
	return func(c *Channel) { c.Share = PerColor[int]{blue, green} }
}
func withStage(blue, green Stage) func(*Channel) {
	return func(c *Channel) { c.Stage = PerColor[Stage]{blue, green} }
}

func rulesOf(channels ...*Channel) *Rules { return NewRules(FromSource, Index{}, channels) }

func document(t testing.TB, v interface{ Document() (string, error) }) string {
	t.Helper()
	doc, err := v.Document()
	if err != nil {
		t.Fatalf("Document: %v", err)
	}
	return doc
}

func indexOf(rev int64, channels map[string]int64) *Index {
	return &Index{APIVersion: APIVersion, Revision: rev, Channels: channels}
}

// testClient is a client on a memory source, inside a synctest bubble.
type testClient struct {
	t      *testing.T
	source *countingSource
	client *Client
	log    *syncBuffer
	index  *Index
}

// countingSource counts loads. It can drop pushes and fail for single documents.
type countingSource struct {
	*MemorySource
	mu             sync.Mutex
	loads          map[string]int
	dropsPushes    bool
	watchFails     bool // Watch fails
	failingDataIDs map[string]bool
}

func (s *countingSource) Load(ctx context.Context, dataID string) (string, error) {
	s.mu.Lock()
	s.loads[dataID]++
	fail := s.failingDataIDs[dataID]
	s.mu.Unlock()
	if fail {
		return "", fmt.Errorf("%s: refused", dataID)
	}
	return s.MemorySource.Load(ctx, dataID)
}

func (s *countingSource) Watch(dataID string, changed func(string)) (func(), error) {
	s.mu.Lock()
	blind := s.watchFails
	s.mu.Unlock()
	if blind {
		return nil, fmt.Errorf("%s: cannot be watched", dataID)
	}
	return s.MemorySource.Watch(dataID, func(content string) {
		s.mu.Lock()
		deaf := s.dropsPushes
		s.mu.Unlock()
		if !deaf {
			changed(content)
		}
	})
}

func (s *countingSource) set(f func()) { s.mu.Lock(); defer s.mu.Unlock(); f() }

func (s *countingSource) loadCount(dataID string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.loads[dataID]
}

func (s *countingSource) totalLoads() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.loads {
		n += k
	}
	return n
}

type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *syncBuffer) count(sub string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.b.String(), sub)
}

var blueOrderIdentity = Identity{Service: "order", Color: Blue}

// newTestClient prepares a source with the channels; start starts the client.
func newTestClient(t *testing.T, channels ...*Channel) *testClient {
	t.Helper()
	memory, err := NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	w := &testClient{t: t, log: &syncBuffer{}, index: indexOf(1, map[string]int64{})}
	w.source = &countingSource{MemorySource: memory, loads: map[string]int{}, failingDataIDs: map[string]bool{}}
	for _, ch := range channels {
		w.index.Channels[ch.Name] = ch.Revision
	}
	return w
}

func (w *testClient) options(opts ...Option) []Option {
	return append([]Option{
		WithLogger(slog.New(slog.NewTextHandler(w.log, nil))), WithLastGoodFile(""),
		WithJitter(func(time.Duration) time.Duration { return 0 }),
	}, opts...)
}

func (w *testClient) start(opts ...Option) *Client {
	w.t.Helper()
	c, err := NewClient(blueOrderIdentity, w.source, w.options(opts...)...)
	if err != nil {
		w.t.Fatal(err)
	}
	w.client = c
	return c
}

// awaitLoaded blocks until rules are available. It is for use outside a synctest bubble.
func (w *testClient) awaitLoaded() {
	w.t.Helper()
	select {
	case <-w.client.rulesLoaded:
	case <-time.After(time.Minute):
		w.t.Fatal("no rules after a minute")
	}
}

func (w *testClient) stop() {
	w.t.Helper()
	if err := w.client.Shutdown(w.t.Context()); err != nil {
		w.t.Errorf("Shutdown: %v", err)
	}
}

// publish puts the channel's document and then the index, in the same order as control.
func (w *testClient) publish(ch *Channel) {
	w.t.Helper()
	w.put(ch)
	w.index.Channels[ch.Name] = ch.Revision
	w.putIndex()
}

func (w *testClient) put(ch *Channel) { w.source.Put(ChannelDataID(ch.Name), document(w.t, ch)) }

func (w *testClient) putIndex() {
	w.index.Revision++
	w.source.Put(catalog.Index, document(w.t, w.index))
}

// wantRevision checks the revision of channel shop that the client follows; 0: no channel.
func (w *testClient) wantRevision(want int64) {
	w.t.Helper()
	synctest.Wait()
	got := int64(0)
	if ch := w.client.Rules().Channel("shop"); ch != nil {
		got = ch.Revision
	}
	if got != want {
		w.t.Errorf("following revision %d, want %d (problems %v)", got, want, w.client.Rules().Problems())
	}
}

// wantProblem checks that the rules have one problem that contains want; "" means no problem.
func (w *testClient) wantProblem(want string) {
	w.t.Helper()
	synctest.Wait()
	problems := w.client.Rules().Problems()
	if want == "" {
		if len(problems) != 0 {
			w.t.Errorf("problems %v, want none", problems)
		}
		return
	}
	if len(problems) != 1 || !strings.Contains(problems[0].String(), want) {
		w.t.Errorf("problems %v, want one with %q", problems, want)
	}
}
