package status

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slowBackend delays and counts the reads of documents.
type slowBackend struct {
	*store.Memory

	delay time.Duration
	loads atomic.Int64
}

func (b *slowBackend) Load(ctx context.Context, dataID string) (string, error) {
	b.loads.Add(1)
	if b.delay > 0 && !pause.For(ctx, b.delay) {
		return "", context.Cause(ctx)
	}
	return b.Memory.Load(ctx, dataID)
}

// withChannels runs f on a fake clock, with idle channels of one service. Each green process lags behind the index.
func withChannels(t *testing.T, n int, f func(*testing.T, *slowBackend, *Reader)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &slowBackend{Memory: store.NewMemory()}
		s := store.New(b)
		for i := range n {
			if _, err := s.Create(t.Context(), fmt.Sprintf("team-%03d", i), []string{fmt.Sprint("service-", i)}); err != nil {
				t.Fatal(err)
			}
		}
		ix, err := s.Index(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for i := range 2 * n {
			id := sdk.Identity{Service: fmt.Sprint("service-", i/2), Color: sdk.Colors[i%2], Boot: fmt.Sprint(i)}
			b.PutAgent(sdk.Report{Identity: id, At: time.Now(), Index: ix.Revision - int64(i%2)})
		}
		b.loads.Store(0)
		f(t, b, NewReader(s, 5*time.Second))
	})
}

func countUnread(o *Overview) (n int) {
	for _, c := range o.Channels {
		if c.Problem != nil {
			n++
		}
	}
	return n
}

func TestOverviewCountsLikeTheBoardOfOneChannel(t *testing.T) {
	withChannels(t, 5, func(t *testing.T, b *slowBackend, r *Reader) {
		for _, c := range r.ReadAll(t.Context()).Channels {
			want, err := NewWatcher(store.New(b), c.Name).Look(t.Context())
			if err != nil || c.Problem != nil {
				t.Fatal(err, c.Problem)
			}
			got := c.Board
			if got.Others != want.Others || got.Converged != want.Converged || len(got.Holds)+c.Bystanders.Behind != len(want.Holds) {
				t.Errorf("%s: got %+v with %+v, want %+v", c.Name, got.Status, c.Bystanders, want.Status)
			}
			if len(c.Reports) != 2 {
				t.Errorf("%s: evaluated %d reports, want only its own 2", c.Name, len(c.Reports))
			}
		}
	})
}

func TestOverviewReadsEachDocumentOnceAndConcurrently(t *testing.T) {
	withChannels(t, 200, func(t *testing.T, b *slowBackend, r *Reader) {
		b.delay = 15 * time.Millisecond
		began := time.Now()
		if o := r.ReadAll(t.Context()); len(o.Channels) != 200 || countUnread(o) > 0 || time.Since(began) > time.Second || b.loads.Load() != 401 {
			t.Errorf("got %d channels, %d unread, after %s and %d loads; want all within 1 s and 401 loads", len(o.Channels), countUnread(o), time.Since(began), b.loads.Load())
		}
	})
}

func TestOverviewShowsWhatWasReadInTime(t *testing.T) {
	withChannels(t, 100, func(t *testing.T, b *slowBackend, r *Reader) {
		if _, err := store.New(b).Documents().UpdateIndex(t.Context(), 0, func(ix *sdk.Index) (bool, error) {
			ix.Owners["service-99"] = "team-099"
			return true, nil
		}); err != nil {
			t.Fatal(err)
		}
		b.delay = 900 * time.Millisecond
		o := r.ReadAll(t.Context())
		if n := countUnread(o); o.Problem != nil || o.IsNacosDown || n == 0 || n == 100 {
			t.Fatalf("got the problem %v and %d unread channels, want a part of the channels", o.Problem, n)
		}
		if c := o.Channels[99]; c.Problem != nil {
			t.Errorf("the channel that owns a service was not read first: %v", c.Problem)
		}
		if c := o.Channels[98]; c.Problem == nil || !strings.Contains(c.Problem.Error(), "not read within the time limit of 5s") {
			t.Errorf("got %v, want an error that names the limit", c.Problem)
		}
		b.delay = 0
		whole := r.ReadAll(t.Context())
		b.delay = 900 * time.Millisecond
		if c := r.ReadAll(t.Context()).Channels[98]; c.Problem == nil || c.Board != whole.Channels[98].Board {
			t.Errorf("got %+v, want a problem and the last board", c)
		}
	})
}

func TestOverviewKeepsItsStateWhileNacosFails(t *testing.T) {
	for name, tt := range map[string]struct {
		fail   func(*slowBackend)
		isDown bool
	}{
		"refused":       {func(b *slowBackend) { b.SetError(errors.New("refused")) }, true},
		"silent":        {func(b *slowBackend) { b.delay = time.Hour }, true},
		"invalid index": {func(b *slowBackend) { b.Put(catalog.Index, "[") }, false},
	} {
		withChannels(t, 2, func(t *testing.T, b *slowBackend, r *Reader) {
			last := r.ReadAll(t.Context())
			tt.fail(b)
			time.Sleep(time.Second)
			if o := r.ReadAll(t.Context()); o.Problem == nil || o.IsNacosDown != tt.isDown || len(o.Channels) != 2 || !o.ReadAt.Equal(last.ReadAt) {
				t.Errorf("%s: got %+v, want a problem, IsNacosDown %t and the last channels", name, o, tt.isDown)
			}
		})
	}
}

func TestOverviewSpreadsTheReadsOfQuietChannels(t *testing.T) {
	withChannels(t, 200, func(t *testing.T, b *slowBackend, r *Reader) {
		isShown := func(channel string) bool { return channel == "team-007" }
		o := r.ReadShown(t.Context(), isShown)
		for range 7 {
			time.Sleep(time.Second)
			b.loads.Store(0)
			if o = r.ReadShown(t.Context(), isShown); b.loads.Load() > 2*maxQuietReads+4 {
				t.Errorf("got %d loads in one read", b.loads.Load())
			}
		}
		for _, c := range o.Channels {
			if age := time.Since(c.ReadAt); age > 6*time.Second || isShown(c.Name) != (c.Board != nil) || isShown(c.Name) && age > 0 {
				t.Errorf("%s is %s old, and has a board: %t", c.Name, age, c.Board != nil)
			}
		}
	})
}
