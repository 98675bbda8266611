package sdk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// writableSource is a source that processes may write to.
type writableSource struct {
	*MemorySource
	beforePublish func(attempt int) error // called before each write; nil: no error
	attempts      int
}

func newWritableSource(t *testing.T, channels ...*Channel) *writableSource {
	t.Helper()
	memory, err := NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	return &writableSource{MemorySource: memory}
}

func (s *writableSource) Publish(ctx context.Context, dataID, content, old string) error {
	s.attempts++
	if s.beforePublish != nil {
		if err := s.beforePublish(s.attempts); err != nil {
			return err
		}
	}
	if now, err := s.Load(ctx, dataID); err != nil || now != old {
		return errors.Join(err, ErrConflict)
	}
	s.Put(dataID, content)
	return nil
}

// A process that ends while a channel is active leaves a note that control can read.
func TestShutdownWritesExitRecord(t *testing.T) {
	errRefused := errors.New("no permission")
	for _, tt := range []struct {
		name    string
		channel *Channel
		publish func(attempt int) error
		noted   bool
		warned  int
	}{
		{"during a release", channel(), nil, true, 0},
		{"without a release", channel(makeIdle), nil, false, 0},
		{"after another process was faster", channel(), func(n int) error {
			if n < 4 {
				return fmt.Errorf("publish: %w", ErrConflict)
			}
			return nil
		}, true, 0},
		{"in a slow source", channel(), func(int) error { <-time.After(7 * time.Second); return nil }, true, 0},
		{"in a source that refuses", channel(), func(int) error { return errRefused }, false, 1},
		{"in a source that hangs", channel(), func(int) error { <-time.After(time.Hour); return errRefused }, false, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source := newWritableSource(t, tt.channel)
				source.beforePublish = tt.publish
				log := &syncBuffer{}
				id := Identity{Service: "gateway", Boot: "b1"}
				c, err := NewClient(id, source, WithLastGoodFile(""), WithLogger(slog.New(slog.NewTextHandler(log, nil))), WithReporter(&recordingReporter{}))
				if err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				began := time.Now()
				if err := c.Shutdown(t.Context()); err != nil {
					t.Errorf("Shutdown: %v", err)
				}
				if took := time.Since(began); took > exitRecordTimeout+shutdownGrace {
					t.Errorf("Shutdown took %v", took)
				}
				found, err := SaidGoodbye(t.Context(), source.Load, []string{"b0", "b1"})
				if err != nil || slices.Contains(found, "b0") || slices.Contains(found, "b1") != tt.noted {
					t.Errorf("SaidGoodbye = %v, %v; want b1 %t", found, err, tt.noted)
				}
				if got := log.count("cannot record the shutdown"); got != tt.warned {
					t.Errorf("%d warnings, want %d", got, tt.warned)
				}
				<-time.After(2 * time.Hour) // the hanging publish ends
			})
		})
	}
}

// A full document keeps the newest boot IDs, and an unreadable document does not hide the others.
func TestExitRecordsAreLimited(t *testing.T) {
	source := newWritableSource(t)
	full := &exitRecords{APIVersion: APIVersion}
	for i := range maxExitRecords {
		full.Boots = append(full.Boots, fmt.Sprint("old", i))
	}
	text, err := Render(full)
	if err != nil {
		t.Fatal(err)
	}
	source.Put(exitRecordDataID("b1"), text)
	if err := publishExitRecord(t.Context(), source, "b1"); err != nil {
		t.Fatal(err)
	}
	text, _ = source.Load(t.Context(), exitRecordDataID("b1"))
	g, err := parseExitRecords("", text)
	if err != nil || len(g.Boots) != maxExitRecords || g.Boots[0] != "old1" || g.Boots[maxExitRecords-1] != "b1" {
		t.Errorf("%d boot ids, %v, want %d without the oldest", len(g.Boots), err, maxExitRecords)
	}
	other := "b2"
	for i := 3; exitRecordDataID(other) == exitRecordDataID("b1"); i++ {
		other = fmt.Sprint("b", i)
	}
	source.Put(exitRecordDataID(other), "{")
	if found, err := SaidGoodbye(t.Context(), source.Load, []string{other, "b1"}); err == nil || !slices.Equal(found, []string{"b1"}) {
		t.Errorf("SaidGoodbye = %v, %v; want b1 and an error for the other document", found, err)
	}
}
