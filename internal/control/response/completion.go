package response

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// A release completes only if all work since the second deployment is no worse than that of the old code. An outage
// that has passed spoils this sum too. So a bad sum extends the last watch, and each extension is judged by itself.

const (
	// extensionTime is also the longest pause of a fault that an extension outlasts.
	extensionTime = time.Minute
	// maxExtensions leaves a second chance, because the first extension may contain the end of an outage.
	maxExtensions = 2
)

var (
	textExtension = message.Declare("response.extension", "users have fared worse since the second deployment, so the last watch continues for %s")
	textRecurring = message.Declare("response.recurring", "the fault lasts or keeps returning: %s")
)

// recordLateHarm keeps [State.Completion] up to date.
func (d *decider) recordLateHarm() {
	c := &d.state.Completion
	if d.ExcusesHarm(d.state) {
		c.Harm = message.Coded{}
		c.IsAccepted = d.Phase == LastWatch
	}
	switch {
	case d.IsOverridden:
		return
	case d.Phase == FirstDeployment: // the code may be other code than before an abort
		*c = Completion{}
	case d.Phase >= SecondDeployment && d.hasLastingHarm():
		c.Harm = d.harm().Text.Coded()
	}
	if d.RestartsLastWatch(d.state) {
		c.Extensions = 0
	}
}

// endLastWatch lets the release complete if the work of the whole watch allows that.
func (d *decider) endLastWatch() Action {
	c := &d.state.Completion
	figures := cmp.Or(d.Findings.First(finding.Excess).Text, c.Harm.Message)
	if figures.IsZero() || c.IsAccepted {
		return Action{Kind: Proceed}
	}
	if c.Extensions < maxExtensions {
		d.state.Cover = d.Now.Add(extensionTime)
		return Action{Store, c.extend(figures)}
	}
	c.Harm = figures.Coded() // the watch after a witness is extended too
	harm := DescribeHarm(textRecurring.New(figures))
	isSecondDispensable := d.isSecondNoBetter() && !d.isRush()
	if isSecondDispensable && d.mayBeginWitness() {
		return d.beginWitness(harm)
	}
	return d.askAboutHarm(Unknown, harm)
}

func (c *Completion) extend(figures message.Message) Event {
	c.Extensions++
	c.Harm = message.Coded{}
	e := Event{Kind: Extended, Reason: textExtension.New(extensionTime)}
	if c.Extensions > 1 { // the fault has outlasted an extension, and may be too faint for any other message
		e.Cause = Unknown
		e.Reason = message.Join(DescribeHarm(figures), e.Reason)
	}
	return e
}
