package releases

import (
	"context"
	"fmt"
	"log/slog"
	"sync"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
)

// runner connects a command to the [release.Runner] of releases, and prints its progress.
type runner struct {
	conn            *connect.Connection // set while the store is open
	client          *session.Client
	events          *eventLog
	shouldFailFast  bool // see [release.WithFailFast]
	acceptsCommands bool
	job             release.Job
	planFile        string // has commands that this host may execute
	appliedFile     string // for the advice; "": unknown
	configFiles     map[string]string
	advise          func(record.Change) // set during runToEnd
}

func newRunner(client *session.Client) *runner {
	return &runner{client: client, events: &eventLog{log: printer.Log{Out: client.Out.Stderr}}}
}

// bindCommand adds the flags of the commands that run a release. Without --verbose, such a command prints
// one line for each event.
func (r *runner) bindCommand(cmd *cobra.Command, flags session.Flags) *cobra.Command {
	cmd.Flags().BoolVarP(&r.events.isVerbose, "verbose", "v", false, "show each publish and each wait, not only the steps")
	cmd.Flags().BoolVar(&r.shouldFailFast, "fail-fast", false, "exit 10 when the release stays aborted or has failed, instead of waiting for an operator")
	runCommand := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r.client.OnlyUrgentEvents = !r.events.isVerbose
		return runCommand(cmd, args)
	}
	return r.client.Bind(cmd, flags)
}

// forStage returns a copy that uses the Nacos of a stage.
func (r *runner) forStage(s *input.Stage) *runner {
	r.events.lastSkippedRevision = 0 // each stage has its own revisions
	return &runner{
		client: r.client.ForStage(s.Nacos), events: r.events, shouldFailFast: r.shouldFailFast, acceptsCommands: r.acceptsCommands,
		job: s.Job, configFiles: s.ConfigFiles, appliedFile: r.appliedFile,
	}
}

// withReleaseRunner connects to Nacos, calls f, and disconnects.
func (r *runner) withReleaseRunner(ctx context.Context, f func(s *store.Store, releases *release.Runner) error) error {
	r.readPlanFile()
	return r.client.WithStore(ctx, func(s *store.Store, conn *connect.Connection) error {
		r.conn = conn
		return f(s, release.NewRunner(s, release.WithAuthor(r.client.Author), release.WithFailFast(r.shouldFailFast), release.WithLogger(printer.SentenceLogger(slog.LevelInfo, r.events.logNotice)),
			release.WithMigration(handover.Migrate, handover.RekeyForRelease), release.WithHostChecks(), release.WithCommands(r.client.Commands), release.WithEventObserver(r.events.logEvent),
			release.WithObserver(r.logChange), release.WithGateObserver(r.events.logGate), r.client.ConfigFilesOption(r.configFiles),
			release.WithJob(r.job), release.WithSuspensionAtEnd()))
	})
}

func (r *runner) logChange(c record.Change) {
	endsCommand := r.shouldFailFast && (c.Status == record.Failed || c.Status == record.Aborted) // its result has the advice
	isStop := exit.WaitsForOperator(c.Status) || c.Input == record.Fail
	if r.events.logChange(c) && isStop && !endsCommand && r.advise != nil {
		r.advise(c)
	}
	r.client.Activity.Set("the release is "+string(c.Status), 0)
}

// logAdvice prints the cause and the next action after a stop, and the work that an abort has not stopped. Before the
// acceptance, it prints the verdict on each service.
func (r *runner) logAdvice(ctx context.Context, s *store.Store, releases *release.Runner, channel string, c record.Change) {
	rec, err := releases.Get(ctx, channel)
	if err != nil || rec.Revision != c.Revision { // a later change has the advice, or needs none
		return
	}
	const keepsRunning = "this command keeps running; type the next one in another terminal\n"
	if rec.State.Status == record.Aborted {
		printer.WriteSummary(r.client.Out.Stderr, r.readResult(ctx, s, rec), r.events.isVerbose)
		r.client.Out.Logf(keepsRunning)
		return
	}
	t := timeline.Of(rec, timeline.Input{})
	if rec.State.Status == record.Waiting && rec.Step().Phase == plan.Verifying {
		printer.WriteServices(r.client.Out.Stderr, t.Services)
	}
	printer.WriteCause(r.client.Out.Stderr, rec)
	printer.WriteFact(r.client.Out.Stderr, "warning", rec.RemainingWorkText())
	printer.WriteFact(r.client.Out.Stderr, "next", t.Next.Text(channel))
	if t.Next.Command != "" {
		r.client.Out.Logf(keepsRunning)
	}
}

// runToEnd runs the stored release of a channel, and prints the result. With --on-publish, the
// proxy also follows the publishes of other operators during that time.
func (r *runner) runToEnd(ctx context.Context, s *store.Store, releases *release.Runner, channel string) error {
	r.advise = func(c record.Change) { r.logAdvice(ctx, s, releases, channel, c) }
	followCtx, stopFollowing := context.WithCancel(ctx)
	live := newLiveView(s, channel)
	r.client.Activity.SetDescriber(func(isTerminal bool) string { return live.describe(followCtx, isTerminal) })
	var following sync.WaitGroup
	if r.client.OnPublish != "" {
		following.Go(func() { session.RunHookOnChanges(followCtx, r.client.Out, s, channel) })
	}
	began, _ := releases.Get(ctx, channel) // the runner reports the error
	awaitOffer := r.offerWhileRunning(followCtx, began)
	rec, err := releases.Run(ctx, channel)
	stopFollowing()
	awaitOffer()
	following.Wait()
	r.client.Activity.Stop()
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w\n%s", context.Cause(ctx), releases.AnnounceInterruption(ctx, channel))
	} else if err != nil {
		return err
	}
	err = printRelease(r.client.Out, r.readResult(ctx, s, rec), r.events.isVerbose)
	if rec.State.Over() && rec.HasOwnRollback() && began != nil && !began.State.Over() {
		return exit.ErrorForOwnRollback(rec)
	}
	return err
}

// readResult returns the board of a release that has stopped, without a reason that the events have given.
func (r *runner) readResult(ctx context.Context, s *store.Store, rec *record.Record) *status.Board {
	b := readBoard(ctx, s, rec)
	if b.Release.LastChange().Revision != rec.LastChange().Revision { // the exit code is that of the stop, whatever operators have done since
		b = boardOfRecord(rec)
	}
	if r.events.hasSaid(b.Timeline.Reason) && !rec.State.Over() { // a rollback has many lines since its reason
		b.Timeline.Reason = message.Message{}
	}
	if r.appliedFile != "" {
		b.Timeline.NamePlanFile(r.appliedFile)
	}
	return b
}
