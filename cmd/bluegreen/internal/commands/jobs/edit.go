package jobs

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/job"
)

// jobEditArgs contains the arguments of a command that changes a job.
type jobEditArgs struct {
	nacosGroup, service, job string
	reason, lane, color      string
	shouldWait               bool
	timeout                  time.Duration
}

// bindCommand makes cmd call change with the arguments of the command line.
func (e *jobEditArgs) bindCommand(client *session.Client, cmd *cobra.Command, flags session.Flags, change func(context.Context, *session.Client, *jobReader, jobEditArgs) error) *cobra.Command {
	cmd.Args = usage.ExactArgs("SERVICE", "JOB")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		e.service, e.job = args[0], args[1]
		e.reason = cmp.Or(e.reason, client.Note)
		if cmd.Name() == "hold" && e.reason == "" {
			return exit.Usagef("%s: --reason is missing", cmd.CommandPath())
		}
		return withJobReader(cmd.Context(), client, e.nacosGroup, func(jobs *jobReader) error { return change(cmd.Context(), client, jobs, *e) })
	}
	return client.Bind(connect.AddJobGroupFlag(cmd, &e.nacosGroup), flags|session.FlagDryRun)
}

func newPauseCommand(g *session.Globals) *cobra.Command {
	var e jobEditArgs
	cmd := &cobra.Command{
		Use: "hold SERVICE JOB --reason TEXT", Short: "Pause a job; running shards continue",
		Example: `bluegreen job hold order settle --reason "database migration"`,
	}
	cmd.Flags().StringVar(&e.reason, "reason", "", "reason for the pause, shown with the job; required")
	return e.bindCommand(g.NewClient(), cmd, session.WriteFlags, pauseJob)
}

func newResumeCommand(g *session.Globals) *cobra.Command {
	return new(jobEditArgs).bindCommand(g.NewClient(), &cobra.Command{
		Use: "release SERVICE JOB", Short: "Resume a paused job; the last missed run starts if it is not too late",
		Example: "bluegreen job release order settle",
	}, 0, resumeJob)
}

func pauseJob(ctx context.Context, client *session.Client, jobs *jobReader, e jobEditArgs) error {
	return editJob(ctx, client, jobs, e, func(admin *job.Admin) error { return admin.Hold(ctx, e.job, job.NoteOf(client.Author, e.reason)) },
		func(_, _ *job.Agreement) string {
			return "paused " + status.JobNote{By: client.Author, Reason: e.reason}.String()
		})
}

func resumeJob(ctx context.Context, client *session.Client, jobs *jobReader, e jobEditArgs) error {
	return editJob(ctx, client, jobs, e, func(admin *job.Admin) error { return admin.Release(ctx, e.job) }, func(was, _ *job.Agreement) string {
		if was.Hold == nil {
			return "was not paused"
		}
		return "resumed; it was paused " + jobstatus.ViewOfNote(was.Hold).String()
	})
}

// editJob changes the document on which the processes agree, and prints the result.
func editJob(ctx context.Context, client *session.Client, jobs *jobReader, e jobEditArgs, change func(*job.Admin) error, say func(was, is *job.Agreement) string) error {
	w := &recordingCoordinator{Coordinator: jobs.Coordinator, isDryRun: client.IsDryRun}
	if err := change(job.NewAdmin(w, e.service)); err != nil {
		return jobs.explainUnknownJob(ctx, e.service, e.job, err)
	}
	switch {
	case client.IsDryRun && client.Out.IsStructured():
		return client.Out.Encode([]session.DocumentChange{w.lastWrite})
	case client.IsDryRun:
		client.Out.Printf("%s", w.lastWrite)
		return nil
	case e.shouldWait:
		return nil // the result follows after the wait
	case client.Out.IsStructured():
		var doc map[string]any // with the field names of the document
		if err := yaml.Unmarshal([]byte(w.lastWrite.NewContent), &doc); err != nil {
			return err
		}
		return client.Out.Encode(doc)
	}
	was, err := job.ParseAgreement(w.lastWrite.OldContent)
	is, errNow := job.ParseAgreement(w.lastWrite.NewContent)
	if err = errors.Join(err, errNow); err != nil {
		return err
	}
	client.Out.Printf("%s %s  %s\n", e.service, e.job, say(was, is))
	return nil
}

// recordingCoordinator is a coordinator that stores its last write. In a dry run it does not publish the
// write.
type recordingCoordinator struct {
	job.Coordinator
	isDryRun  bool
	lastWrite session.DocumentChange
}

// Publish implements [job.Coordinator].
func (w *recordingCoordinator) Publish(ctx context.Context, id, content, old string) error {
	w.lastWrite = session.DocumentChange{DataID: id, OldContent: old, NewContent: content}
	if w.isDryRun {
		return nil
	}
	return w.Coordinator.Publish(ctx, id, content, old)
}
