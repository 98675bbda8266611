package elasticjob

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// evaluation is the result of one check of a job.
type evaluation struct {
	Status   sdk.PerColor[JobStatus]
	Writes   []write
	Blockers sdk.PerColor[[]string] // reasons why the process has not converged
}

// checkHistory is the state that evaluate keeps from one check to the next.
type checkHistory struct {
	lastSnapshot        *snapshot
	markSeenAt          map[int64]time.Time // when a mark was first seen, by its Zxid
	instanceLostAt      map[string]time.Time
	interruptedRuns     []interruptedRun
	idleStartedAt       sdk.PerColor[time.Time] // since when nothing runs and nothing can start
	runCounts           sdk.PerColor[int64]
	misassignmentSeenAt time.Time // since when items have been assigned to disabled servers
	serverEnabledAt     time.Time // when a server was enabled; zero once its shards have been checked
}

// interruptedRun is a run that lost the session of its instance. It is unknown whether the run continued.
type interruptedRun struct {
	shard         int
	instanceID    string
	interruptedAt time.Time
}

// evaluate evaluates a job. It returns the status, the necessary writes and the new history. It does
// not change its arguments and reads no clock.
func evaluate(cfg *Config, at time.Time, s *snapshot, wants sdk.PerColor[desiredState], before checkHistory) (evaluation, checkHistory) {
	r := jobCheck{cfg: cfg, now: at, snapshot: s, desired: wants, oldHistory: before, newHistory: checkHistory{lastSnapshot: s, runCounts: before.runCounts}}
	writes, held := planServerWrites(cfg, s, wants)
	var open sdk.PerColor[[]Reason]
	for _, c := range sdk.Colors {
		open = open.With(c, r.pendingServers(c, writes, held))
	}
	r.updateHistory(open)
	j := evaluation{Writes: writes}
	if missed := r.didReshardingMissServer(writes); missed || r.needsResharding(writes) {
		j.Writes = append(j.Writes, write{action: actionReshard})
	}
	foreign := r.uncolouredServers()
	for _, c := range sdk.Colors {
		st := r.status(c, open.Of(c))
		st.Warnings = append(r.warnings(), foreign...)
		var texts []string
		for _, o := range open.Of(c) {
			texts = append(texts, o.Node+": "+o.Text)
		}
		if !cfg.AllowNeutral {
			texts = append(texts, foreign...)
		}
		j.Status, j.Blockers = j.Status.With(c, st), j.Blockers.With(c, texts)
	}
	return j, r.newHistory
}

// jobCheck contains the arguments and intermediate results of one call of evaluate.
type jobCheck struct {
	cfg        *Config
	now        time.Time
	snapshot   *snapshot
	desired    sdk.PerColor[desiredState]
	oldHistory checkHistory
	newHistory checkHistory
}

// instanceColor returns the colour of an instance. ok is false if the address of the instance is unknown.
func (r *jobCheck) instanceColor(id string) (c sdk.Color, ok bool) {
	ip, ok := r.snapshot.instanceIP(id)
	if !ok {
		return sdk.Neutral, false
	}
	return r.cfg.ColorOf(ip), true
}

// mayBelongToColor reports whether a mark may belong to an instance of the colour.
func (r *jobCheck) mayBelongToColor(c sdk.Color, m runMark) bool {
	color, known := r.instanceColor(m.Instance)
	return !known || color == c
}

// findRunMark returns the mark of an item that belongs to the colour. If there are several, it prefers
// the one that the item is running.
func (r *jobCheck) findRunMark(c sdk.Color, i shardState) (found runMark, ok bool) {
	for _, m := range i.Marks {
		if r.mayBelongToColor(c, m) && (!ok || m.Kind == markRunningNode) {
			found, ok = m, true
		}
	}
	return found, ok
}

// pendingServers lists the servers of a colour that are not in the required state yet.
func (r *jobCheck) pendingServers(c sdk.Color, writes []write, held []string) (open []Reason) {
	for _, ip := range held {
		if r.cfg.ColorOf(ip) == c {
			open = append(open, Reason{State: Held, Item: -1, Node: ip, Text: "the server is not disabled, because no other server would run the job"})
		}
	}
	for _, w := range writes {
		text := map[action]string{actionDisable: "the server is not disabled yet", actionEnable: "the server is not re-enabled yet"}[w.action]
		if text != "" && r.cfg.ColorOf(w.ip) == c {
			open = append(open, Reason{State: Draining, Item: -1, Node: w.ip, Text: text})
		}
	}
	return open
}

// status returns the status of the job for a colour.
func (r *jobCheck) status(c sdk.Color, open []Reason) JobStatus {
	st := JobStatus{Color: c, Starts: r.newHistory.runCounts.Of(c)}
	for _, n := range sortedKeys(r.snapshot.Items) {
		m, ok := r.findRunMark(c, r.snapshot.Items[n])
		switch {
		case !ok:
		case m.Kind == markRunningNode:
			st.Running++
			st.Reasons = append(st.Reasons, r.runningReason(n, m))
		default:
			st.failoverCount++
			st.Reasons = append(st.Reasons, r.failoverReason(n, m))
		}
	}
	if !r.desired.Of(c).Closed {
		st.Reasons = open
		return st
	}
	st.Reasons = append(append(st.Reasons, open...), r.otherBlockers(c)...)
	if quiet := r.newHistory.idleStartedAt.Of(c); len(st.Reasons) == 0 && r.now.Sub(quiet) < r.cfg.Window {
		st.Reasons = []Reason{{State: Draining, Item: -1, Text: "the job has been idle for less than " + r.cfg.Window.String(), Since: quiet}}
	}
	slices.SortStableFunc(st.Reasons, func(a, b Reason) int { return cmp.Compare(b.State, a.State) })
	st.State = Drained
	if len(st.Reasons) > 0 {
		st.State = st.Reasons[0].State
	}
	return st
}

