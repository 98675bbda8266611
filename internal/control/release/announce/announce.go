// Package announce tells the receivers of a plan about a release. Most messages follow from the changes in its log.
// unstored.go and problems.go have those that no stored change causes.
package announce

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// notifyFlushTimeout is how long a runner that exits continues to send messages.
const notifyFlushTimeout = 10 * time.Second

// Notifier sends the events of one release to the receivers in its plan. It is not safe for concurrent use.
type Notifier struct {
	// Commands has the receivers with variables that may get messages.
	Commands *given.Set
	// Lease has what the runner has measured since the last change of the release. It may be nil.
	Lease *lease.Lease

	client               recordstore.Client
	panelURL             string // the default of [plan.Notify.Panel]
	sender               *notify.Sender
	lastNotifiedRevision int64                       // 0: begin with the last change
	delayAnnouncedAt     sync.Map                    // the key of [Notifier.isDue] → time.Time
	blockedRevision      int64                       // the last one whose long wait was announced
	unlistedSince        time.Time                   // zero while callers reach no service that Nacos has lost
	faultSeenAt          map[fleet.Blocker]time.Time // by kind, service and colour
}

// New returns a notifier. The caller must close it.
func New(c recordstore.Client, panelURL string) *Notifier {
	return &Notifier{client: c, panelURL: panelURL}
}

// adviceTimeout limits the read of the processes for the advice in a message. After it, the record alone decides.
const adviceTimeout = 2 * time.Second

// timeline returns the timeline for a message. Only the commands for an operator need the processes, and no read
// may delay the way back.
func (n *Notifier) timeline(ctx context.Context, rec *record.Record, needsProcesses bool) *timeline.Timeline {
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	in := timeline.Input{Now: time.Now(), Tally: n.measurement(rec).Tally}
	if needsProcesses {
		in.Status, _ = n.client.Store.Status(ctx, rec.Channel)
	} else if rec.Step().Phase == plan.Balancing { // only the rules show whether the last watch has begun
		if ch, err := n.client.Rules(ctx, rec.Channel); err == nil {
			in.Status = &store.Status{Channel: ch}
		}
	}
	return timeline.Of(rec, in)
}

func (n *Notifier) measurement(rec *record.Record) lease.Measurement {
	if n.Lease == nil {
		return lease.Measurement{}
	}
	return n.Lease.MeasurementOf(rec)
}

// lastVerdict returns the verdict for the last change. The input of an operator stores none, so the log may have a much
// older one than the runner.
func (n *Notifier) lastVerdict(rec *record.Record) message.Message {
	m := n.measurement(rec)
	if h := m.FreshVerdict(rec, time.Now()); h != nil && h.New == rec.First() && slices.Contains(record.OperatorInputs, rec.Log[len(rec.Log)-1].Input) {
		return cmp.Or(m.Harm, h.Message())
	}
	return rec.LastVerdict()
}

// describeCost returns the requests that have failed in the release; "" if none has, or if the verdict has them.
func describeCost(t *timeline.Timeline, health message.Message) string {
	cost := baseline.Tally{Ended: t.Users.Requests, Failed: t.Users.Failed, Foreign: t.Users.Foreign}.DescribeFailures()
	if t.Users.Failed == 0 || health.Includes(cost) {
		return ""
	}
	return cost.String()
}

// open opens the sender once, and reports whether the plan has receivers.
func (n *Notifier) open(rec *record.Record) bool {
	if n.sender != nil || len(rec.ParsedPlan().Notify) == 0 {
		return n.sender != nil
	}
	to := slices.Clone(rec.ParsedPlan().Notify)
	for i := range to {
		to[i].Panel = cmp.Or(to[i].Panel, n.panelURL)
	}
	channel := rec.Channel
	onlyGiven := notify.WithFilter(func(to *plan.Notify) bool { return n.mayNotify(channel, to) })
	var err error
	n.sender, err = notify.Open(to, value.LookupEnv, onlyGiven, notify.WithFailed(func(m notify.Message, host string, err error) {
		n.client.Log.Warn("release: a message was not sent", "to", host, "id", m.ID, "error", err)
	}))
	if err != nil {
		n.client.Log.Warn("release: a notification was not delivered", "channel", rec.Channel, "error", err)
	}
	return true
}

