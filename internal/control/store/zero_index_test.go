package store

import (
	"context"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// requestLog is a backend that records its requests.
type requestLog struct {
	*Memory

	requests []string
}

func (l *requestLog) Load(ctx context.Context, dataID string) (string, error) {
	l.requests = append(l.requests, "load "+dataID)
	return l.Memory.Load(ctx, dataID)
}

func (l *requestLog) Publish(ctx context.Context, dataID, content, old string) error {
	l.requests = append(l.requests, "publish "+dataID)
	return l.Memory.Publish(ctx, dataID, content, old)
}

func TestZeroDoesNotWaitForTheIndex(t *testing.T) {
	log := &requestLog{Memory: NewMemory()}
	s := New(log, WithAuthor("ann"), WithForce(true), WithTimeout(0), WithSettle(0))
	if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	log.requests = nil
	if _, err := s.Zero(t.Context(), "checkout", sdk.Blue, "errors"); err != nil {
		t.Fatal(err)
	}
	at := slices.Index(log.requests, "publish "+sdk.ChannelDataID("checkout"))
	if at < 0 || slices.Contains(log.requests[:at], "load "+catalog.Index) || !slices.Contains(log.requests[at:], "publish "+catalog.Index) {
		t.Errorf("got %q, want the index only after the channel", log.requests)
	}
}