// runningReason returns the reason that follows from a mark that an item is running.
func (r *jobCheck) runningReason(n int, m runMark) Reason {
	since := r.newHistory.markSeenAt[m.Zxid]
	reason := Reason{State: Draining, Item: n, Node: m.Instance, Text: "the shard is running", Since: since}
	gone, isGone := r.newHistory.instanceLostAt[m.Instance]
	_, known := r.instanceColor(m.Instance)
	by, there := r.snapshot.Instances[m.Instance]
	switch {
	case m.Instance == "":
		reason.State, reason.Text = Unknown, "the shard is running on an unknown server: ElasticJob before 3.0.2 does not record the server"
	case !known:
		reason.State, reason.Text = Unknown, "the shard is running, but the instance has no valid server address"
	case isGone && r.now.Sub(gone) >= r.cfg.Window:
		reason.State, reason.Text, reason.Since = Stuck, "the shard is marked as running, but the instance is gone; clear the mark if its process is dead", gone
	case isGone:
		reason.Text, reason.Since = "the shard is marked as running, but the instance is gone", gone
	case there && m.IsPersistent && m.Zxid < by.CreatedZxid: // another process with the same ID, or a lost session
		reason.State, reason.Text = Unknown, "the shard was marked as running before the instance joined; clear the mark if the earlier process is dead"
	case r.now.Sub(since) >= r.cfg.RunLimit:
		reason.State, reason.Text = Stuck, fmt.Sprintf("the shard has been running for more than %s; no shard of the job moves to another server until it ends", r.cfg.RunLimit)
	}
	return reason
}

// failoverReason returns the reason that follows from a mark that an instance takes over an item after a
// crash.
func (r *jobCheck) failoverReason(n int, m runMark) Reason {
	reason := Reason{State: Draining, Item: n, Node: m.Instance, Text: "the shard is failing over after a crash", Since: r.newHistory.markSeenAt[m.Zxid]}
	if gone, isGone := r.newHistory.instanceLostAt[m.Instance]; isGone && r.now.Sub(gone) >= r.cfg.Window {
		reason.State, reason.Text, reason.Since = Stuck, "the shard failed over after a crash, but the new instance is gone too", gone
	}
	return reason
}

// otherBlockers returns further reasons why the job may still be running something.
func (r *jobCheck) otherBlockers(c sdk.Color) (reasons []Reason) {
	add := func(s State, node, text string) {
		reasons = append(reasons, Reason{State: s, Item: -1, Node: node, Text: text})
	}
	for _, id := range sortedKeys(r.snapshot.Instances) {
		if _, known := r.instanceColor(id); !known {
			add(Unknown, id, "the address of the instance is unknown")
		}
	}
	if color, known := r.instanceColor(r.snapshot.Leader); known && color == c {
		add(Draining, r.snapshot.Leader, "the instance is still the leader that assigns the shards")
	}
	for _, run := range r.newHistory.interruptedRuns {
		if color, _ := r.instanceColor(run.instanceID); color == c {
			reasons = append(reasons, Reason{State: Unknown, Item: run.shard, Node: run.instanceID, Text: "the instance lost its session during a run; the shard may still be running", Since: run.interruptedAt})
		}
	}
	switch {
	case r.snapshot.BadConfig != "":
		add(Unknown, "", r.snapshot.BadConfig)
	case r.snapshot.Config == nil:
		if len(r.snapshot.Instances) > 0 {
			add(Unknown, "", "the job has no config node in ZooKeeper")
		}
	case !r.snapshot.Config.MonitorExecution && !r.isAssumedDrained(c):
		add(Unknown, "", "the job may be running: monitorExecution is off")
	}
	return reasons
}

// isAssumedDrained reports whether a job without execution monitoring counts as drained.
func (r *jobCheck) isAssumedDrained(c sdk.Color) bool {
	quiet := r.newHistory.idleStartedAt.Of(c)
	return r.cfg.Assume > 0 && !quiet.IsZero() && r.now.Sub(quiet) >= r.cfg.Assume
}

// warnings returns settings of the job that weaken the guarantees of a drain.
func (r *jobCheck) warnings() (all []string) {
	c := r.snapshot.Config
	if c == nil {
		return nil
	}
	if !c.MonitorExecution {
		all = append(all, "monitorExecution is off: running shards are not visible")
	}
	if c.Failover {
		all = append(all, "failover is on: a drained server that is still up may take over a shard from a crashed server")
	}
	if c.Strategy == "SINGLE_SHARDING_BALANCE" {
		all = append(all, "the strategy SINGLE_SHARDING_BALANCE chooses the next server itself: a disabled server may get one more run")
	}
	if c.StaticSharding {
		all = append(all, "staticSharding is on: the shards of a disabled server do not run until the server is enabled again")
	}
	return all
}

// uncolouredServers lists servers that run the job but have no colour, so that they cannot be drained.
func (r *jobCheck) uncolouredServers() (all []string) {
	for _, ip := range sortedKeys(r.snapshot.Servers) {
		if r.cfg.ColorOf(ip) == sdk.Neutral && r.snapshot.hasInstance(ip) {
			all = append(all, ip+" has no colour, so it cannot be drained")
		}
	}
	return all
}
