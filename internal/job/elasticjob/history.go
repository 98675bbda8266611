package elasticjob

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// updateHistory updates the history with the changes since the last check. open lists the servers that
// are not in the required state yet.
func (r *jobCheck) updateHistory(open sdk.PerColor[[]Reason]) {
	r.newHistory.markSeenAt, r.newHistory.instanceLostAt = map[int64]time.Time{}, map[string]time.Time{}
	busy := sdk.PerColor[bool]{}
	for _, it := range r.snapshot.Items {
		for _, m := range it.Marks {
			r.recordRunMark(m)
			for _, c := range sdk.Colors {
				busy = busy.With(c, busy.Of(c) || r.mayBelongToColor(c, m))
			}
		}
	}
	r.recordInterruptedRuns()
	for _, c := range sdk.Colors {
		quiet := r.oldHistory.idleStartedAt.Of(c)
		switch {
		case !r.desired.Of(c).Closed || busy.Of(c):
			quiet = time.Time{}
		case quiet.IsZero():
			if len(open.Of(c)) == 0 {
				quiet = r.now
			}
		case r.mayHaveStartedRun(c):
			r.newHistory.runCounts = r.newHistory.runCounts.With(c, r.newHistory.runCounts.Of(c)+1)
			quiet = r.now
		}
		r.newHistory.idleStartedAt = r.newHistory.idleStartedAt.With(c, quiet)
	}
	if r.hasMisassignedShards() {
		r.newHistory.misassignmentSeenAt = timeOrDefault(r.oldHistory.misassignmentSeenAt, r.now)
	}
}

func timeOrDefault(before, now time.Time) time.Time {
	if before.IsZero() {
		return now
	}
	return before
}

// recordRunMark records when a mark was first seen and when its instance was first missing. It counts a new
// run.
func (r *jobCheck) recordRunMark(m runMark) {
	first, known := r.oldHistory.markSeenAt[m.Zxid]
	if !known {
		first = r.now
		if c, ok := r.instanceColor(m.Instance); ok && m.Kind == markRunningNode {
			r.newHistory.runCounts = r.newHistory.runCounts.With(c, r.newHistory.runCounts.Of(c)+1)
		}
	}
	r.newHistory.markSeenAt[m.Zxid] = first
	if _, there := r.snapshot.Instances[m.Instance]; !there && m.Instance != "" {
		r.newHistory.instanceLostAt[m.Instance] = timeOrDefault(r.oldHistory.instanceLostAt[m.Instance], r.now)
	}
}

// mayHaveStartedRun reports whether an item may have started and ended on the colour since the last
// check. This is the case if a server was enabled for a moment, as at each start, and one of its
// items has changed. If no server was enabled, the items were only assigned again.
func (r *jobCheck) mayHaveStartedRun(c sdk.Color) bool {
	last := r.oldHistory.lastSnapshot
	if last == nil {
		return false
	}
	for n, is := range r.snapshot.Items {
		was := last.Items[n]
		if was.Changes == is.Changes {
			continue
		}
		for _, id := range []string{was.Owner, is.Owner} {
			if ip, ok := r.snapshot.instanceIP(id); ok && r.cfg.ColorOf(ip) == c && r.couldStartRun(ip) {
				return true
			}
		}
	}
	return false
}

// couldStartRun reports whether a process at the address could start a run since the last check, because
// its server is or was enabled.
func (r *jobCheck) couldStartRun(ip string) bool {
	last := r.oldHistory.lastSnapshot
	was, before := last.Servers[ip]
	is, now := r.snapshot.Servers[ip]
	if !last.hasInstance(ip) && !r.snapshot.hasInstance(ip) {
		return false
	}
	return now && !is.isDisabled() || before && !was.isDisabled() || now && before && is != was
}

// recordInterruptedRuns records runs that lost their marks together with the session of their instance. It
// drops those that must have ended: their server has started again, or RunLimit has passed.
func (r *jobCheck) recordInterruptedRuns() {
	for _, run := range r.oldHistory.interruptedRuns {
		ip, _ := r.snapshot.instanceIP(run.instanceID)
		if r.desired.Of(r.cfg.ColorOf(ip)).Closed && !r.hasRestarted(ip) && r.now.Sub(run.interruptedAt) < r.cfg.RunLimit {
			r.newHistory.interruptedRuns = append(r.newHistory.interruptedRuns, run)
		}
	}
	if r.oldHistory.lastSnapshot == nil {
		return
	}
	for _, n := range sortedKeys(r.oldHistory.lastSnapshot.Items) {
		for _, m := range r.oldHistory.lastSnapshot.Items[n].Marks {
			if m.Kind == markRunningNode && r.wasInterrupted(m) {
				r.newHistory.interruptedRuns = append(r.newHistory.interruptedRuns, interruptedRun{n, m.Instance, r.now})
			}
		}
	}
}

