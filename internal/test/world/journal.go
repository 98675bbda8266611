package world

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
)

// journal is the log of a story.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

// realProcess is the name of each guard, which takes it from the real machine.
var realProcess = func() string {
	host, _ := os.Hostname()
	return fmt.Sprint(host, ":", os.Getpid())
}()

// logf adds a line to the journal. It replaces the names that differ between two runs.
func (w *world) logf(format string, args ...any) {
	line := strings.ReplaceAll(fmt.Sprintf(format, args...), w.dir, "/world")
	line = strings.ReplaceAll(line, realProcess, "guard:1")
	withLock(&w.journal.mu, func() { fmt.Fprintf(&w.journal.text, "%8.3f %s\n", w.elapsed().Seconds(), line) })
}

// output copies the output of a program to the journal while the program lives.
type output struct {
	name string
	link *link
}

func (o output) Write(text []byte) (int, error) {
	if !o.link.isDead.Load() {
		o.link.server.world.onOutput(text)
		for line := range bytes.Lines(text) {
			o.link.server.world.logf("    %s: %s", o.name, bytes.TrimRight(line, "\n"))
		}
	}
	return len(text), nil
}

// onOutput passes an announcement of harm to the judge and the operator.
func (w *world) onOutput(text []byte) {
	if bytes.Contains(text, []byte("worse than before")) {
		w.judge.onAnnouncement(string(text))
		w.operator.onAnnouncement()
	}
}

// commandOutput is an output that events can block or break.
type commandOutput struct {
	output
	command *command
}

func (o commandOutput) Write(text []byte) (int, error) {
	if err := o.link.server.world.awaitOutput(o.command); err != nil {
		return 0, err
	}
	return o.output.Write(text)
}

// terminal is the output of a command until it exits. cobra keeps the flags of all commands in a global map,
// and they would keep each world in memory.
type terminal struct{ atomic.Pointer[commandOutput] }

func (t *terminal) Write(text []byte) (int, error) {
	if out := t.Load(); out != nil {
		return out.Write(text)
	}
	return len(text), nil
}
