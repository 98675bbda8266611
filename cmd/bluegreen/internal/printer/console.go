package printer

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
)

// ClearToLineEnd is the escape sequence that erases the rest of a line on a terminal.
const ClearToLineEnd = "\x1b[K"

// console writes the lines of several goroutines to the standard output and the standard error. On
// a terminal, it keeps a status line below them.
type console struct {
	mu           sync.Mutex
	terminal     io.Writer
	terminalSize func() (columns, rows int)
	statusLine   string
}

// consoleStream is one of the two streams of outputs.
type consoleStream struct {
	*console
	out io.Writer
}

// Write implements [io.Writer].
func (s consoleStream) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drawStatus("")
	n, err := s.out.Write(b)
	if strings.HasSuffix(string(b), "\n") {
		s.drawStatus(s.statusLine)
	}
	return n, err
}

// showStatus replaces the status line; "" removes it.
func (c *console) showStatus(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drawStatus("")
	c.statusLine = text
	c.drawStatus(text)
}

// drawStatus writes the text in place of the status line, cut to the width of the terminal.
func (c *console) drawStatus(text string) {
	if c.statusLine == "" {
		return
	}
	if columns, _ := c.terminalSize(); columns > 1 {
		if r := []rune(text); len(r) >= columns {
			text = string(r[:columns-2]) + "…"
		}
	}
	fmt.Fprint(c.terminal, "\r"+text+ClearToLineEnd)
}

// DetectTerminal returns a function that returns the size of the terminal f. It returns nil if f is not a
// terminal that supports cursor movement.
func DetectTerminal(f *os.File) func() (columns, rows int) {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 || os.Getenv("TERM") == "dumb" || os.Getenv("TERM") == "" {
		return nil
	}
	if columns, rows := terminalSize(f); columns == 0 && rows == 0 {
		return nil // another device
	}
	return func() (int, int) { return terminalSize(f) }
}
