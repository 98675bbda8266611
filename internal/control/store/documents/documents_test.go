package documents

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeBackend has one document.
type fakeBackend struct {
	text          string
	loads, writes int
	beforePublish func() // called before each publish; may be nil
	publishErr    error  // returned after the document was replaced: the response was lost
	outageErr     error
	availableAt   time.Time
}

func (b *fakeBackend) currentErr() error {
	if time.Now().Before(b.availableAt) {
		return b.outageErr
	}
	return nil
}

func (b *fakeBackend) Load(context.Context, string) (string, error) {
	b.loads++
	return b.text, b.currentErr()
}

func (b *fakeBackend) Publish(_ context.Context, _, content, old string) error {
	b.writes++
	if b.beforePublish != nil {
		b.beforePublish()
	}
	if err := b.currentErr(); err != nil {
		return err
	}
	if b.text != old {
		return sdk.ErrConflict
	}
	b.text = content
	return b.publishErr
}

func newClient(b Backend) (c Client, warnings *int) {
	warnings = new(int)
	return Client{Backend: b, State: &SharedState{}, RetryTimeout: 30 * time.Second, Warn: func(message.Message) { *warnings++ }}, warnings
}

func TestRetryRepeatsOnlyTemporaryFailures(t *testing.T) {
	unavailable := errors.New("client not connected")
	tests := []struct {
		name     string
		err      error
		lasts    time.Duration
		fresh    bool // the backend has never answered
		fails    bool
		took     time.Duration
		warnings int
	}{
		{"short outage", unavailable, 20 * time.Second, false, false, 20 * time.Second, 1},
		{"long outage", unavailable, time.Hour, false, true, 30 * time.Second, 1},
		{"never available", unavailable, 20 * time.Second, true, true, 0, 0},
		{"refused", fmt.Errorf("no: %w", sdk.ErrPermanent), time.Hour, false, true, 0, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := &fakeBackend{text: "a"}
				c, warnings := newClient(b)
				if !tt.fresh {
					if _, err := c.Load(t.Context(), "x"); err != nil {
						t.Fatal(err)
					}
				}
				began := time.Now()
				b.outageErr, b.availableAt = tt.err, began.Add(tt.lasts)
				text, err := c.Load(t.Context(), "x")
				if (err != nil) != tt.fails || tt.fails && !errors.Is(err, tt.err) || !tt.fails && text != "a" {
					t.Errorf("got %q, %v, want an error: %t", text, err, tt.fails)
				}
				if took := time.Since(began); took != tt.took || *warnings != tt.warnings {
					t.Errorf("took %v with %d warnings, want %v with %d", took, *warnings, tt.took, tt.warnings)
				}
			})
		})
	}
}

// A publish has succeeded if the document has the new content, although the response was lost.
func TestReplaceSucceedsIfOnlyTheResponseIsLost(t *testing.T) {
	b := &fakeBackend{publishErr: errors.New("connection reset")}
	c, _ := newClient(b)
	if err := c.Replace(t.Context(), "x", "new", ""); err != nil || b.writes != 1 {
		t.Errorf("got %v after %d writes, want one that succeeds", err, b.writes)
	}
}

func TestEditSavesReadsAndRetriesAfterConflict(t *testing.T) {
	add := func(text string) (string, error) { return text + "+", nil }
	synctest.Test(t, func(t *testing.T) {
		b := &fakeBackend{text: "a"}
		c, _ := newClient(b)
		edit := func(f func(string) (string, error), want string, loads, writes int) {
			t.Helper()
			b.loads, b.writes = 0, 0
			if err := c.Edit(t.Context(), "x", f); err != nil || b.text != want || b.loads != loads || b.writes != writes {
				t.Errorf("got %q, %v after %d loads and %d writes, want %q after %d and %d", b.text, err, b.loads, b.writes, want, loads, writes)
			}
		}
		edit(add, "a+", 1, 1)
		edit(add, "a++", 0, 1)                                                    // the content is known
		edit(func(text string) (string, error) { return text, nil }, "a++", 1, 0) // nothing to write
		b.beforePublish = func() { b.text, b.beforePublish = "other", nil }       // another author
		edit(add, "other+", 2, 2)                                                 // one load after the conflict finds the publish of the other author
		b.beforePublish = func() { b.text += "!" }                                // at each attempt
		if err := c.Edit(t.Context(), "x", add); !errors.Is(err, sdk.ErrConflict) {
			t.Errorf("got %v after constant conflicts, want the conflict", err)
		}
	})
}

func TestUpdateIndexPublishesOnlyChanges(t *testing.T) {
	set := func(revision int64) func(*sdk.Index) (bool, error) {
		return func(ix *sdk.Index) (bool, error) {
			changed := ix.Channels["checkout"] != revision
			ix.Channels["checkout"] = revision
			return changed, nil
		}
	}
	c, _ := newClient(&fakeBackend{})
	for _, tt := range []struct {
		name           string
		above, channel int64
		want           int64
	}{
		{"new index", 0, 3, 1},
		{"no change", 0, 3, 1},
		{"change", 0, 4, 2},
		{"no change, but processes have seen a newer index", 7, 4, 8},
	} {
		ix, err := c.UpdateIndex(t.Context(), tt.above, set(tt.channel))
		if err != nil || ix.Revision != tt.want || ix.Channels["checkout"] != tt.channel {
			t.Errorf("%s: got %+v, %v, want revision %d", tt.name, ix, err, tt.want)
		}
	}
}
