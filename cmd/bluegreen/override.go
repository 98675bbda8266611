package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/run"
)

func (a *app) overrideCommand() *cobra.Command {
	reason := ""
	cmd := &cobra.Command{
		Use: "override CHANNEL GATE", Short: "Skip a gate for the current step of a release",
		Long: `Override skips one gate of the plan for the current step only. The log of the release keeps
the author and the reason. If the gate has already stopped the step, repeat the step with
"bluegreen retry CHANNEL".`,
		Args: args("CHANNEL", "GATE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			reason = cmp.Or(reason, a.note)
			if reason == "" {
				return usagef("%s: --reason is missing", cmd.CommandPath())
			}
			return a.withRunner(cmd.Context(), func(r *run.Runner) error {
				rec, err := r.Override(cmd.Context(), args[0], args[1], reason)
				if err != nil {
					return err
				}
				if a.machine() {
					return a.value(rec)
				}
				a.printf("%s: release %s is %s, without gate %s in this step\n", args[0], rec.Release(), rec.State.Status, args[1])
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "reason, for the log of the release")
	return cmd
}
