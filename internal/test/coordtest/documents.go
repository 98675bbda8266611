package coordtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (s suite) testPublish(t *testing.T) {
	for i, tt := range []struct {
		name               string
		there              string
		content, old, then string
		want               error
	}{
		{name: "create", content: "new", then: "new"},
		{name: "create fails if the document exists", there: "x", content: "new", then: "x", want: sdk.ErrConflict},
		{name: "create twice", there: "new", content: "new", then: "new"},
		{name: "replace", there: "x", content: "new", old: "x", then: "new"},
		{name: "replace another", there: "y", content: "new", old: "x", then: "y", want: sdk.ErrConflict},
		{name: "replace twice", there: "new", content: "new", old: "x", then: "new"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ctx, c, id := testContext(t), s.Open(t), fmt.Sprintf("%spublish.%d", s.namePrefix, i)
			if text, err := c.Load(ctx, id); text != "" || err != nil {
				t.Fatalf("reading a missing document returned %q, %v", text, err)
			}
			if tt.there != "" {
				if err := c.Publish(ctx, id, tt.there, ""); err != nil {
					t.Fatal(err)
				}
			}
			if err := c.Publish(ctx, id, tt.content, tt.old); !errors.Is(err, tt.want) {
				t.Errorf("publish = %v, want %v", err, tt.want)
			}
			awaitContent(ctx, t, c, id, tt.then)
		})
	}
	t.Run("replace a missing document", func(t *testing.T) {
		// The document was deleted. The coordinator may create it again or report a conflict.
		ctx, c, id := testContext(t), s.Open(t), s.namePrefix+"publish.gone"
		then := "new"
		err := c.Publish(ctx, id, "new", "x")
		if errors.Is(err, sdk.ErrConflict) {
			then = ""
		} else if err != nil {
			t.Errorf("publish = %v, want nil or %v", err, sdk.ErrConflict)
		}
		awaitContent(ctx, t, c, id, then)
	})
}

// publishWithRetry publishes the same text until the result is clear: nil or a conflict. unsure reports that an
// earlier attempt had an unclear result, for example because the server was busy. The text may then
// have been written in spite of a conflict, and replaced since.
func publishWithRetry(ctx context.Context, c job.Coordinator, id, text, old string) (unsure bool, err error) {
	for {
		err = c.Publish(ctx, id, text, old)
		if err == nil || errors.Is(err, sdk.ErrConflict) || ctx.Err() != nil {
			return unsure, err
		}
		unsure = true
	}
}

// concurrentDocuments is how many documents are tested at the same time.
const concurrentDocuments = 4

// forEachDocument runs f for several documents at the same time.
func (s suite) forEachDocument(name string, f func(id string)) {
	var all sync.WaitGroup
	for i := range concurrentDocuments {
		all.Go(func() { f(fmt.Sprintf("%s%s.%d", s.namePrefix, name, i)) })
	}
	all.Wait()
}

// testOnlyOneWriterWins replaces the same document from several processes at the same time. One of them must
// succeed, and all others must get a conflict.
func (s suite) testOnlyOneWriterWins(t *testing.T) {
	ctx := testContext(t)
	processes := make([]job.Coordinator, 5)
	for i := range processes {
		processes[i] = s.Open(t)
	}
	s.forEachDocument("one", func(id string) {
		old := ""
		for round := range s.Rounds {
			var won atomic.Int32
			var all sync.WaitGroup
			next := ""
			for i, c := range processes {
				all.Go(func() {
					text := fmt.Sprintf("round %d: %d", round, i)
					_, err := publishWithRetry(ctx, c, id, text, old)
					if err == nil {
						won.Add(1)
						next = text
					} else if !errors.Is(err, sdk.ErrConflict) {
						t.Errorf("publish = %v, want nil or %v", err, sdk.ErrConflict)
					}
				})
			}
			all.Wait()
			if n := won.Load(); n != 1 {
				t.Errorf("round %d of %s: %d writers succeeded, want 1", round, id, n)
				return
			}
			old = next
		}
		awaitContent(ctx, t, processes[0], id, old)
	})
}

