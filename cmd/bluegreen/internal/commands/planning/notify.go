package planning

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

func newNotifyCommand(g *session.Globals) *cobra.Command {
	var stage string
	test := &cobra.Command{
		Use: "test FILE", Short: "Send a test message to each receiver of a plan",
		Long: `This command sends one message to each receiver under notify in a plan, and prints the
responses. It exits 7 if a receiver does not accept its message. Run it with the environment of
the process that runs the release. It does not need Nacos.`,
		Example: "bluegreen notify test release.yaml",
		Args:    usage.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return sendTestMessages(cmd.Context(), g.Out, g.Author, args[0], stage)
		},
	}
	input.AddStageFlag(test, &stage, "test only this stage of the plan (default: all)")
	return usage.NewParentCommand("notify", "Check the notifications of a plan", usage.ShowGlobalFlags(test, "by"))
}

// receiverResult is the result for one receiver of a plan.
type receiverResult struct {
	Stage    string `json:"stage,omitempty"`
	Receiver string `json:"receiver"` // the field of the plan, such as notify[0]
	notify.Trial
}

func sendTestMessages(ctx context.Context, out *printer.Printer, author, file, stage string) error {
	text, p, err := input.ReadPlan(out, file)
	if err != nil {
		return err
	}
	stages, err := input.SelectStages(text, p, stage)
	if err != nil {
		return err
	}
	var trials []receiverResult
	var failed error
	for _, s := range stages {
		for i, t := range notify.Try(ctx, s.Plan, author, value.LookupEnv) {
			trials = append(trials, receiverResult{s.Stage, fmt.Sprintf("notify[%d]", i), t})
			if t.Error != "" {
				failed = exit.ErrProblemsFound
			}
		}
	}
	if len(trials) == 0 {
		return exit.Usagef("plan %s has no notification receivers: add notify: [{urlFromEnv: CHAT_URL}]", file)
	}
	if out.IsStructured() {
		if err := out.Encode(trials); err != nil {
			return err
		}
		return failed
	}
	for _, t := range trials {
		printReceiverResult(out, t)
	}
	return failed
}

func printReceiverResult(out *printer.Printer, t receiverResult) {
	if t.Stage != "" {
		out.Printf("stage %s, ", t.Stage)
	}
	out.Printf("%s", t.Receiver)
	if t.Host != "" {
		out.Printf(" (%s at %s)", t.Format, t.Host)
	}
	if t.Error == "" {
		out.Printf(": delivered\n")
	} else {
		out.Printf(": not delivered: %s\n", t.Error)
	}
	if t.Answer != "" {
		out.Printf("  answer: %s\n", t.Answer)
	}
}
