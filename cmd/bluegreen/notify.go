package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

func (a *app) notifyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "notify", Short: "Check the notifications of a plan", Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	var stage string
	test := &cobra.Command{
		Use: "test FILE", Short: "Send a test message to each receiver of a plan",
		Long: `Test sends one message to each receiver under notify in a plan, and prints the answers. It
exits 7 if a receiver does not accept its message. Run it with the environment of the
process that runs the release. It does not need Nacos.`,
		Args: args("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.testNotify(cmd.Context(), args[0], stage) },
	}
	stageFlag(test, &stage, "the stage of the plan (default: all)")
	cmd.AddCommand(test)
	return cmd
}

// receiverTrial is the result for one receiver of a plan.
type receiverTrial struct {
	Stage    string `json:"stage,omitempty"`
	Receiver string `json:"receiver"` // the field of the plan, such as notify[0]
	notify.Trial
}

func (a *app) testNotify(ctx context.Context, file, stage string) error {
	text, p, err := a.readPlan(file)
	if err != nil {
		return err
	}
	stages, err := stagesOf(text, p, stage)
	if err != nil {
		return err
	}
	var trials []receiverTrial
	var failed error
	for _, s := range stages {
		for i, t := range notify.Try(ctx, s.Plan, a.by, value.LookupEnv) {
			trials = append(trials, receiverTrial{s.Stage, fmt.Sprintf("notify[%d]", i), t})
			if t.Error != "" {
				failed = errFound
			}
		}
	}
	if len(trials) == 0 {
		return usagef("%s has no receivers: add notify: [{urlFromEnv: CHAT_URL}]", file)
	}
	if a.machine() {
		if err := a.value(trials); err != nil {
			return err
		}
		return failed
	}
	for _, t := range trials {
		a.showTrial(t)
	}
	return failed
}

func (a *app) showTrial(t receiverTrial) {
	if t.Stage != "" {
		a.printf("stage %s, ", t.Stage)
	}
	a.printf("%s", t.Receiver)
	if t.Host != "" {
		a.printf(" (%s at %s)", t.Format, t.Host)
	}
	if t.Error == "" {
		a.printf(": delivered\n")
	} else {
		a.printf(": not delivered: %s\n", t.Error)
	}
	if t.Answer != "" {
		a.printf("  answer: %s\n", t.Answer)
	}
}