// Changes sends the changes in the record's log that were not sent yet. A runner that takes over a
// release starts with the last change, because the previous runner may have died before it sent the
// message. If that message was sent, the second one has the same ID.
func (n *Notifier) Changes(ctx context.Context, rec *record.Record) {
	if len(rec.Log) == 0 || !n.open(rec) {
		return
	}
	n.lastNotifiedRevision = cmp.Or(n.lastNotifiedRevision, lastRevisionToRepeat(rec)-1)
	for i, c := range rec.Log {
		if c.Revision <= n.lastNotifiedRevision {
			continue
		}
		n.lastNotifiedRevision = c.Revision
		next := rec.Step().String()
		health := n.lastVerdict(rec)
		if i+1 < len(rec.Log) {
			next = rec.Log[i+1].Step
			health = record.LastVerdictIn(rec.Log[:i+1])
		}
		if c.Input == record.Done && (c.Status == record.Aborted || c.Status == record.GivenUp) || c.IsOwnRollback() {
			c.Why = record.ReasonToGoBack(rec.Log[:i+1]).Redact(outbound.RedactURLs)
		}
		messages := notificationsInLog(rec, c, rec.Log[i+1:], next)
		if len(messages) == 0 {
			continue
		}
		isLast := c.Revision == rec.LastChange().Revision
		t := n.timeline(ctx, rec, isLast && (c.IsLastChanceToAbort || slices.Contains(eventsForChange(c), plan.NeedsPerson)))
		for _, m := range messages {
			addTimeline(&m, rec, c, t)
			m.Health, m.IsHealthInWhy = health.String(), c.Why.Includes(health)
			m.Users = describeCost(t, health)
			m.IsLastChanceToAbort = c.IsLastChanceToAbort
			m.DeadLetters = rec.DeadLetterText()
			if c.Status == record.Aborted {
				m.RemainingWork = rec.RemainingWorkText()
			}
			addCause(&m, rec)
			m.Text += verdictText(m)
			n.sender.Send(m)
		}
	}
}

// lastRevisionToRepeat returns the revision of the last change, or of the stop that the runner has answered with it.
func lastRevisionToRepeat(rec *record.Record) int64 {
	if last := len(rec.Log) - 1; last > 0 && rec.Log[last].IsOwnRollback() {
		return rec.Log[last-1].Revision
	}
	return rec.LastChange().Revision
}

// notificationsInLog is [newNotifications] for a change that the runner may have answered by itself.
func notificationsInLog(rec *record.Record, c record.Change, later []record.Change, next string) []notify.Message {
	switch {
	case len(later) == 0:
	case later[0].Input == record.Suspend && c.Status == record.Failed:
		c.Why = message.Join(c.Why.Whole(), later[0].Why)
	case later[0].IsOwnRollback():
		return slices.DeleteFunc(newNotifications(rec, c, next), func(m notify.Message) bool { return m.Event == plan.NeedsPerson })
	}
	return newNotifications(rec, c, next)
}

// Close sends the remaining messages.
func (n *Notifier) Close() { n.closeWithin(notifyFlushTimeout) }

func (n *Notifier) closeWithin(limit time.Duration) {
	if n.sender == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	n.sender.Close(ctx)
}

