package proc

import (
	"bytes"
	"io"
	"strings"
	"sync"
)

// maxLogLines is the maximum number of lines in a Log. This is enough for error messages, and limits
// the memory for long-running processes.
const maxLogLines = 2000

// Log stores the output of a child as lines.
type Log struct {
	mu           sync.Mutex
	outputCopy   io.Writer
	partialLine  []byte
	lines        []string
	droppedLines int           // number of lines that were removed from the front
	lineAdded    chan struct{} // closed and replaced after each new line
}

func newLog(also io.Writer) *Log { return &Log{outputCopy: also, lineAdded: make(chan struct{})} }

// Write implements io.Writer. It never fails.
func (l *Log) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.outputCopy != nil {
		_, _ = l.outputCopy.Write(b)
	}
	l.partialLine = append(l.partialLine, b...)
	grew := false
	for {
		i := bytes.IndexByte(l.partialLine, '\n')
		if i < 0 {
			break
		}
		l.appendLine(string(l.partialLine[:i]))
		l.partialLine = l.partialLine[i+1:]
		grew = true
	}
	if grew {
		close(l.lineAdded)
		l.lineAdded = make(chan struct{})
	}
	return len(b), nil
}

func (l *Log) appendLine(line string) {
	if len(l.lines) == maxLogLines {
		l.lines = l.lines[1:]
		l.droppedLines++
	}
	l.lines = append(l.lines, line)
}

// flushPartialLine stores the last line if it has no line end.
func (l *Log) flushPartialLine() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.partialLine) > 0 {
		l.appendLine(string(l.partialLine))
		l.partialLine = nil
	}
}

func (l *Log) lineAddedSignal() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lineAdded
}

// findLine returns the first line from number from on that contains text. next is the number of the
// first line that was not checked yet.
func (l *Log) findLine(text string, from int) (line string, next int, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := max(from-l.droppedLines, 0); i < len(l.lines); i++ {
		if strings.Contains(l.lines[i], text) {
			return l.lines[i], l.droppedLines + i + 1, true
		}
	}
	return "", l.droppedLines + len(l.lines), false
}

func (l *Log) tail(lines int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines[max(len(l.lines)-lines, 0):], "\n")
}
