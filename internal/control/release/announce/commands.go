package announce

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// MissingCommand logs the text of a command that the present step needs and that the runner was not given. If tellsPeople
// is true, the receivers get its field. MissingCommand returns that description. It may be called concurrently.
func (n *Notifier) MissingCommand(rec *record.Record, c given.Command, tellsPeople bool) string {
	problem := fmt.Sprintf("the runner %s was not given the command of %s", n.client.Author, c.Field)
	advice := adviseOnCommand(rec)
	if n.isDue("log " + c.ID()) {
		n.client.Log.Warn("release: the step waits: "+problem+"; "+advice, "channel", rec.Channel, "command", c.String())
	}
	if tellsPeople && n.isDue("send "+c.ID()) {
		n.sendProblem(rec, "the step waits: "+problem, advice)
	}
	return problem + "; " + advice
}

func adviseOnCommand(rec *record.Record) string {
	if c := rec.ParsedPlan().Deploy.Controller; c != nil {
		return "put it into spec.plan of the Channel " + c.Name + ", or override the gate"
	}
	return fmt.Sprintf("run \"bluegreen run %s\" next to the plan file, or confirm the command in the panel that runs the release", rec.Channel)
}

// mayNotify reports whether the runner was given the request to a receiver. It may be called concurrently.
func (n *Notifier) mayNotify(channel string, to *plan.Notify) bool {
	missing := n.Commands.Missing(given.OfReceiver(channel, to))
	if len(missing) > 0 && n.isDue("log "+missing[0].ID()) {
		n.client.Log.Warn("release: a receiver gets no messages, because this runner was not given its variables; run the command next to the plan file",
			"channel", channel, "receiver", missing[0].String())
	}
	return len(missing) == 0
}
