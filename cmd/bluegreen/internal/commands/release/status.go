package release

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

func newStatusCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "status CHANNEL", Short: "Show the progress of a release, and report its state in the exit code",
		Long: `This command shows the release of the channel with its steps and the health of the new code. It
exits 0 if the release is completed, 9 while it runs, 10 if a person has to act (it waits, is
paused, has failed or was aborted, has no plan, or no process runs it), and 11 if it was given up
or rolled back.`,
		Example: "bluegreen status checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				rec, manual, err := readRelease(cmd.Context(), s, args[0])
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
				st, _ := s.Status(cmd.Context(), args[0]) // the record is worth showing without it
				run.NewRunner(s).ReadDeadLetters(cmd.Context(), rec)
				problem := run.NewRunner(s).Attended(cmd.Context(), rec)
				if writeErr != nil && !rec.State.Over() { // a living runner cannot write its heartbeat either
					problem = fmt.Errorf("%w; no traffic can shift, and a runner may have decided more than this shows", writeErr)
				}
				return printRelease(g.Out, rec, st, evaluateHealth(cmd.Context(), s, rec), problem)
			})
		},
	}, session.ReadOnlyFlags)
}

// presentHealth is the result of both comparisons. Each is zero if the release does not make it now.
type presentHealth struct {
	verdict *gate.Health
	harm    string
}

// evaluateHealth compares the colours with each other and with the baseline, if the channel can be read.
func evaluateHealth(ctx context.Context, s *store.Store, rec *run.Record) (h presentHealth) {
	if rec.State.Over() {
		return h
	}
	doc, err := s.Document(ctx, rec.Channel)
	if err != nil {
		return h
	}
	reports, _ := s.ChannelReports(ctx, doc.Channel) // the verdict names the services without reports
	if t, ok := rec.Trial(doc.Channel, reports, time.Now()); ok {
		h.verdict = new(gate.Monitor).Judge(ctx, t, nil, s.Load)
	}
	h.harm = rec.Harm(doc.Channel, reports, time.Now())
	return h
}

// printRelease prints a release and any problem with the processes that run it. It returns nil only
// if the release is completed. st may be nil.
func printRelease(out *printer.Printer, rec *run.Record, st *store.Status, present presentHealth, attended error) error {
	var faults []store.Blocker
	if st != nil {
		faults = st.Faults
	}
	health, possible := present.verdict, run.Possible(rec, st)
	var err error
	problem := ""
	if attended != nil {
		problem = view.Line(attended)
	}
	if out.IsStructured() {
		err = out.Encode(struct {
			*run.Record
			Unattended string          `json:"unattended,omitempty"`
			Health     *gate.Health    `json:"health,omitempty"`
			Harm       string          `json:"harm,omitempty"`
			Faults     []store.Blocker `json:"faults,omitempty"`
			Possible   []run.Input     `json:"possible,omitempty"`
		}{rec, problem, health, present.harm, faults, possible})
	} else {
		out.Printf("%s: release %s is %s since %s\n", rec.Channel, rec.Release(), rec.State.StatusText(), rec.Since.Format(time.RFC3339))
		if rec.State.Why != "" {
			out.Printf("because %s\n", rec.State.Why)
		}
		if rec.IsReasonShownBy(health) || present.harm != "" && health != nil && len(health.Findings) == 0 {
			health = nil
		}
		printer.WriteHealth(out.Stdout, printer.FormatVerdict(health, cmp.Or(present.harm, rec.LastVerdict()), rec), rec)
		if text := rec.DeadLetterText(); text != "" {
			out.Printf("dead letters: %s\n", text)
		}
		if text := rec.RemainingWorkText(); text != "" {
			out.Printf("warning: %s\n", text)
		}
		for _, o := range rec.Overrides {
			out.Printf("%s\n", o)
		}
		if problem != "" {
			out.Printf("problem: %s\n", problem)
		}
		for _, h := range faults {
			out.Printf("problem: %s\n", h)
		}
		if len(possible) > 0 {
			out.Printf("possible commands: %s\n", printer.FormatCommandList(possible))
		}
		printer.WriteSteps(out.Stdout, rec.Machine().Steps(rec.State), rec.State.At, true)
		if rec.State.Over() {
			writeStepDurations(out.Stdout, rec.Times())
		}
	}
	if err != nil {
		return err
	}
	if len(faults) > 0 {
		attended = exit.ErrNeedsOperator
	}
	return exit.ErrorForRelease(rec, attended)
}

// writeStepDurations prints the duration of each step by cause.
func writeStepDurations(out io.Writer, times []run.StepTime) {
	cell := func(d time.Duration) string {
		if d == 0 {
			return "-"
		}
		return formatDuration(d)
	}
	row := func(t run.StepTime) []string {
		return []string{t.Step, cell(t.Processes), cell(t.Deployment), cell(t.Hold), cell(t.People), formatDuration(t.Total())}
	}
	rows := [][]string{{"WHERE THE TIME WENT", "PROCESSES", "DEPLOYMENT", "HOLDS", "PEOPLE", "ALL"}}
	for _, t := range times {
		rows = append(rows, row(t))
	}
	fmt.Fprintln(out)
	printer.WriteTable(out, append(rows, row(run.SumTimes(times))))
}
