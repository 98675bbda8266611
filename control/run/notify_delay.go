package run

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// announceDelays returns the context for requests that take traffic from the new code. If the backend
// delays one of them, the log and the receivers get the reason and what operators can do. All
// other messages follow a stored change, so none would be sent.
func (r *Runner) announceDelays(ctx context.Context, rec *Record, why string) context.Context {
	rec = new(*rec)
	return documents.WithDelayObserver(ctx, func(cause error) {
		if !r.notifier.isDue(why) {
			return
		}
		c := Change{
			Revision: rec.Revision, At: time.Now().UTC(), By: r.author, Input: Fail, Status: Aborting, Step: rec.Step().String(), IsRollback: rec.State.IsRollback(),
			Why: strings.TrimSuffix(fmt.Sprintf("the way back is not stored yet: %v; %s", cause, why), "; "),
		}
		advice := "repair Nacos or its database, and keep this runner alive: it tries until it succeeds"
		if c.HasNewCodeTraffic = r.canStopNewCode(ctx, rec); c.HasNewCodeTraffic {
			advice = fmt.Sprintf("to protect users now, stop the %s processes; %s", rec.First(), advice)
		}
		r.log.Error("release: the way back is not stored yet; "+advice, "channel", rec.Channel, "error", cause)
		r.notifier.notifyUnstored(rec, c, advice)
	})
}

// canStopNewCode reports whether the new code has traffic that the old code would take if its processes
// stopped. That needs a Nacos that answers.
func (r *Runner) canStopNewCode(ctx context.Context, rec *Record) bool {
	ctx, cancel := context.WithTimeout(documents.WithDelayObserver(ctx, nil), adviceTimeout)
	defer cancel()
	doc, err := r.store.With(store.WithRetryTimeout(0)).Document(ctx, rec.Channel)
	first, other := rec.First(), rec.First().Other()
	return err == nil && doc.Share.Of(first) > 0 && doc.Stage.Of(other) == sdk.Full &&
		rec.Code.Of(first).Runs == NewCode && rec.Code.Of(other).Runs == OldCode
}

// reminderInterval is the time between two messages about the same delay.
const reminderInterval = 10 * time.Minute

// isDue reports whether a delay needs a message now. It may be called concurrently, and on nil.
func (n *notifier) isDue(why string) bool {
	if n == nil {
		return false
	}
	last, isKnown := n.delayAnnouncedAt.LoadOrStore(why, time.Now())
	return !isKnown || time.Since(last.(time.Time)) >= reminderInterval && n.delayAnnouncedAt.CompareAndSwap(why, last, time.Now())
}

// notifyUnstored sends a change that is not in the log. It may be called concurrently.
func (n *notifier) notifyUnstored(rec *Record, c Change, advice string) {
	if n.sender == nil {
		return
	}
	for _, m := range newNotifications(rec, c, "") {
		m.ID += fmt.Sprintf("/unstored-%d", c.At.Unix())
		m.Next, m.IsUnstored = advice, true
		m.Text += verdictText(m)
		n.sender.Send(m)
	}
}
