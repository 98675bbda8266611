package releases

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func newStatusCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	isVerbose := false
	cmd := &cobra.Command{
		Use: "status CHANNEL", Short: "Show the state of a release, its trouble and the next action",
		Long: `This command shows any trouble, how users fare, what the release does, the time left and the next
action. It also names the releases of other channels that hold its services, and the waiting jobs.
It exits 0 if the release is completed, 9 while it runs, 10 if a person has to act (it waits, is
paused, has failed or was aborted, has no plan, or no process runs it), and 11 if it was given up
or rolled back.`,
		Example: "bluegreen status checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				rec, manual, err := readRelease(cmd.Context(), s, args[0])
				if (manual != nil || errors.Is(err, record.ErrNoRelease)) && !g.Out.IsStructured() {
					printer.WriteContention(g.Out.Stdout, status.ReadContention(cmd.Context(), s, args[0]))
				}
				if err != nil {
					return err
				}
				writeErr := connect.CheckWritable(cmd.Context(), conn.Backend)
				if writeErr != nil && (manual != nil || rec.State.Over()) {
					g.Out.Logf("warning: %v\n", writeErr)
				}
				if manual != nil {
					return printManualRelease(g.Out, manual)
				}
				b := readBoard(cmd.Context(), s, rec)
				if b.Status != nil && len(b.Processes) == 0 {
					client.WarnIfNoProcess(cmd.Context(), s)
				}
				b.Contention = status.ReadContention(cmd.Context(), s, args[0])
				release.NewRunner(s).ReadDeadLetters(cmd.Context(), b.Release)
				if writeErr != nil && !b.Release.State.Over() { // a living runner cannot write its heartbeat either
					b.Unattended = message.Text(status.Line(writeErr) + "; no traffic can shift, and a runner may have decided more than this shows")
					b.Timeline.Next = timeline.Action{}
					b.Timeline.Others = nil
				}
				err = printRelease(g.Out, b, isVerbose)
				if isVerbose && !g.Out.IsStructured() {
					printer.WriteSteps(g.Out.Stdout, b.Timeline, len(b.Timeline.Steps))
					writeCommands(g.Out.Stdout, b.Release.ParsedPlan())
				}
				return err
			})
		},
	}
	cmd.Flags().BoolVarP(&isVerbose, "verbose", "v", false, "show each service, each step, all examples, boot IDs and the commands of the plan")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// readBoard returns the board of a release. If the channel cannot be read, or has moved on from a release that is over,
// the board has only the record.
func readBoard(ctx context.Context, s *store.Store, rec *record.Record) *status.Board {
	b, err := status.NewWatcher(s, rec.Channel).Look(ctx)
	if err != nil || b.Timeline == nil || rec.State.Over() && b.Release.Revision != rec.Revision {
		return boardOfRecord(rec)
	}
	return b
}

func boardOfRecord(rec *record.Record) *status.Board {
	return &status.Board{Release: rec, Timeline: timeline.Of(rec, timeline.Input{Now: time.Now()})}
}

// printRelease prints a release and any problem with its processes. It returns nil only if the release is completed.
func printRelease(out *printer.Printer, b *status.Board, isVerbose bool) error {
	var faults []fleet.Blocker
	if b.Status != nil {
		faults = b.Faults
	}
	var problem error
	if len(faults) > 0 || !b.Unattended.IsZero() {
		problem = exit.ErrNeedsOperator
	}
	result := exit.ErrorForRelease(b.Release, problem)
	if out.IsStructured() {
		return cmp.Or(out.Encode(struct {
			*record.Record
			Unattended message.Message    `json:"unattended,omitzero"`
			Health     *verdict.Health    `json:"health,omitempty"`
			JudgedBy   timeline.Source    `json:"judgedBy,omitempty"`
			JudgedAt   time.Time          `json:"judgedAt,omitzero"`
			Users      timeline.Users     `json:"users,omitzero"`
			Harm       string             `json:"harm,omitempty"`
			Faults     []fleet.Blocker    `json:"faults,omitempty"`
			Possible   []record.Input     `json:"possible,omitempty"`
			Services   timeline.Services  `json:"services,omitzero"`
			Blockers   []string           `json:"blockers,omitempty"`
			Contention *status.Contention `json:"contention,omitempty"`
		}{b.Release.ForDisplay(), b.Unattended, b.Health, b.JudgedBy, b.JudgedAt, b.Timeline.Users, b.Harm, faults, b.Legal(), b.Timeline.Services, b.Timeline.Blocked.Lines(), b.Contention}), result)
	}
	printer.WriteSummary(out.Stdout, b, isVerbose)
	return result
}
