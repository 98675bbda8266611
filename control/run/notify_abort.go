package run

import (
	"context"
	"slices"
	"time"
)

// runnerReactionTimeout is the time in which a live runner shows in its heartbeat that it has read a change.
const runnerReactionTimeout = 3 * time.Second

// announceUnlessRunnerDoes returns the functions with which a process that only executes an abort
// announces the last change of rec and all later ones. It leaves that to a runner of the release, so
// that no message arrives twice. finish sends the messages of a runner that turns out to be dead.
func (r *Runner) announceUnlessRunnerDoes(ctx context.Context, rec *Record) (announce, finish func(*Record)) {
	ignore := func(*Record) {}
	// The variables that the plan of a controller names are those of the controller.
	if len(rec.plan.Notify) == 0 || len(rec.Log) == 0 || r.isRunByController(rec) {
		return ignore, ignore
	}
	n, channel, first := r.newNotifier(ctx), rec.Channel, rec.Log[len(rec.Log)-1].Revision
	n.lastNotifiedRevision = first - 1
	send := func(last *Record) {
		if last != nil {
			n.notifyChanges(last)
		}
		n.close()
	}
	var runners []string
	if list, err := r.loadRunners(ctx, channel); err == nil {
		for _, h := range list.Runners {
			if time.Since(h.At) < heartbeatTimeout {
				runners = append(runners, h.ID)
			}
		}
	}
	if len(runners) == 0 {
		return n.notifyChanges, send
	}
	return ignore, func(last *Record) {
		if !r.awaitRunnerReaction(ctx, channel, runners, first) {
			send(last)
		}
	}
}

// awaitRunnerReaction reports whether one of the runners has read a revision of the release, or has
// ended in order, as it does after an abort with [WithFailFast].
func (r *Runner) awaitRunnerReaction(ctx context.Context, channel string, runners []string, revision int64) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), runnerReactionTimeout)
	defer cancel()
	for {
		list, err := r.loadRunners(ctx, channel)
		if err == nil && slices.ContainsFunc(runners, func(id string) bool {
			h := list.findHeartbeat(id)
			return h == nil || h.Revision >= revision
		}) {
			return true
		}
		if sleep(ctx, r.pollInterval) != nil {
			return false
		}
	}
}
