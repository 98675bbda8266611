package announce

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Delays returns the context for requests that take traffic from the new code. If the backend delays one of them,
// the log and the receivers get the reason and what operators can do. Those requests may be concurrent.
func (n *Notifier) Delays(ctx context.Context, rec *record.Record, why string) context.Context {
	rec = new(*rec)
	return documents.WithDelayObserver(ctx, func(cause error) {
		if !n.isDue(why) {
			return
		}
		c := record.Change{
			Revision: rec.Revision, At: time.Now().UTC(), By: n.client.Author, Input: record.Fail, Status: record.Aborting, Step: rec.Step().String(), IsRollback: rec.State.IsRollback(),
			Why: message.Text(strings.TrimSuffix(fmt.Sprintf("the way back is not stored yet: %v; %s", cause, why), "; ")), HasNewCodeTraffic: n.canStopNewCode(ctx, rec),
		}
		advice := "repair Nacos or its database, and keep this runner alive: it tries until it succeeds"
		if c.HasNewCodeTraffic {
			advice = fmt.Sprintf("to protect users now, stop the %s processes; %s", rec.First(), advice)
		}
		n.client.Log.Error("release: the way back is not stored yet; "+advice, "channel", rec.Channel, "error", cause)
		n.notifyUnstored(rec, c, advice)
	})
}

// canStopNewCode reports whether the new code has traffic that the old code would take if its processes
// stopped. That needs a Nacos that answers.
func (n *Notifier) canStopNewCode(ctx context.Context, rec *record.Record) bool {
	ctx, cancel := context.WithTimeout(documents.WithDelayObserver(ctx, nil), adviceTimeout)
	defer cancel()
	doc, err := n.client.Store.With(store.WithRetryTimeout(0)).Document(ctx, rec.Channel)
	first := rec.First()
	hasBothCodes := rec.Code.Of(first).Runs == record.NewCode && rec.Code.Of(first.Other()).Runs == record.OldCode
	return err == nil && hasBothCodes && doc.Share.Of(first) > 0 && doc.Stage.Of(first.Other()) == sdk.Full
}

// reminderInterval is the time between two messages about the same delay.
const reminderInterval = 10 * time.Minute

// isDue reports whether a delay needs a message now. It may be called concurrently.
func (n *Notifier) isDue(why string) bool {
	last, isKnown := n.delayAnnouncedAt.LoadOrStore(why, time.Now())
	return !isKnown || time.Since(last.(time.Time)) >= reminderInterval && n.delayAnnouncedAt.CompareAndSwap(why, last, time.Now())
}

// notifyUnstored sends a change that is not in the log. It may be called concurrently.
func (n *Notifier) notifyUnstored(rec *record.Record, c record.Change, advice string) {
	if n.sender == nil {
		return
	}
	for _, m := range newNotifications(rec, c, "") {
		m.ID += fmt.Sprintf("/unstored-%d", c.At.Unix())
		m.Next = advice
		m.IsUnstored = true
		m.Text += verdictText(m)
		n.sender.Send(m)
	}
}

// Harm tells people that users fare worse than before, while the release continues. A stored change would
// interrupt its deployment.
func (n *Notifier) Harm(ctx context.Context, rec *record.Record, harm response.Event) {
	if n.sender == nil {
		return
	}
	c := record.Change{Revision: rec.Revision, At: time.Now().UTC(), By: n.client.Author, Input: inputNotice, Why: harm.Message(), Step: rec.Step().String(), Status: rec.State.Status}
	for _, m := range newNotifications(rec, c, "") {
		m.ID = m.ID + "/harm"
		m.IsHarm = true
		m.Actor = string(timeline.Gate)
		t := n.timeline(ctx, rec, false)
		m.Progress, m.Users = t.Position(), describeCost(t, message.Message{})
		m.Next = "find the cause; a rollback would not help, because the old code does no better"
		if _, isUseless := rec.ReasonAgainstRollback(); !isUseless && harm.Cause != response.Outside {
			m.Next = fmt.Sprintf("find the cause; if it is this release, run \"bluegreen %s %s\"", record.Rollback, rec.Channel)
			m.Commands = string(record.Rollback)
		}
		n.sender.Send(m)
	}
}

// inputNotice marks the change of a message about harm or a problem. No log has it.
const inputNotice record.Input = "notice"

// Unattended tells people that the release needs a runner. It sends for at most the time limit, and closes the notifier.
func (n *Notifier) Unattended(rec *record.Record, why string, t *timeline.Timeline, limit time.Duration) {
	if !n.open(rec) {
		return
	}
	now := time.Now().UTC()
	next, commands := advise(rec, t)
	n.sender.Send(notify.Message{
		APIVersion: sdk.APIVersion, Event: plan.NeedsPerson, Channel: rec.Channel, Release: rec.Release(), Stage: rec.Stage, At: now, By: n.client.Author,
		ID:   path.Join(rec.Stage, rec.Channel, rec.Release(), strconv.FormatInt(now.UnixMilli(), 10), "unattended"),
		Step: rec.Step().String(), Status: string(rec.State.Status), Why: why, Note: rec.Note(), IsRollback: rec.State.IsRollback(),
		Next: next, Commands: commands, Progress: t.Position(), Actor: string(timeline.Runner), Text: fmt.Sprintf("%s: release %s: %s", rec.Channel, rec.Release(), why),
	})
	n.closeWithin(limit)
}
