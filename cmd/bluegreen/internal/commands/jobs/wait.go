package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// runTracker tracks the shards of a job during a manual run.
type runTracker struct {
	triggerTime       time.Time
	lane              string  // the lane of the run; "" if none
	previousRunTokens []int64 // of the newest start of each shard for an earlier trigger time
}

// pendingShards returns the shards that have not run yet. left contains the shards that will not run,
// because their job skips triggers during a run.
func (w *runTracker) pendingShards(s *jobStatus) (holds []fleet.Blocker, left []string) {
	if len(s.Items) != len(w.previousRunTokens) { // the first check, or a changed definition
		w.previousRunTokens = make([]int64, len(s.Items))
	}
	for i, it := range s.Items {
		fired := it.Fire
		if w.lane != "" {
			fired = it.InLane
		}
		hold := fleet.Blocker{Kind: fleet.KindBehind, Service: s.Service, Color: s.memberColor(it.Next), Detail: message.Text(fmt.Sprintf("shard %d has not started", i))}
		switch {
		case it.State == status.ItemUnreadable:
			hold.Detail = message.Text(fmt.Sprintf("shard %d: %s", i, it.Note))
		case it.State == status.ItemRunning && (fired.Before(w.triggerTime) || (it.Lane == "") == (w.lane == "")):
			hold.Kind, hold.Color, hold.Host = fleet.KindBusy, s.memberColor(it.By), it.Host
			hold.Detail = message.Text(fmt.Sprintf("shard %d runs on %s", i, it.Host))
		case !fired.Before(w.triggerTime) && it.Token > w.previousRunTokens[i]:
			continue
		case !fired.Before(w.triggerTime):
			left = append(left, fmt.Sprint(i))
			continue
		}
		if fired.Before(w.triggerTime) {
			w.previousRunTokens[i] = it.Token
		}
		holds = append(holds, hold)
	}
	return holds, left
}

// memberColor returns the colour of a member.
func (s *jobStatus) memberColor(id string) sdk.Color {
	for _, m := range s.Members {
		if m.ID == id {
			return m.Color
		}
	}
	return sdk.Neutral
}

// errRunSkipped reports that a requested run will not start.
var errRunSkipped = errors.New("the run was skipped, because the shard was still running (job.WithoutMisfire)")

// waitForRun blocks until all shards of a job have run for the trigger time. s is the status of the
// job before the run.
func waitForRun(ctx context.Context, out *printer.Printer, jobs *jobReader, e jobEditArgs, s *jobStatus, fire time.Time) error {
	began, waiting := time.Now(), -1
	limit, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	w := &runTracker{triggerTime: fire, lane: e.lane}
	holds, left := w.pendingShards(s)
	var silent error // the reason if the status is outdated
	for {
		now, err := jobs.readStatus(limit, e.service, e.job)
		if errors.Is(err, job.ErrNoJob) {
			return err
		}
		switch {
		case err == nil:
			s, silent = now, nil
			holds, left = w.pendingShards(s)
		case limit.Err() == nil: // Nacos may become available again before the timeout
			silent = err
		}
		switch {
		case len(holds) == 0 && len(left) > 0:
			return fmt.Errorf("service %s, job %s, shards %s: %w", e.service, e.job, strings.Join(left, ", "), errRunSkipped)
		case len(holds) == 0 && out.IsStructured():
			return out.Encode(s)
		case len(holds) == 0:
			out.Printf("%s %s  %d shards have run%s\n", e.service, e.job, len(s.Items), jobstatus.LaneSuffix(e.lane))
			return nil
		case len(holds) != waiting:
			waiting = len(holds)
			jobs.progress.Set(fmt.Sprintf("%d of %d shards have run", len(s.Items)-waiting, len(s.Items)), 0)
		}
		select {
		case <-time.After(basePollInterval + time.Duration(len(s.Items))*pollIntervalPerShard):
		case <-limit.Done():
			blockers := s.Nobody
			if e.lane != "" {
				blockers = s.laneRunBlockers(e.lane)
			}
			return newRunTimeoutError(e, time.Since(began), blockers, holds, cmp.Or(ctx.Err(), silent))
		}
	}
}

// Each check of a job needs one request per shard. Therefore the interval grows with the number of
// shards.
const (
	basePollInterval     = 500 * time.Millisecond
	pollIntervalPerShard = 5 * time.Millisecond
)

func newRunTimeoutError(e jobEditArgs, after time.Duration, blockers []message.Message, holds []fleet.Blocker, cause error) error {
	var text strings.Builder
	fmt.Fprintf(&text, "service %s, job %s: waited %s for the run", e.service, e.job, after.Round(time.Millisecond))
	if cause != nil {
		fmt.Fprintf(&text, " (%v)", cause)
	}
	for _, why := range blockers {
		text.WriteString("\n  no shard can start: " + why.String())
	}
	for i, h := range holds {
		if i == printer.MaxListedItems {
			fmt.Fprintf(&text, "\n  and %d more", len(holds)-i)
			break
		}
		text.WriteString("\n  " + h.String())
	}
	return exit.NewBlockedError(text.String(), &store.WaitError{What: message.Text("the run of job " + e.job), After: after, Holds: holds, Cause: cause})
}
