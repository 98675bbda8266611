package release

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/mq/handover"
)

// runner connects a command to the [run.Runner] of releases, and prints its progress.
type runner struct {
	client         *session.Client
	stepLog        *stepLog // nil: print all changes
	shouldFailFast bool     // see [run.WithFailFast]
	configFiles    map[string]string
	conn           *connect.Connection // set during withReleaseRunner
	lastGateResult atomic.Pointer[run.GateResult]
}

// bindCommand adds the flags of the commands that run a release. Without --verbose, such a command prints
// one line for each step.
func (r *runner) bindCommand(cmd *cobra.Command, flags session.Flags) *cobra.Command {
	var isVerbose bool
	cmd.Flags().BoolVarP(&isVerbose, "verbose", "v", false, "show each publish and each wait, not only the steps")
	cmd.Flags().BoolVar(&r.shouldFailFast, "fail-fast", false, "exit 10 when the release is aborted or has failed, instead of waiting for an operator")
	runCommand := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !isVerbose {
			r.stepLog, r.client.OnlyUrgentEvents = &stepLog{out: r.client.Out.Stderr, advice: func(run.Change) string { return "" }}, true
		}
		return runCommand(cmd, args)
	}
	return r.client.Bind(cmd, flags)
}

// forStage returns a copy that uses the Nacos of a stage.
func (r *runner) forStage(s *input.Stage) *runner {
	if r.stepLog != nil {
		r.stepLog.lastSkippedRevision = 0 // each stage has its own revisions
	}
	return &runner{client: r.client.ForStage(s.Nacos), stepLog: r.stepLog, shouldFailFast: r.shouldFailFast, configFiles: s.ConfigFiles}
}

// withReleaseRunner connects to Nacos, calls f, and disconnects.
func (r *runner) withReleaseRunner(ctx context.Context, f func(s *store.Store, releases *run.Runner) error) error {
	return r.client.WithStore(ctx, func(s *store.Store, conn *connect.Connection) error {
		r.conn = conn
		return f(s, run.NewRunner(s, run.WithAuthor(r.client.Author), run.WithFailFast(r.shouldFailFast), run.WithLogger(r.client.Out.Logger()),
			run.WithMigration(handover.Migrate), run.WithObserver(r.logChange), run.WithGateObserver(r.logGateVerdict), r.client.ConfigFilesOption(r.configFiles)))
	})
}

func (r *runner) logChange(c run.Change) {
	if r.stepLog != nil {
		r.stepLog.logChange(c)
	} else {
		r.client.Out.Logf("%v\n", c)
	}
	r.client.Activity.Set(describeActivity(c.Status), 0)
}

func describeActivity(status run.Status) string {
	if exit.WaitsForOperator(status) {
		return fmt.Sprintf("the release is %s; an operator must act, see bluegreen status", status)
	}
	return fmt.Sprintf("the release is %s", status)
}

func (r *runner) logGateVerdict(s run.GateResult) {
	r.lastGateResult.Store(&s)
	if r.stepLog != nil {
		r.stepLog.logGateVerdict(s)
	} else {
		r.client.Out.Logf("%v\n", s)
	}
}

// formatAdvice returns the commands that are possible after a change, and the work that an abort has not stopped.
func formatAdvice(ctx context.Context, releases *run.Runner, channel string, c run.Change) (text string) {
	rec, err := releases.Get(ctx, channel)
	if err != nil || rec.Revision != c.Revision {
		return ""
	}
	var commands []string
	for _, in := range releases.Possible(ctx, rec) {
		commands = append(commands, fmt.Sprintf("bluegreen %s %s", in, channel))
	}
	if len(commands) > 0 {
		text = ": " + strings.Join(commands, " or ")
	}
	if work := rec.RemainingWorkText(); work != "" {
		text += "; " + work
	}
	return text
}

// runToEnd runs the stored release of a channel, and prints the result. With --on-publish, the
// proxy also follows the publishes of other operators during that time.
func (r *runner) runToEnd(ctx context.Context, s *store.Store, releases *run.Runner, channel string) error {
	if r.stepLog != nil {
		r.stepLog.advice = func(c run.Change) string { return formatAdvice(ctx, releases, channel, c) }
	}
	r.client.Activity.SetExplainer(func() string { return r.explainWait(ctx, releases, channel) })
	followCtx, stopFollowing := context.WithCancel(ctx)
	var following sync.WaitGroup
	if r.client.OnPublish != "" {
		following.Go(func() { session.RunHookOnChanges(followCtx, r.client.Out, s, channel) })
	}
	rec, err := releases.Run(ctx, channel)
	stopFollowing()
	following.Wait()
	r.client.Activity.Stop()
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w\n%s", context.Cause(ctx), releases.AnnounceInterruption(ctx, channel))
	} else if err != nil {
		return err
	}
	var unattended error
	if rec.State.Status == run.Failed { // the new code may have traffic
		unattended = releases.Attended(ctx, rec)
	}
	st, _ := s.Status(ctx, channel) // the record is worth showing without it
	return printRelease(r.client.Out, rec, st, presentHealth{}, unattended)
}
