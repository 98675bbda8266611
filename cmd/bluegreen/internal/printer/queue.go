package printer

import (
	"context"
	"io"
	"os"

	"github.com/bluegreen-go/bluegreen/internal/system/outqueue"
)

// StartQueue lets all further output pass through queues, so that output that blocks or breaks cannot stop the
// command. The command must call [Printer.Flush] at its end.
func (p *Printer) StartQueue() {
	c := p.console
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stdoutQueue = outqueue.New(c.stdout)
	c.stderrQueue = c.stdoutQueue // one queue keeps the order of both streams
	if !isSameOutput(c.stdout, c.stderr) {
		c.stderrQueue = outqueue.New(c.stderr) // a blocked log must not cost the result
	}
	c.stdout, c.stderr = c.stdoutQueue, c.stderrQueue
}

// Flush waits for the queued output, within the limits of [outqueue.Writer.Flush]. If Stdout has lost lines, it says
// so on Stderr.
func (p *Printer) Flush(ctx context.Context) {
	c := p.console
	if c.stdoutQueue == nil {
		return
	}
	ctx, cancel := outqueue.FlushContext(ctx)
	defer cancel()
	if warning := c.stdoutQueue.Flush(ctx); warning != "" && c.stderrQueue != c.stdoutQueue {
		p.Logf("%s", warning)
	}
	if warning := c.stderrQueue.Flush(ctx); warning != "" && c.stderrQueue != c.stdoutQueue && !p.IsStructured() {
		p.Printf("%s", warning)
		c.stdoutQueue.Flush(ctx)
	}
}

func isSameOutput(a, b io.Writer) bool {
	fileA, isFileA := a.(*os.File)
	fileB, isFileB := b.(*os.File)
	if !isFileA || !isFileB {
		return a == b
	}
	infoA, errA := fileA.Stat()
	infoB, errB := fileB.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
