package steps

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// AddFacts is like the method of the reader. When the new code has been opened, it also records the changed services
// that still run their old program.
func (e *Executor) AddFacts(ctx context.Context, rec *record.Record, in record.Input) {
	e.Reader.AddFacts(ctx, rec, in)
	if step := rec.Step(); rec.State.Status != record.Running || step.Kind != plan.Open || step.Phase != plan.Ramping {
		return
	}
	ch, reports := e.ReadReports(ctx, rec.Channel)
	if ch == nil {
		return // a notice must not delay the release
	}
	same := slices.DeleteFunc(fleet.ServicesWithSameProgram(reports, rec.First()), func(service string) bool {
		return !ch.Has(service) || !rec.DeploysService(service)
	})
	rec.Facts.SameProgram, rec.Facts.DeploymentOutput = same, ""
	if len(same) > 0 {
		rec.Facts.DeploymentOutput = e.output.lastLines()
	}
}

// maxOutputBytes keeps the end of a script's output short enough for a table.
const maxOutputBytes = 200

// scriptOutput has the output of the successful calls of deploy.command in the last deployment. A nil value
// discards it. Its methods may be called concurrently.
type scriptOutput struct {
	mu   sync.Mutex
	text string
}

func (o *scriptOutput) reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text = ""
}

// add appends a text that has no secrets.
func (o *scriptOutput) add(text string) {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text = strings.Join(strings.Fields(o.text+" "+text), " ")
	if cut := len(o.text) - maxOutputBytes; cut > 0 {
		o.text = "…" + strings.ToValidUTF8(o.text[cut:], "")
	}
}

// lastLines returns the end of the output on one line.
func (o *scriptOutput) lastLines() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text
}
