package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newJobRunCommand(g *session.Globals) *cobra.Command {
	var e jobEditArgs
	cmd := &cobra.Command{
		Use: "run SERVICE JOB", Short: "Run all shards of a job once now, in addition to its schedule",
		Long: `This command starts all shards of a job once now, in addition to its schedule, on the processes
that normally run them. A shard that is running starts again after its current run. If the job
is paused, or if no process may run it, the run waits at most until the job's starting deadline.

With --lane the run belongs to that lane: it uses the processes of the lane, or of its parent,
or all processes if neither has the job. Calls of the run stay in the lane.

With --color all shards run on that colour. It must be open, and needs no share.

With --wait the command ends when each shard has ended its run, and exits 3 if that takes too
long. The log and the metrics of the job say if the runs were successful.`,
		Example: "bluegreen job run order settle --wait",
	}
	cmd.Flags().StringVar(&e.reason, "reason", "", "reason for the run, shown with the job")
	cmd.Flags().StringVar(&e.lane, "lane", "", "run the job in this lane")
	cmd.Flags().StringVar(&e.color, "color", "", "run the job on this colour: blue or green")
	cmd.Flags().BoolVar(&e.shouldWait, "wait", false, "wait until all shards have run; does not work with job.WithoutClaims")
	cmd.Flags().DurationVar(&e.timeout, "timeout", job.DefaultStartingDeadline, "time limit of --wait")
	return e.bindCommand(g.NewClient(), cmd, session.WriteFlags, runJob)
}

func runJob(ctx context.Context, client *session.Client, jobs *jobReader, e jobEditArgs) error {
	if l, there := jobs.rules.Lane(e.lane); e.lane != "" && (!there || l.Closing) {
		return fmt.Errorf("lane %s: %w, or the lane is closing; see bluegreen lane list", e.lane, store.ErrNoLane)
	}
	s, err := jobs.readStatus(ctx, e.service, e.job)
	if err != nil {
		return err
	}
	if e.color != "" {
		if e.lane, err = resolveColorFlag(ctx, jobs, e); err != nil {
			return err
		}
	}
	if why := jobstatus.ClockProblems((*status.Job)(s)); len(why) > 0 && e.lane == "" {
		return fmt.Errorf("service %s, job %s: cannot request a run: %s", e.service, e.job, why[0])
	}
	note := job.NoteOf(client.Author, e.reason)
	note.At, note.Lane = nextUnusedTriggerTime(note.At, s), e.lane
	if err := editJob(ctx, client, jobs, e, func(admin *job.Admin) error { return admin.Run(ctx, e.job, note) }, func(_, is *job.Agreement) string {
		return fmt.Sprintf("%d shards will run now", is.Definition.Items) + jobstatus.LaneSuffix(e.lane)
	}); err != nil {
		return err
	}
	blockers := s.Nobody
	if e.lane != "" {
		if s, err = jobs.readStatus(ctx, e.service, e.job); err != nil {
			return err
		}
		blockers = s.laneRunBlockers(e.lane)
	}
	if len(blockers) > 0 {
		fmt.Fprintln(client.Out.Stderr, "no shard can start yet:", message.Join(blockers...))
	}
	if !e.shouldWait || client.IsDryRun {
		return nil
	}
	return waitForRun(ctx, client.Out, jobs, e, s, note.At)
}

// resolveColorFlag returns the lane that stands for --color. It refuses a colour that cannot run the job now.
func resolveColorFlag(ctx context.Context, jobs *jobReader, e jobEditArgs) (lane string, err error) {
	color, err := sdk.ParseColor(e.color)
	switch {
	case err != nil || color == sdk.Neutral:
		return "", exit.Usagef("--color: got %q, want blue or green", e.color)
	case e.lane != "":
		return "", exit.Usagef("--color and --lane exclude each other, because a process in a lane has no colour")
	}
	lane = job.LaneOfColor(color)
	o, err := job.NewAdmin(jobs.Coordinator, e.service).Job(ctx, e.job)
	if errors.Is(err, job.ErrNoJob) { // only the new code has the job, and has not run it yet
		return lane, nil
	}
	if err == nil && o.Agreement.OwnersIn(lane, jobs.rules, o.Members)[0] == "" {
		err = exit.AsRefusedError(fmt.Errorf("service %s, job %s: %s cannot run it: the colour must be open (its stage is %s), and one of its processes must have the job with %d shards",
			e.service, e.job, color, jobs.rules.StageOf(e.service, color), len(o.Items)))
	}
	return lane, err
}

// laneRunBlockers returns the reasons why the newest run in a lane does not start.
func (s *jobStatus) laneRunBlockers(lane string) (why []message.Message) {
	if s.Hold != nil {
		why = []message.Message{s.Nobody[0]}
	}
	if run := s.InLane; run != nil && run.Lane == lane && run.Nobody != "" {
		why = append(why, message.Text(run.Nobody))
	}
	return why
}

// maxClockSkew is the maximum expected difference between clocks.
const maxClockSkew = time.Minute

// nextUnusedTriggerTime returns a trigger time that no shard has had. If the clock of this machine is behind
// the clocks of the processes, the present time may be before their last trigger time. Then nothing
// would run.
func nextUnusedTriggerTime(now time.Time, s *jobStatus) time.Time {
	now = now.UTC().Truncate(time.Millisecond)
	last := (*status.Job)(s).LastFire()
	for _, it := range s.Items {
		if it.InLane.After(last) {
			last = it.InLane
		}
	}
	if !last.Before(now) && last.Sub(now) < maxClockSkew {
		now = last.Add(time.Millisecond)
	}
	return now
}
