package outqueue

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// output is a reader that can be slow, stopped or gone.
type output struct {
	bytes.Buffer
	delay    time.Duration
	resume   chan struct{} // nil: it is not stopped
	isBroken bool
}

func (o *output) Write(text []byte) (int, error) {
	if <-time.After(o.delay); o.resume != nil {
		<-o.resume
	}
	if o.isBroken {
		return 0, syscall.EPIPE
	}
	return o.Buffer.Write(text)
}

// writeBurst writes numbered lines of twice the capacity, and returns them.
func writeBurst(w *Writer) string {
	var all strings.Builder
	for i := range 256 {
		line := fmt.Sprintf("%*d\n", capacity/128-1, i)
		all.WriteString(line)
		fmt.Fprint(w, line)
	}
	return all.String()
}

func TestSlowReaderGetsEverythingInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &output{delay: 300 * time.Millisecond}
		w := New(out)
		want := writeBurst(w)
		if warning := w.Flush(t.Context()); warning != "" || out.String() != want {
			t.Errorf("got %d of %d bytes and the warning %q", out.Len(), len(want), warning)
		}
	})
}

func TestBlockedOutputLosesTheOldestLinesAndSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &output{resume: make(chan struct{})}
		w, began := New(out), time.Now()
		all := writeBurst(w)
		if took := time.Since(began); took > maxWriteDelay || !w.IsBehind() {
			t.Errorf("the writes took %v, want at most %v and a writer that is behind", took, maxWriteDelay)
		}
		close(out.resume)
		warning := w.Flush(t.Context())
		if want := all[:capacity/128] + "\n" + describeLoss(127) + all[capacity:]; warning != "" || out.String() != want {
			t.Errorf("got %q and the warning %q, want the first line, a warning and the newest lines", strings.Fields(out.String()), warning)
		}
	})
}

func TestBrokenOutputIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &output{isBroken: true}
		w := New(out)
		if _, err := fmt.Fprint(w, "one\ntwo\n"); err != nil || w.Flush(t.Context()) != describeLoss(2) {
			t.Errorf("got the error %v, want none and a warning about 2 lines", err)
		}
		out.isBroken = false
		fmt.Fprint(w, "three\n")
		if warning := w.Flush(t.Context()); warning != "" || out.String() != "\n"+describeLoss(2)+"three\n" {
			t.Errorf("got %q and the warning %q", out.String(), warning)
		}
	})
}

func TestFlushGivesUp(t *testing.T) {
	for isInterrupted, want := range map[bool]time.Duration{false: blockedAfter, true: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			out := &output{resume: make(chan struct{})}
			defer close(out.resume)
			w, began := New(out), time.Now()
			fmt.Fprint(w, "one\n")
			program, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			if isInterrupted {
				interrupt()
			}
			ctx, cancel := FlushContext(program)
			defer cancel()
			if warning := w.Flush(ctx); warning != describeLoss(1) || time.Since(began) != want {
				t.Errorf("got %q after %v, want a warning after %v", warning, time.Since(began), want)
			}
		})
	}
}
