package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Each publish calls the hooks once, in order, after the document is in force.
func TestHooksRunAfterEveryPublish(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		var progressAt []string
		w.store = w.store.With(WithHook(time.Second, func(ctx context.Context, p Published) error {
			doc, err := w.store.Document(ctx, p.Channel)
			if err != nil || doc.Revision != p.Revision {
				t.Errorf("called for revision %d while the document says %d, %v", p.Revision, doc.Revision, err)
			}
			progressAt = append(progressAt, fmt.Sprintf("%s %s %d:%d", p.State, p.Channel, p.Share.Blue, p.Share.Green))
			return nil
		}))
		w.startRelease()
		for _, s := range []sdk.PerColor[int]{share(1, 99), share(0, 1)} {
			if _, err := w.store.Share(w.ctx, "checkout", s); err != nil {
				t.Fatal(err)
			}
		}
		if want := []string{"active checkout 1:99", "active checkout 0:1"}; len(progressAt) < 3 || !slices.Equal(progressAt[len(progressAt)-2:], want) {
			t.Errorf("the hook was told %q, want at last %q", progressAt, want)
		}
		events := 0
		for _, e := range w.events {
			if _, ok := e.(Published); ok {
				events++
			}
		}
		if len(progressAt) != events {
			t.Errorf("%d calls for %d publishes", len(progressAt), events)
		}
	})
}

// A hook that fails, hangs or panics does not revert the publish and does not block the
// operation.
func TestFailingHookDoesNotStopOperation(t *testing.T) {
	for _, c := range []struct {
		name string
		hook func(context.Context, Published) error
		want string
	}{
		{"error", func(context.Context, Published) error { return errors.New("nginx: exit 1") }, "nginx: exit 1"},
		{"hangs", func(ctx context.Context, _ Published) error { <-ctx.Done(); return context.Cause(ctx) }, "deadline exceeded"},
		{"panics", func(context.Context, Published) error { panic("nil map") }, "panic: nil map"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				after := 0
				w.store = w.store.With(WithHook(3*time.Second, c.hook),
					WithHook(time.Second, func(context.Context, Published) error { after++; return nil }))
				began := time.Now()
				doc, err := w.store.Share(w.ctx, "checkout", share(1, 99))
				if err != nil || doc.Share != share(1, 99) || w.doc().Share != share(1, 99) {
					t.Errorf("share: %+v, %v; want it published", doc.Share, err)
				}
				if took := time.Since(began); took > 10*time.Second {
					t.Errorf("took %v", took)
				}
				if !w.hasEvent("warning", "the revision stays published", c.want) {
					t.Errorf("nothing says so:\n%s", w.eventLog())
				}
				if after != 1 {
					t.Errorf("the next hook was called %d times, want once", after)
				}
			})
		})
	}
}
