// Package outqueue separates a program from its output. A stopped terminal, a full pipe, a broken pipe or a full disk
// then costs lines of output, and does not stop the program.
package outqueue

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/grace"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

const (
	// capacity is the number of bytes that may wait for the output.
	capacity = 4 << 20
	// maxWriteDelay is how long a write waits for room in a full queue. So a slow reader loses nothing of a burst.
	maxWriteDelay = time.Second
	// blockedAfter is the duration of one write after which [Writer.Flush] gives up.
	blockedAfter = 5 * time.Second
	// flushGracePeriod is how long an interrupted program waits for its output.
	flushGracePeriod = time.Second
)

// Writer passes its writes to an output in the background, in their order. It drops the oldest writes while the
// output blocks, and each write that fails. The next write that succeeds follows a warning about the loss. A Writer
// is safe for concurrent use.
type Writer struct {
	out      io.Writer
	progress wake.Signal // a write to out has ended

	mu           sync.Mutex
	queue        [][]byte
	queuedBytes  int
	current      []byte    // the write that out has now
	currentSince time.Time // zero: no goroutine writes to out
	isDropping   bool      // a write has waited in vain, so no other write waits until the queue is empty
	lostLines    int       // since the last warning
}

// New returns a writer to out.
func New(out io.Writer) *Writer { return &Writer{out: out, progress: wake.NewSignal()} }

// SurviveBrokenPipe lets a write to a broken standard output or standard error fail. By default, SIGPIPE ends the
// process. Child processes keep that default; they would lose it if this process ignored the signal.
func SurviveBrokenPipe() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

// Write implements [io.Writer]. It never fails.
func (w *Writer) Write(text []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for deadline := time.Now().Add(maxWriteDelay); w.queuedBytes >= capacity && !w.isDropping; {
		w.awaitProgress(context.Background(), deadline)
		w.isDropping = w.isDropping || !time.Now().Before(deadline)
	}
	for w.queuedBytes >= capacity {
		w.lostLines += countLines(w.takeOldest())
	}
	w.queue = append(w.queue, bytes.Clone(text))
	w.queuedBytes += len(text)
	if w.currentSince.IsZero() {
		w.currentSince = time.Now()
		go w.writeUntilEmpty()
	}
	return len(text), nil
}

// IsBehind reports whether the present write to the output has already taken a noticeable time.
func (w *Writer) IsBehind() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.currentSince.IsZero() && time.Since(w.currentSince) >= maxWriteDelay
}

// FlushContext returns the context for [Writer.Flush] in a program that a signal may interrupt. It ends 1 s after
// interrupted has ended, and at the earliest 1 s after this call.
func FlushContext(interrupted context.Context) (context.Context, context.CancelFunc) {
	return grace.Extend(interrupted, flushGracePeriod)
}

// Flush blocks until the output has taken all writes. It gives up if one write takes 5 s, or when ctx ends.
// It returns a warning about the lines that the output has neither got nor been warned of, or "" if there are none.
func (w *Writer) Flush(ctx context.Context) (warning string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for time.Since(w.currentSince) < blockedAfter && ctx.Err() == nil {
		w.awaitProgress(ctx, w.currentSince.Add(blockedAfter))
	}
	for len(w.queue) > 0 {
		w.lostLines += countLines(w.takeOldest())
	}
	return describeLoss(w.lostLines + countLines(w.current))
}

// awaitProgress releases the lock until a write to the output ends, ctx ends, or the deadline has come.
func (w *Writer) awaitProgress(ctx context.Context, deadline time.Time) {
	w.mu.Unlock()
	defer w.mu.Lock()
	select {
	case <-w.progress:
	case <-ctx.Done():
	case <-time.After(time.Until(deadline)):
	}
}

// takeOldest removes the oldest write from the queue. It needs the lock.
func (w *Writer) takeOldest() []byte {
	text := w.queue[0]
	w.queue[0], w.queue = nil, w.queue[1:]
	w.queuedBytes -= len(text)
	return text
}

func (w *Writer) writeUntilEmpty() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.queue) > 0 {
		text, lostLines := w.takeOldest(), w.lostLines
		w.current, w.currentSince = text, time.Now()
		w.mu.Unlock()
		err := w.writeAfterLoss(text, lostLines)
		w.mu.Lock()
		if err != nil {
			w.lostLines += countLines(text)
		} else {
			w.lostLines -= lostLines
		}
		w.progress.Notify()
	}
	w.current, w.currentSince, w.isDropping = nil, time.Time{}, false
}

func (w *Writer) writeAfterLoss(text []byte, lostLines int) error {
	if lostLines > 0 {
		text = append([]byte("\n"+describeLoss(lostLines)), text...) // the last line may be incomplete
	}
	_, err := w.out.Write(text)
	return err
}

// countLines counts a part of a line as one line.
func countLines(text []byte) int { return max(bytes.Count(text, []byte("\n")), min(len(text), 1)) }

func describeLoss(lines int) string {
	if lines == 0 {
		return ""
	}
	return fmt.Sprintf("warning: the output was blocked or broken, so lines were dropped: %d\n", lines)
}
