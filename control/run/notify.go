package run

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/outbound"
	"github.com/bluegreen-go/bluegreen/control/notify"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithLogger sets the logger for problems that do not harm a release, such as a message that could
// not be sent. The default is [slog.Default].
func WithLogger(l *slog.Logger) Option { return optionFunc(func(r *Runner) { r.log = l }) }

// WithPanelURL sets the URL at which people reach the panel. Notifications link to it, unless their
// receiver has its own [plan.Notify.Panel].
func WithPanelURL(url string) Option { return optionFunc(func(r *Runner) { r.panelURL = url }) }

// notifyFlushTimeout is how long a runner that exits continues to send messages.
const notifyFlushTimeout = 10 * time.Second

// notifier sends the events of one release to the receivers in its plan. It is not safe for concurrent
// use.
type notifier struct {
	log                  *slog.Logger
	panelURL             string // the default of [plan.Notify.Panel]
	sender               *notify.Sender
	lastNotifiedRevision int64 // 0: begin with the last change
	possible             func(*Record) []Input
	delayAnnouncedAt     sync.Map // reason to go back → time.Time
}

// adviceTimeout limits the read of the processes for the advice in a message. After it, the record alone decides.
const adviceTimeout = 2 * time.Second

func (r *Runner) newNotifier(ctx context.Context) *notifier {
	return &notifier{log: r.log, panelURL: r.panelURL, possible: func(rec *Record) []Input {
		ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
		defer cancel()
		return r.Possible(ctx, rec)
	}}
}

// notifyChanges sends the changes in the record's log that were not sent yet. A runner that takes over a
// release starts with the last change, because the previous runner may have died before it sent the
// message. If that message was sent, the second one has the same ID.
func (n *notifier) notifyChanges(rec *Record) {
	if len(rec.plan.Notify) == 0 || len(rec.Log) == 0 {
		return
	}
	if n.sender == nil {
		to := slices.Clone(rec.plan.Notify)
		for i := range to {
			to[i].Panel = cmp.Or(to[i].Panel, n.panelURL)
		}
		var err error
		n.sender, err = notify.Open(to, value.LookupEnv, notify.WithFailed(func(m notify.Message, host string, err error) {
			n.log.Warn("release: a message was not sent", "to", host, "id", m.ID, "error", err)
		}))
		if err != nil {
			n.log.Warn("release: a notification was not delivered", "channel", rec.Channel, "error", err)
		}
		n.lastNotifiedRevision = cmp.Or(n.lastNotifiedRevision, rec.Log[len(rec.Log)-1].Revision-1)
	}
	for i, c := range rec.Log {
		if c.Revision <= n.lastNotifiedRevision {
			continue
		}
		n.lastNotifiedRevision = c.Revision
		next := rec.Step().String()
		if i+1 < len(rec.Log) {
			next = rec.Log[i+1].Step
		}
		if c.Input == Done && (c.Status == Aborted || c.Status == GivenUp) {
			c.Why = outbound.RedactURLs(reasonToGoBack(rec.Log[:i+1]))
		}
		advice, inputs := suggestOperatorAction(rec, c, n.possible)
		for _, m := range newNotifications(rec, c, next) {
			m.Next, m.Commands = advice, strings.Join(inputs, " ")
			m.Health, m.IsLastChanceToAbort = lastVerdict(rec.Log[:i+1]), c.IsLastChanceToAbort
			if i == len(rec.Log)-1 {
				m.Health = rec.LastVerdict()
			}
			m.DeadLetters = rec.DeadLetterText()
			m.Text += verdictText(m)
			n.sender.Send(m)
		}
	}
}

func (n *notifier) close() {
	if n.sender == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), notifyFlushTimeout)
	defer cancel()
	n.sender.Close(ctx)
}

// newNotifications returns one message for each event of a change. next is the step of the release after
// the change.
func newNotifications(rec *Record, c Change, next string) []notify.Message {
	if c.Input == Fail || c.Input == GateBad { // the output of a command may contain the URL that it has called
		c.Why = outbound.RedactURLs(c.Why)
	}
	var all []notify.Message
	for _, e := range eventsForChange(c) {
		m := notify.Message{
			APIVersion: sdk.APIVersion, Event: e, Channel: rec.Channel, Release: rec.Release(), Stage: rec.Stage, At: c.At, By: c.By,
			ID:   path.Join(rec.Stage, rec.Channel, rec.Release(), strconv.FormatInt(c.Revision, 10), string(e)),
			Step: c.Step, Status: string(c.Status), Why: c.Why, Note: rec.note(),
			IsRollback: c.IsRollback, HasNewCodeTraffic: c.HasNewCodeTraffic,
		}
		if e == plan.StepBegun {
			m.Step = next
		}
		m.Text = fmt.Sprintf("%s: release %s: %s: %s (%s, by %s)", m.Channel, m.Release, m.Event, m.Step, m.Status, m.By)
		if m.IsRollback {
			m.Text += ": rollback"
		}
		if m.Why != "" {
			m.Text += ": " + m.Why
		}
		all = append(all, m)
	}
	return all
}

// verdictText returns the end of a message's text: what an operator must know before the next decision.
func verdictText(m notify.Message) (text string) {
	if m.Health != "" && !strings.Contains(m.Why, m.Health) {
		text += "; health: " + m.Health
	}
	if m.DeadLetters != "" {
		text += "; dead letters: " + m.DeadLetters
	}
	if m.HasNewCodeTraffic {
		text += "; the new code still gets requests"
	}
	if m.IsLastChanceToAbort {
		text += "; " + LastChance
	}
	return text
}

// eventsForChange returns the events that a change causes, in their order.
func eventsForChange(c Change) []plan.Event {
	var all []plan.Event
	switch c.Input {
	case Shift:
		return nil
	case inputHarm:
		return []plan.Event{plan.NeedsPerson}
	case inputBegin:
		all = append(all, plan.Begun)
	case Done:
		if c.Status == Aborted {
			all = append(all, plan.AbortEnded)
		} else {
			all = append(all, plan.StepEnded)
		}
	case Fail, inputAbortTooLate:
		if c.Status == Running {
			break // a rollback continues in another way
		}
		all = append(all, plan.StepFailed)
	case Rollback:
		if c.Status != Aborting {
			all = append(all, plan.AbortBegun)
		}
	case GateBad:
		all = append(all, plan.GateFailed)
	}
	switch {
	case c.isBlockedAbort():
		all = append(all, plan.NeedsPerson)
	case c.Status == Aborting:
		all = append(all, plan.AbortBegun)
	case c.Status == Completed, c.Status == GivenUp:
		all = append(all, plan.Finished)
	case c.Status == Waiting && c.Input != Resume, c.Status == Failed, c.Status == Aborted:
		all = append(all, plan.NeedsPerson)
	case c.Status == Running && c.Input != Resume:
		all = append(all, plan.StepBegun)
	}
	return all
}

// inputBegin is the input of the first change in a log.
const inputBegin Input = "begin"