// hasRestarted reports whether a server that must be disabled is enabled. Every start of a process
// enables its server.
func (r *jobCheck) hasRestarted(ip string) bool {
	srv, there := r.snapshot.Servers[ip]
	return there && !srv.isDisabled()
}

// wasInterrupted reports whether a mark of the last check is gone because its instance has lost its
// session. When a run ends normally, the instance is unchanged. A lasting mark of an instance that
// was already gone must have been cleared by an operator.
func (r *jobCheck) wasInterrupted(m runMark) bool {
	if _, still := r.newHistory.markSeenAt[m.Zxid]; still {
		return false
	}
	ip, ok := r.snapshot.instanceIP(m.Instance)
	if !ok || !r.desired.Of(r.cfg.ColorOf(ip)).Closed || r.hasRestarted(ip) {
		return false
	}
	was, there := r.oldHistory.lastSnapshot.Instances[m.Instance]
	is, remains := r.snapshot.Instances[m.Instance]
	return there && (!remains || is.CreatedZxid != was.CreatedZxid) || !there && !m.IsPersistent
}

// hasMisassignedShards reports whether items are assigned to disabled servers and no resharding has been
// requested.
func (r *jobCheck) hasMisassignedShards() bool {
	if !r.mayReshard() || !r.snapshot.hasOtherServer(r.cfg, r.desired) {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(r.snapshot.Items)), func(i shardState) bool {
		ip, ok := r.snapshot.instanceIP(i.Owner)
		return ok && r.desired.Of(r.cfg.ColorOf(ip)).Closed && r.snapshot.Servers[ip].isDisabled()
	})
}

// mayReshard reports whether the job allows resharding and none has been requested.
func (r *jobCheck) mayReshard() bool {
	return !r.snapshot.Resharding && r.snapshot.Config != nil && !r.snapshot.Config.StaticSharding
}

// reshardRequestDelay is the maximum time until an ElasticJob server requests resharding itself.
const reshardRequestDelay = 3 * time.Second

// needsResharding reports whether this program must request resharding. When the leader is
// disabled, it gives up its role. The other servers request resharding only if they are the leader.
// If all of them have checked this before the old leader was gone, no server makes the request, and
// the items run nowhere for minutes.
//
// An enabled server gets items only by resharding. During a change of the leader, no server
// requests it, so this program requests it for each server that it enables.
func (r *jobCheck) needsResharding(writes []write) bool {
	if !r.newHistory.misassignmentSeenAt.IsZero() && r.now.Sub(r.newHistory.misassignmentSeenAt) >= reshardRequestDelay {
		return true
	}
	return r.mayReshard() && enablesServer(writes)
}

func enablesServer(writes []write) bool {
	return slices.ContainsFunc(writes, func(w write) bool { return w.action == actionEnable })
}

// didReshardingMissServer reports whether the resharding after an enabling has left out an instance. The
// leader reads the servers first and deletes the request last, so it misses a server that is enabled
// in between. didReshardingMissServer checks once for each enabling, because a job may have fewer shards than
// instances.
func (r *jobCheck) didReshardingMissServer(writes []write) bool {
	switch {
	case enablesServer(writes):
		r.newHistory.serverEnabledAt = r.now
	case r.oldHistory.serverEnabledAt.IsZero():
	case r.now.Sub(r.oldHistory.serverEnabledAt) < reshardRequestDelay || r.snapshot.Resharding:
		r.newHistory.serverEnabledAt = r.oldHistory.serverEnabledAt
	default:
		return r.mayReshard() && r.hasIdleInstance()
	}
	return false
}

// hasIdleInstance reports whether an instance on an enabled server has no shard.
func (r *jobCheck) hasIdleInstance() bool {
	idle := maps.Clone(r.snapshot.Instances)
	for _, i := range r.snapshot.Items {
		delete(idle, i.Owner)
	}
	for id := range idle {
		if ip, ok := r.snapshot.instanceIP(id); ok && !r.snapshot.Servers[ip].isDisabled() {
			return true
		}
	}
	return false
}
