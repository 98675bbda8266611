package releases

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// addAcceptFlag adds the flag for a command that may continue a stored release.
func (r *runner) addAcceptFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&r.acceptsCommands, "accept-commands", false, "execute the commands of the stored plan, also those that this host was not given")
}

// addPlanFlags adds the flags for a command that has no plan file of its own.
func (r *runner) addPlanFlags(cmd *cobra.Command) {
	r.addAcceptFlag(cmd)
	cmd.Flags().StringVar(&r.planFile, "plan", "", "plan or template whose commands this host may execute (default: those in the working directory)")
}

// readPlanFile gives the runner the commands of --plan. A wrong file must not delay the way back, so it only warns.
func (r *runner) readPlanFile() {
	if r.planFile == "" {
		return
	}
	text, err := input.ReadYAML(r.client.Out, r.planFile)
	if err == nil {
		err = r.client.Commands.AddFile(text)
	}
	if err != nil {
		r.client.Out.Logf("warning: --plan %s: %v\n", r.planFile, err)
	}
}

// give adds commands to those of this host.
func (r *runner) give(commands []given.Command) {
	if err := r.client.Commands.Add(commands...); err != nil {
		r.client.Out.Logf("warning: %v\n", err)
	}
}

// missingCommands returns the commands of a release that this host was not given. The way back checks no gates.
func (r *runner) missingCommands(rec *record.Record, isWayBack bool) []given.Command {
	if rec.ParsedPlan().Deploy.Controller != nil {
		return nil
	}
	return r.client.Commands.Missing(slices.DeleteFunc(given.Of(rec.ParsedPlan()), func(c given.Command) bool {
		return isWayBack && c.Purpose == given.Gate
	}))
}

// howToGive returns the remedy for missing commands.
func (r *runner) howToGive(missing []given.Command) string {
	const accept = "; if you trust the stored text, add --accept-commands"
	if slices.ContainsFunc(missing, func(c given.Command) bool { return r.client.Commands.Compare(c).IsInPlaceholders }) {
		return "set the variables of the template as they were in the release, or fill in the template and add --plan FILE" + accept
	}
	return "run this command next to the plan file, or add --plan FILE" + accept
}

// showMissing prints the commands that an operator must judge, and how the files of this host differ from them.
func (r *runner) showMissing(missing []given.Command) {
	var lines strings.Builder
	for _, c := range missing {
		fmt.Fprintf(&lines, "  %s\n", c)
		if difference := r.client.Commands.Compare(c); difference.Text != "" {
			fmt.Fprintf(&lines, "    %s\n", difference.Text)
		}
	}
	r.client.Out.Logf("the stored plan has commands that this host was not given:\n%s", lines.String())
}

// offer shows missing commands, and gives them to this host if the flag or an operator accepts them.
func (r *runner) offer(ctx context.Context, missing []given.Command) (isAccepted bool) {
	r.showMissing(missing)
	if isAccepted = r.acceptsCommands || r.client.Confirm(ctx, "may this host execute them?"); isAccepted {
		r.give(missing)
	}
	return isAccepted
}

// offerWhileRunning offers the missing commands of a release that is about to run. It does not wait for an answer,
// because the runner must watch the traffic meanwhile. The returned function blocks until the offer has ended with ctx.
// rec may be nil.
func (r *runner) offerWhileRunning(ctx context.Context, rec *record.Record) (wait func()) {
	done := make(chan struct{})
	var missing []given.Command
	if rec != nil && !rec.State.Over() {
		missing = r.missingCommands(rec, rec.State.IsRollback())
	}
	offer := func() {
		defer close(done)
		if len(missing) > 0 && !r.offer(ctx, missing) && ctx.Err() == nil {
			r.client.Out.Logf("this runner executes none of them; %s\n", r.howToGive(missing))
		}
	}
	if len(missing) > 0 && !r.acceptsCommands && r.client.Terminal != nil {
		go offer()
	} else {
		offer()
	}
	return func() { <-done }
}

// writeCommands prints the commands of a plan without their secrets.
func writeCommands(out io.Writer, p *plan.Plan) {
	for i, c := range given.Of(p) {
		if i == 0 {
			fmt.Fprintln(out, "commands:")
		}
		fmt.Fprintf(out, "  %s\n", c.Redacted())
	}
}
