package store

import (
	"context"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// historyMeter counts the bytes that are written to histories. Nacos keeps each write in its database.
type historyMeter struct {
	Backend
	bytes int
}

func (m *historyMeter) Publish(ctx context.Context, dataID, content, old string) error {
	if strings.HasPrefix(dataID, catalog.History) {
		m.bytes += len(content)
	}
	return m.Backend.Publish(ctx, dataID, content, old)
}

func TestReleaseWritesLittleHistory(t *testing.T) {
	const maxBytes = 128_000
	withCluster(t, func(t *testing.T, w *testCluster) {
		check := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		meter := &historyMeter{Backend: w.memory}
		w.startRelease()
		s := New(meter, WithAuthor("ann@desk"))
		for _, next := range []string{"second", "third", "fourth", "fifth"} {
			meter.bytes = 0
			for _, color := range sdk.Colors {
				check(s.Close(w.ctx, "checkout", color))
				check(s.Open(w.ctx, "checkout", color))
				check(s.Share(w.ctx, "checkout", share(9, 9).With(color, 1)))
				check(s.Share(w.ctx, "checkout", share(1, 1)))
				check(s.Promote(w.ctx, "checkout", color))
			}
			check(s.Finish(w.ctx, "checkout"))
			check(s.Activate(w.ctx, "checkout", sdk.Release{ID: next}))
		}
		t.Logf("the last release wrote %d bytes", meter.bytes)
		if meter.bytes > maxBytes {
			t.Errorf("got %d bytes, want at most %d", meter.bytes, maxBytes)
		}
		entries, err := s.History(w.ctx, "checkout")
		if err != nil || len(entries) != documents.MaxHistoryEntries || entries[0].Revision != w.doc().Revision-documents.MaxHistoryEntries+1 {
			t.Errorf("got %d entries, %v, want the last %d", len(entries), err, documents.MaxHistoryEntries)
		}
	})
}
