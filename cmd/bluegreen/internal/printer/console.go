package printer

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"

	"github.com/bluegreen-go/bluegreen/internal/system/outqueue"
)

// Escape sequences that erase the rest of a line, and of the screen.
const (
	ClearToLineEnd   = "\x1b[K"
	ClearToScreenEnd = "\x1b[J"
)

// console writes the lines of several goroutines to the standard output and the standard error. On
// a terminal, it keeps a block with the status below them.
type console struct {
	mu                       sync.Mutex
	stdout, stderr           io.Writer
	stdoutQueue, stderrQueue *outqueue.Writer // nil before [Printer.StartQueue]
	terminalSize             func() (columns, rows int)
	status                   string
	drawnLines               int // of the status that is on the screen
}

// consoleStream is one of the two streams of outputs.
type consoleStream struct {
	*console
	out *io.Writer // a field of the console
}

// Write implements [io.Writer].
func (s consoleStream) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drawStatus("")
	n, err := (*s.out).Write(b)
	if strings.HasSuffix(string(b), "\n") {
		s.drawStatus(s.status)
	}
	return n, err
}

// showStatus replaces the status; "" removes it.
func (c *console) showStatus(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status = text
	c.drawStatus(text)
}

// drawStatus writes the text in place of the status, cut to the size of the terminal. The cursor stays in its last line.
func (c *console) drawStatus(text string) {
	if c.stdoutQueue != nil && c.stdoutQueue.IsBehind() { // outdated blocks would fill the queue
		text = ""
	}
	if text == "" && c.drawnLines == 0 {
		return
	}
	const lineUp, wrapOff, wrapOn = "\x1b[A", "\x1b[?7l", "\x1b[?7h" // some terminals give "…" two columns
	back := "\r" + strings.Repeat(lineUp, max(0, c.drawnLines-1))
	if text == "" {
		c.drawnLines = 0
		fmt.Fprint(c.stdout, back+ClearToScreenEnd)
		return
	}
	columns, rows := c.terminalSize()
	block := FitToTerminal(text, columns-1, rows)
	c.drawnLines = strings.Count(block, "\n")
	fmt.Fprint(c.stdout, back+wrapOff+strings.TrimSuffix(block, "\n")+wrapOn+ClearToScreenEnd)
}

// FitToTerminal cuts a text to the size of a terminal; 0 means unlimited.
func FitToTerminal(text string, columns, rows int) string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if rows > 2 && len(lines) >= rows {
		more := len(lines) - (rows - 2)
		lines = append(lines[:rows-2:rows-2], fmt.Sprintf("… and %d more lines; enlarge the terminal to see them", more))
	}
	var b strings.Builder
	for _, line := range lines {
		if columns > 1 && displayWidth(line) > columns {
			line = cutToWidth(line, columns-1) + "…"
		}
		b.WriteString(line + ClearToLineEnd + "\n")
	}
	return b.String()
}

// DetectTerminal returns a function that returns the size of the terminal f. It returns nil if f is not a
// terminal that supports cursor movement.
func DetectTerminal(f *os.File) func() (columns, rows int) {
	size := func() (columns, rows int) {
		columns, rows, _ = term.GetSize(int(f.Fd())) // both are 0 after an error
		return columns, rows
	}
	if columns, rows := size(); columns == 0 && rows == 0 || os.Getenv("TERM") == "dumb" || os.Getenv("TERM") == "" {
		return nil
	}
	return size
}