// newNotifications returns one message for each event of a change. next is the step of the release after
// the change.
func newNotifications(rec *record.Record, c record.Change, next string) []notify.Message {
	if c.Input == record.Fail || c.Input == record.GateBad { // the output of a command may contain the URL that it has called
		c.Why = c.Why.Redact(outbound.RedactURLs)
	}
	var all []notify.Message
	for _, e := range eventsForChange(c) {
		m := notify.Message{
			APIVersion: sdk.APIVersion, Event: e, Channel: rec.Channel, Release: rec.Release(), Stage: rec.Stage, At: c.At, By: c.By,
			ID:   path.Join(rec.Stage, rec.Channel, rec.Release(), strconv.FormatInt(c.Revision, 10), string(e)),
			Step: c.Step, Status: string(c.Status), Why: secret.Hide(c.Why.String()), Note: rec.Note(),
			IsRollback: c.IsRollback, HasNewCodeTraffic: c.HasNewCodeTraffic, IsHarm: e == plan.NeedsPerson && continuesDespiteHarm(c),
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

// addCause adds the worst operation and its examples to a message about a stop.
func addCause(m *notify.Message, rec *record.Record) {
	c := rec.Facts.Cause
	if c == nil || !slices.Contains([]plan.Event{plan.GateFailed, plan.AbortBegun, plan.AbortEnded, plan.NeedsPerson, plan.Finished}, m.Event) {
		return
	}
	var lines []string
	for _, e := range c.Examples {
		lines = append(lines, strings.ReplaceAll(e.String(), "\n", " "))
	}
	m.Cause, m.Examples = rec.CauseText().String(), strings.Join(lines, "\n")
}

// verdictText returns the end of a message's text: what an operator must know before the next decision.
func verdictText(m notify.Message) (text string) {
	if m.Health != "" && !m.IsHealthInWhy {
		text += "; health: " + m.Health
	}
	if m.Users != "" {
		text += "; users: " + m.Users
	}
	if m.DeadLetters != "" {
		text += "; dead letters: " + m.DeadLetters
	}
	if m.RemainingWork != "" {
		text += "; " + m.RemainingWork
	}
	if m.HasNewCodeTraffic {
		text += "; the new code still gets requests"
	}
	if m.IsLastChanceToAbort {
		text += "; " + record.LastChance
	}
	return text
}

// continuesDespiteHarm reports whether users fare worse after a change, while the runner deploys by itself or keeps
// watching. People must know that, and may stop it.
func continuesDespiteHarm(c record.Change) bool {
	e := c.Event
	hasOutlasted := e.Kind == response.Extended && e.Cause == response.Unknown
	return c.Status == record.Running && (e.Kind == response.Called || e.Kind == response.Dismissed || hasOutlasted)
}

// eventsForChange returns the events that a change causes, in their order.
func eventsForChange(c record.Change) []plan.Event {
	var all []plan.Event
	if continuesDespiteHarm(c) {
		all = append(all, plan.NeedsPerson)
	}
	switch c.Input {
	case record.Shift, record.Suspend:
		return all
	case inputNotice:
		return []plan.Event{plan.NeedsPerson}
	case record.Begin:
		all = append(all, plan.Begun)
	case record.Done:
		if c.Status == record.Aborted {
			all = append(all, plan.AbortEnded)
		} else {
			all = append(all, plan.StepEnded)
		}
	case record.Fail, record.AbortTooLate:
		if c.Status == record.Running {
			break // the release continues in another way
		}
		all = append(all, plan.StepFailed)
	case record.Rollback:
		if c.Status != record.Aborting {
			all = append(all, plan.AbortBegun)
		}
	case record.GateBad:
		all = append(all, plan.GateFailed)
	}
	switch {
	case record.IsBlockedAbort(c):
		all = append(all, plan.NeedsPerson)
	case c.Status == record.Aborting:
		all = append(all, plan.AbortBegun)
	case c.Status == record.Completed, c.Status == record.GivenUp:
		all = append(all, plan.Finished)
	case c.Status == record.Waiting && c.Input != record.Resume, c.Status == record.Failed, c.Status == record.Aborted:
		all = append(all, plan.NeedsPerson)
	case c.Status == record.Running && c.Input != record.Resume:
		all = append(all, plan.StepBegun)
	}
	return all
}

// addTimeline adds the actor and the progress to the message for a change. Only the last change gets advice.
func addTimeline(m *notify.Message, rec *record.Record, c record.Change, t *timeline.Timeline) {
	m.Actor = string(timeline.Runner)
	if i := slices.IndexFunc(t.Events, func(e timeline.Event) bool { return e.Revision == c.Revision }); i >= 0 {
		m.Actor = string(t.Events[i].Actor)
		m.Progress = t.Events[i].Text.String()
	}
	if c.Revision != rec.LastChange().Revision {
		return
	}
	if m.Event != plan.StepEnded {
		m.Progress = cmp.Or(t.Position(), m.Progress)
	}
	if t.Left > 0 && m.Progress != "" {
		m.Progress += fmt.Sprintf("; %s left", timeline.FormatRange(t.Left, t.LeftAtMost))
	}
	m.Next, m.Commands = advise(rec, t)
}

// advise returns what an operator can do now, and the commands that the text names, with the next action first.
func advise(rec *record.Record, t *timeline.Timeline) (text, commands string) {
	switch abort := string(record.Abort); {
	case t.Next.Command != "":
		text, others := t.Advice(rec.Channel)
		if len(others) > 0 {
			text += "; other commands: " + strings.Join(others, ", ")
		}
		return text, strings.Join(append([]string{t.Next.Command}, others...), " ")
	case rec.State.Over():
		text, _ = t.Advice(rec.Channel)
		return text, ""
	case rec.IsLastChanceToAbort() && !rec.Step().Manual && slices.Contains(t.Others, abort):
		return fmt.Sprintf("if the new code is bad, run \"bluegreen %s %s\" now", abort, rec.Channel), abort
	case len(rec.Log) > 0 && record.IsBlockedAbort(rec.Log[len(rec.Log)-1]):
		return "remove the cause; the rollback then continues by itself", ""
	}
	return "", ""
}

// runnerReactionTimeout is the time in which a live runner shows in its heartbeat that it has read a change.
const runnerReactionTimeout = 3 * time.Second

// UnlessRunnerDoes returns the functions with which a process that only executes an abort announces the last
// change of rec and all later ones. It leaves that to a runner of the release, so that no message arrives twice.
// finish sends the messages of a runner that turns out to be dead.
func (n *Notifier) UnlessRunnerDoes(ctx context.Context, rec *record.Record, l *lease.Lease, pollInterval time.Duration) (announce, finish func(*record.Record)) {
	ignore := func(*record.Record) {}
	if len(rec.ParsedPlan().Notify) == 0 || len(rec.Log) == 0 {
		return ignore, ignore
	}
	first := rec.Log[len(rec.Log)-1].Revision
	n.lastNotifiedRevision = first - 1
	send := func(last *record.Record) {
		if last != nil {
			n.Changes(ctx, last)
		}
	}
	var runners []string
	if list, err := l.Load(ctx); err == nil {
		for _, h := range list.Runners {
			if time.Since(h.At) < lease.HeartbeatTimeout {
				runners = append(runners, h.ID)
			}
		}
	}
	if len(runners) == 0 {
		return send, send
	}
	return ignore, func(last *record.Record) {
		if !awaitRunnerReaction(ctx, l, runners, first, pollInterval) {
			send(last)
		}
	}
}

// awaitRunnerReaction reports whether one of the runners has read a revision of the release, or has ended in order.
func awaitRunnerReaction(ctx context.Context, l *lease.Lease, runners []string, revision int64, pollInterval time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), runnerReactionTimeout)
	defer cancel()
	for {
		list, err := l.Load(ctx)
		if err == nil && slices.ContainsFunc(runners, func(id string) bool {
			h := list.FindHeartbeat(id)
			return h == nil || h.Revision >= revision
		}) {
			return true
		}
		if clock.Sleep(ctx, pollInterval) != nil {
			return false
		}
	}
}
