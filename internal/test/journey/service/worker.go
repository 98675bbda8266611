package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/worker"
)

// The queue of a worker is a folder with a file for each message. The name says when the message is due, so a rename
// claims it.
const (
	spoolFolder = "spool"
	spoolLease  = time.Minute
)

func spoolFile(work int64, dueIn time.Duration) string {
	return filepath.Join(spoolFolder, fmt.Sprintf("%d-%d", work, time.Now().Add(dueIn).UnixMilli()))
}

func openSpool(p *process) (call, error) {
	return func(_ context.Context, work int64) (string, error) {
		p.writeLine(script.Line{Event: script.Sent, Work: work, IsUncolored: true})
		return "", os.WriteFile(spoolFile(work, 0), nil, 0o600)
	}, os.MkdirAll(spoolFolder, 0o700)
}

func runWorker(p *process) error {
	if err := os.MkdirAll(spoolFolder, 0o700); err != nil {
		return err
	}
	err := worker.Add(p.app, "orders", func(ctx context.Context, w *worker.Worker) (err error) {
		for err == nil && pause.For(ctx, rand.N(200*time.Millisecond)) {
			err = p.pollSpool(ctx, w)
		}
		return err
	})
	if err != nil {
		return err
	}
	return p.app.Serve(nil)
}

func (p *process) pollSpool(ctx context.Context, w *worker.Worker) error {
	files, err := os.ReadDir(spoolFolder)
	for ; len(files) > 0 && err == nil && ctx.Err() == nil; files = files[1:] {
		var work, due int64
		if _, err := fmt.Sscanf(files[0].Name(), "%d-%d", &work, &due); err != nil {
			return err
		}
		claimed := spoolFile(work, spoolLease)
		if due > time.Now().UnixMilli() || os.Rename(filepath.Join(spoolFolder, files[0].Name()), claimed) != nil {
			continue
		}
		if w.Do(ctx, func(ctx context.Context) error {
			p.record(script.StartedOn(os.Getenv("BLUE_GREEN_COLOR")), work)
			_, err := p.work(ctx, work)
			return err
		}) != nil {
			err = os.Rename(claimed, spoolFile(work, time.Second))
			continue
		}
		p.record(script.Handled, work)
		err = os.Remove(claimed)
	}
	return err
}
