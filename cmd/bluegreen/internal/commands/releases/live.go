package releases

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

const (
	// liveReadTimeout limits one read of the board. It covers the reports of a large fleet.
	liveReadTimeout = 15 * time.Second
	// liveRest is the pause after a read, as a multiple of its duration. So the display adds little to a busy Nacos.
	liveRest = 4
	// liveSteps is the number of steps in the block.
	liveSteps = 9
)

// liveView describes a running release while it has no event. One goroutine may use it.
type liveView struct {
	watcher  *status.Watcher
	board    *status.Board
	err      error
	nextRead time.Time
}

func newLiveView(s *store.Store, channel string) *liveView {
	return &liveView{watcher: status.NewWatcher(s.With(store.WithRetryTimeout(0)), channel)}
}

func (v *liveView) readIfDue(ctx context.Context) {
	began := time.Now()
	if began.Before(v.nextRead) {
		return
	}
	limited, cancel := context.WithTimeout(ctx, liveReadTimeout)
	defer cancel()
	board, err := v.watcher.Look(limited)
	if ctx.Err() != nil {
		return
	}
	v.board = board
	v.err = err
	v.nextRead = time.Now().Add(min(liveRest*time.Since(began), liveReadTimeout))
}

// describe returns the block for a terminal, or the present step with its wait for a log.
func (v *liveView) describe(ctx context.Context, isTerminal bool) string {
	v.readIfDue(ctx)
	switch {
	case v.err != nil:
		return "the release cannot be read; check Nacos: " + status.Line(v.err) + "\n"
	case v.board == nil, v.board.Timeline == nil:
		return ""
	}
	t := v.board.Timeline
	var text strings.Builder
	if isTerminal {
		text.WriteString("\n")
		printer.WriteSteps(&text, t, liveSteps)
		printer.WritePresent(&text, v.board.Release.Channel, t)
	} else {
		text.WriteString(cmp.Or(t.Position(), t.State.String()))
		if present, _ := t.Present(); present.Took >= time.Second && t.Next.Command == "" {
			fmt.Fprintf(&text, " (%s)", present.Took.Round(time.Second))
		}
		text.WriteString("\n")
		printer.WriteFact(&text, "until", printer.FormatUntil(t))
		printer.WriteBlocked(&text, v.board.Release.Channel, t.Blocked, false)
		if t.Suspicion != nil { // the verdict has its figures
			printer.WriteFact(&text, "health", t.Verdict.String())
		}
		printer.WriteSuspicion(&text, t)
		printer.WriteFact(&text, "time left", printer.FormatTimeLeft(t))
	}
	printer.WriteFact(&text, "next", t.Next.Text(v.board.Release.Channel))
	return text.String()
}
