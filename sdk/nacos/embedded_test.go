package nacos

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

var errConsensus = errors.New("java.util.concurrent.ExecutionException: com.alibaba.nacos.consistency.exception.ConsistencyException")

// fakeCluster compares in its database, and puts every publish into its cache.
type fakeCluster struct {
	mu              sync.Mutex
	database, cache map[string]string
	served          map[string]bool // every content that the cache has had
}

func newFakeCluster(id, stored, cached string) *fakeCluster {
	return &fakeCluster{database: map[string]string{id: stored}, cache: map[string]string{id: cached}, served: map[string]bool{}}
}

// connect returns a publisher whose requests take random times.
func (f *fakeCluster) connect(seed uint64) *embeddedCluster {
	random := rand.New(rand.NewPCG(seed, 0))
	enter := func() (leave func()) {
		time.Sleep(time.Duration(random.Int64N(int64(20 * time.Millisecond))))
		f.mu.Lock()
		return f.mu.Unlock
	}
	reader := func(docs map[string]string) func(context.Context, string) (string, error) {
		return func(_ context.Context, id string) (string, error) {
			defer enter()()
			return docs[id], nil
		}
	}
	return &embeddedCluster{log: slog.New(slog.DiscardHandler), loadCached: reader(f.cache), loadStored: reader(f.database), put: func(_ context.Context, id, content, sum string) error {
		defer enter()()
		f.cache[id], f.served[content] = content, true
		if stored := f.database[id]; stored != "" && sum != "" && checksumOf(stored) != sum {
			if sum == missingDocumentChecksum && seed%2 == 0 {
				return nil // as the leader does
			}
			return errConsensus
		}
		f.database[id] = content
		return nil
	}}
}

func TestRaceOnEmbeddedClusterHasOneWinner(t *testing.T) {
	for seed := range uint64(400) {
		id, old := []string{catalog.Channel + "shop", "job.claim"}[seed%2], []string{"old", ""}[seed/2%2]
		synctest.Test(t, func(t *testing.T) {
			f, errs := newFakeCluster(id, old, old), make([]error, 4)
			var writers sync.WaitGroup
			for i := range errs {
				writers.Go(func() { errs[i] = f.connect(seed*10+uint64(i)).swap(t.Context(), id, fmt.Sprint(i), old) })
			}
			writers.Wait()
			if f.database[id] == old || f.cache[id] != f.database[id] {
				t.Fatalf("seed %d: stored %q, served %q; want the winner's content in both", seed, f.database[id], f.cache[id])
			}
			for i, err := range errs {
				want := ErrConflict
				if f.database[id] == fmt.Sprint(i) {
					want = nil
				} else if catalog.KindOf(id).IsFollowed && f.served[fmt.Sprint(i)] {
					t.Errorf("seed %d: processes could read the refused rules of writer %d", seed, i)
				}
				if !errors.Is(err, want) {
					t.Errorf("seed %d: writer %d got %v, want %v", seed, i, err, want)
				}
			}
		})
	}
}

func TestPublishAfterFaultsOfEmbeddedCluster(t *testing.T) {
	const id = catalog.Index
	for name, tt := range map[string]struct {
		stored, cached, old, turn string
		isUnreadable              bool
		want                      error
		wantServed                string
	}{
		"another program has lost a race": {stored: "won", cached: "lost", old: "lost", want: ErrConflict, wantServed: "won"},
		"the answer was lost":             {stored: "new", cached: "new", old: "old", wantServed: "new"},
		"a writer has died in its turn":   {stored: "old", cached: "old", old: "old", turn: "from: " + checksumOf("old") + "\nto: x\n", wantServed: "new"},
		"no database":                     {stored: "old", cached: "old", old: "old", isUnreadable: true, wantServed: "new"},
		"no database, outdated":           {stored: "won", cached: "won", old: "old", isUnreadable: true, want: ErrConflict, wantServed: "won"},
		"no database, refused before":     {stored: "won", cached: "new", old: "old", isUnreadable: true, want: ErrUncertain, wantServed: "new"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFakeCluster(id, tt.stored, tt.cached)
			f.database[catalog.Turn+id] = tt.turn
			c := f.connect(1)
			if tt.isUnreadable {
				c.loadStored = func(context.Context, string) (string, error) { return "", errors.New("connection refused") }
			}
			if err := c.swap(t.Context(), id, "new", tt.old); !errors.Is(err, tt.want) || f.cache[id] != tt.wantServed {
				t.Errorf("%s: got %v and %q, want %v and %q", name, err, f.cache[id], tt.want, tt.wantServed)
			}
			if got, err := c.load(t.Context(), id); err == nil && got != f.database[id] {
				t.Errorf("%s: load returns the refused content %q", name, got)
			}
		})
	}
}

func unreadableDatabase(context.Context, string) (string, error) { return "", errors.New("status 403") }

// Each writer appends its number to what it reads, as commands do with the index.
func TestRaceWithoutDatabaseLosesNoWrite(t *testing.T) {
	const id, writers = catalog.Index, 4
	for seed := range uint64(200) {
		synctest.Test(t, func(t *testing.T) {
			first := []string{"index ", ""}[seed%2]
			f := newFakeCluster(id, first, first)
			var all sync.WaitGroup
			for i := range writers {
				all.Go(func() {
					c := f.connect(seed*10 + uint64(i))
					c.loadStored = unreadableDatabase
					for err := ErrConflict; err != nil; {
						if !errors.Is(err, ErrConflict) {
							t.Errorf("seed %d: writer %d got %v, want success or a conflict", seed, i, err)
							return
						}
						var old string
						if old, err = c.load(t.Context(), id); err == nil {
							err = c.swap(t.Context(), id, fmt.Sprint(old, i), old)
						}
					}
				})
			}
			all.Wait()
			final := f.database[id]
			if len(final) != len(first)+writers || f.cache[id] != final || f.database[catalog.Lock+id] != freeLock {
				t.Errorf("seed %d: stored %q, served %q, lock %q; want each writer once, and a free lock", seed, final, f.cache[id], f.database[catalog.Lock+id])
			}
		})
	}
}

func TestLockOfADeadWriterEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const id = catalog.Index
		f := newFakeCluster(id, "old", "old")
		f.database[catalog.Lock+id], f.cache[catalog.Lock+id] = "held", "held"
		c, began := f.connect(1), time.Now()
		c.loadStored = unreadableDatabase
		err := c.swap(t.Context(), id, "new", "old")
		if took := time.Since(began); err != nil || f.database[id] != "new" || took < lockTimeout || took > lockTimeout+time.Second {
			t.Errorf("got %v and %q after %v, want the new content soon after %v", err, f.database[id], took, lockTimeout)
		}
	})
}