// testConcurrentIncrements increments a counter in the same document from several processes. No increment may be lost or
// applied twice.
func (s suite) testConcurrentIncrements(t *testing.T) {
	ctx := testContext(t)
	processes := make([]job.Coordinator, 3)
	for i := range processes {
		processes[i] = s.Open(t)
	}
	s.forEachDocument("sum", func(id string) {
		var all sync.WaitGroup
		var doubts atomic.Int32
		for i, c := range processes {
			all.Go(func() {
				known := "" // reset for each step, so that it always conflicts with another process
				for step := 0; step < s.Rounds; {
					n := 0
					_, _ = fmt.Sscanf(known, "%d", &n)
					next := fmt.Sprintf("%d: step %d of %d", n+1, step, i)
					unsure, err := publishWithRetry(ctx, c, id, next, known)
					switch {
					case err == nil:
						step++
						known = ""
					case errors.Is(err, sdk.ErrConflict):
						if unsure {
							doubts.Add(1)
						}
						known, _ = c.Load(ctx, id)
					default:
						t.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
		if t.Failed() {
			return
		}
		least := s.Rounds * len(processes)
		most := least + int(doubts.Load())
		eventually.True(t, fmt.Sprintf("the counter in %s is between %d and %d", id, least, most), func() bool {
			n := 0
			text, _ := processes[0].Load(ctx, id)
			_, _ = fmt.Sscanf(text, "%d", &n)
			return n >= least && n <= most
		})
	})
}

// testManyConcurrentClaims claims all shards of a large job within the same second, twice because the runs are short.
func (s suite) testManyConcurrentClaims(t *testing.T) {
	const items = 200
	ctx, c := testContext(t), s.Open(t)
	if err := c.Publish(ctx, s.namePrefix+"many", "first", ""); err != nil { // the first publish may take longer
		t.Fatal(err)
	}
	old := ""
	for _, text := range []string{"running", "done", "running again", "done again"} {
		var all sync.WaitGroup
		var doubts atomic.Int32
		begin := time.Now()
		for i := range items {
			all.Go(func() {
				unsure, err := publishWithRetry(ctx, c, fmt.Sprintf("%smany.%d", s.namePrefix, i), text, old)
				if err != nil {
					t.Error(err)
				}
				if unsure {
					doubts.Add(1)
				}
			})
		}
		all.Wait()
		t.Logf("%d concurrent claims took %v; %d claims were repeated", items, time.Since(begin).Round(time.Millisecond), doubts.Load())
		old = text
	}
}

func (s suite) testWatch(t *testing.T) {
	ctx, writer, id := testContext(t), s.Open(t), s.namePrefix+"watch"
	reader := s.Open(t)
	var first, second receivedTexts
	stop, err := reader.Watch(id, first.add)
	if err != nil {
		t.Fatal(err)
	}
	forget, err := reader.Watch(id, second.add)
	if err != nil {
		t.Fatal(err)
	}
	defer forget()
	awaitContent(ctx, t, reader, id, "") // connects
	now := publishUntilSeen(ctx, t, writer, id, "", "one", &first, &second)
	stop()
	publishUntilSeen(ctx, t, writer, id, now, "two", &second)
	if first.containsPrefix("two") {
		t.Error("a stopped watcher was notified")
	}
}

// receivedTexts collects the texts that a watcher has received.
type receivedTexts struct {
	mu    sync.Mutex
	texts []string
}

func (h *receivedTexts) add(text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.texts = append(h.texts, text)
}

// containsPrefix reports whether a text with the prefix kind was received.
func (h *receivedTexts) containsPrefix(kind string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.texts, func(text string) bool { return strings.HasPrefix(text, kind) })
}

// publishUntilSeen writes texts with the prefix kind until all watchers have received one, because a
// notification can get lost. It returns the last text.
func publishUntilSeen(ctx context.Context, t testing.TB, c job.Coordinator, id, now, kind string, all ...*receivedTexts) string {
	t.Helper()
	n := 0
	eventually.True(t, "all watchers are notified of "+kind, func() bool {
		n++
		next := fmt.Sprint(kind, " ", n)
		if _, err := publishWithRetry(ctx, c, id, next, now); err != nil {
			t.Error(err)
		}
		now = next
		return becomesTrueInTime(func() bool {
			return !slices.ContainsFunc(all, func(h *receivedTexts) bool { return !h.containsPrefix(kind) })
		})
	})
	return now
}

// testCanceledContext makes calls with a context that has already ended. They must return, with or without an
// error, and it must be possible to repeat or undo them.
func (s suite) testCanceledContext(t *testing.T) {
	ctx, c, id := testContext(t), s.Open(t), s.namePrefix+"ended"
	over, cancel := context.WithCancel(ctx)
	cancel()
	_, _ = c.Load(over, id)
	_, _ = c.Members(over, id)
	leave, joined := c.Join(over, id, job.Member{ID: "ended"})
	published := c.Publish(over, id, "text", "")
	if err := c.Publish(ctx, id, "text", ""); err != nil {
		t.Errorf("publish again = %v, after %v", err, published)
	}
	if joined == nil {
		if err := leave(ctx); err != nil {
			t.Error(err)
		}
	}
	eventually.True(t, "a process that has not joined is not listed", func() bool {
		members, err := c.Members(ctx, id)
		return err == nil && len(members) == 0
	})
}
