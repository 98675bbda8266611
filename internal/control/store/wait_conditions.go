package store

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// conditionTexts has the values of [WaitError.What] in a release. The only argument is a colour.
var conditionTexts = []message.Format{
	message.Declare("wait.for.converged", "converged"),
	message.Declare("wait.for.original-configuration", "original configuration"),
	message.Declare("wait.for.capacity", "capacity"),
	message.Declare("wait.for.right-version", "running processes with the right version"),
	message.Declare("wait.for.configuration", "configuration on %s"),
	message.Declare("wait.for.deployed", "the deployed code on %s"),
	message.Declare("wait.for.quiet", "%s to stay quiet"),
	message.Declare("wait.for.finish-work", "%s to finish its work"),
	message.Declare("wait.for.silent", "%s silent"),
	message.Declare("wait.for.job-runs", "the end of the job runs on %s"),
	message.Declare("wait.for.work", "the end of the work on %s"),
}

// conditionMessage returns the condition of a wait in the form that the panel translates.
func conditionMessage(what string) message.Message {
	for _, text := range conditionTexts {
		for _, color := range sdk.Colors {
			if m := text.New([]any{message.Color(color)}[:text.NumArgs()]...); m.String() == what {
				return m
			}
		}
	}
	return message.Text(what)
}
