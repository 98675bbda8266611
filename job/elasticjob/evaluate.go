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
	Status sdk.PerColor[JobStatus]
	Writes []write
	Open   sdk.PerColor[[]string] // reasons why the process has not converged
}

// history is the state that judge keeps from one check to the next.
type history struct {
	last     *snapshot
	first    map[int64]time.Time // when a mark was first seen, by its At
	gone     map[string]time.Time
	cut      []cutRun
	quiet    sdk.PerColor[time.Time] // since when nothing runs and nothing can start
	starts   sdk.PerColor[int64]
	unspread time.Time // since when items have been assigned to disabled servers
	enabled  time.Time // when a server was enabled; zero once its shards have been checked
}

// cutRun is a run that lost the session of its instance. It is unknown whether the run continued.
type cutRun struct {
	item int
	node string
	at   time.Time
}

// evaluate evaluates a job. It returns the status, the necessary writes and the new history. It does
// not change its arguments and reads no clock.
func evaluate(cfg *Config, at time.Time, s *snapshot, wants sdk.PerColor[want], before history) (evaluation, history) {
	r := review{cfg: cfg, at: at, s: s, wants: wants, before: before, next: history{last: s, starts: before.starts}}
	writes, held := gates(cfg, s, wants)
	var open sdk.PerColor[[]Reason]
	for _, c := range sdk.Colors {
		open = open.With(c, r.open(c, writes, held))
	}
	r.remember(open)
	j := evaluation{Writes: writes}
	if missed := r.missedEnabling(writes); missed || r.needsResharding(writes) {
		j.Writes = append(j.Writes, write{do: reshard})
	}
	foreign := r.uncoloured()
	for _, c := range sdk.Colors {
		st := r.status(c, open.Of(c))
		st.Warnings = append(r.warnings(), foreign...)
		var texts []string
		for _, o := range open.Of(c) {
			texts = append(texts, o.Node+" "+o.Text)
		}
		if !cfg.AllowNeutral {
			texts = append(texts, foreign...)
		}
		j.Status, j.Open = j.Status.With(c, st), j.Open.With(c, texts)
	}
	return j, r.next
}

// review contains the arguments and intermediate results of one call of judge.
type review struct {
	cfg    *Config
	at     time.Time
	s      *snapshot
	wants  sdk.PerColor[want]
	before history
	next   history
}

// colorOf returns the colour of an instance. ok is false if the address of the instance is unknown.
func (r *review) colorOf(id string) (c sdk.Color, ok bool) {
	ip, ok := r.s.address(id)
	if !ok {
		return sdk.Neutral, false
	}
	return r.cfg.ColorOf(ip), true
}

// concerns reports whether a mark may belong to an instance of the colour.
func (r *review) concerns(c sdk.Color, m mark) bool {
	color, known := r.colorOf(m.By)
	return !known || color == c
}

// markOf returns the mark of an item that belongs to the colour. If there are several, it prefers
// the one that the item is running.
func (r *review) markOf(c sdk.Color, i item) (found mark, ok bool) {
	for _, m := range i.Marks {
		if r.concerns(c, m) && (!ok || m.Kind == running) {
			found, ok = m, true
		}
	}
	return found, ok
}

// open lists the servers of a colour that are not in the required state yet.
func (r *review) open(c sdk.Color, writes []write, held []string) (open []Reason) {
	for _, ip := range held {
		if r.cfg.ColorOf(ip) == c {
			open = append(open, Reason{State: Held, Item: -1, Node: ip, Text: "is not disabled: no other server would run the job"})
		}
	}
	for _, w := range writes {
		text := map[action]string{disable: "is not disabled yet", enable: "is not enabled again yet"}[w.do]
		if text != "" && r.cfg.ColorOf(w.ip) == c {
			open = append(open, Reason{State: Draining, Item: -1, Node: w.ip, Text: text})
		}
	}
	return open
}

// status returns the status of the job for a colour.
func (r *review) status(c sdk.Color, open []Reason) JobStatus {
	st := JobStatus{Color: c, Starts: r.next.starts.Of(c)}
	for _, n := range sorted(r.s.Items) {
		m, ok := r.markOf(c, r.s.Items[n])
		switch {
		case !ok:
		case m.Kind == running:
			st.Running++
			st.Reasons = append(st.Reasons, r.runs(n, m))
		default:
			st.taken++
			st.Reasons = append(st.Reasons, r.taken(n, m))
		}
	}
	if !r.wants.Of(c).Closed {
		st.Reasons = open
		return st
	}
	st.Reasons = append(append(st.Reasons, open...), r.blind(c)...)
	if quiet := r.next.quiet.Of(c); len(st.Reasons) == 0 && r.at.Sub(quiet) < r.cfg.Window {
		st.Reasons = []Reason{{State: Draining, Item: -1, Text: "nothing runs, but not for " + r.cfg.Window.String() + " yet", Since: quiet}}
	}
	slices.SortStableFunc(st.Reasons, func(a, b Reason) int { return cmp.Compare(b.State, a.State) })
	st.State = Drained
	if len(st.Reasons) > 0 {
		st.State = st.Reasons[0].State
	}
	return st
}

// runs returns the reason that follows from a mark that an item is running.
func (r *review) runs(n int, m mark) Reason {
	since := r.next.first[m.At]
	reason := Reason{State: Draining, Item: n, Node: m.By, Text: "runs", Since: since}
	gone, isGone := r.next.gone[m.By]
	_, known := r.colorOf(m.By)
	by, there := r.s.Instances[m.By]
	switch {
	case m.By == "":
		reason.State, reason.Text = Unknown, "runs, and ElasticJob before 3.0.2 does not say where"
	case !known:
		reason.State, reason.Text = Unknown, "runs, and this is no address of a server"
	case isGone && r.at.Sub(gone) >= r.cfg.Window:
		reason.State, reason.Text, reason.Since = Stuck, "is marked as running, and the instance is gone: clear the mark if its process is dead", gone
	case isGone:
		reason.Text, reason.Since = "runs, and the instance is gone", gone
	case there && m.Lasting && m.At < by.Born: // another process with the same ID, or a lost session
		reason.State, reason.Text = Unknown, "is marked as running from before the instance has joined: clear the mark if that process is dead"
	case r.at.Sub(since) >= r.cfg.RunLimit:
		reason.State, reason.Text = Stuck, fmt.Sprintf("runs for longer than %s: until it ends, no item of the job moves to another server", r.cfg.RunLimit)
	}
	return reason
}

// taken returns the reason that follows from a mark that an instance takes over an item after a
// crash.
func (r *review) taken(n int, m mark) Reason {
	reason := Reason{State: Draining, Item: n, Node: m.By, Text: "is taken over after a crash", Since: r.next.first[m.At]}
	if gone, isGone := r.next.gone[m.By]; isGone && r.at.Sub(gone) >= r.cfg.Window {
		reason.State, reason.Text, reason.Since = Stuck, "was taken over after a crash, and the instance is gone as well", gone
	}
	return reason
}

// blind returns further reasons why the job may still be running something.
func (r *review) blind(c sdk.Color) (reasons []Reason) {
	add := func(s State, node, text string) {
		reasons = append(reasons, Reason{State: s, Item: -1, Node: node, Text: text})
	}
	for _, id := range sorted(r.s.Instances) {
		if _, known := r.colorOf(id); !known {
			add(Unknown, id, "is an instance without a known address")
		}
	}
	if color, known := r.colorOf(r.s.Leader); known && color == c {
		add(Draining, r.s.Leader, "still divides the items")
	}
	for _, run := range r.next.cut {
		if color, _ := r.colorOf(run.node); color == c {
			reasons = append(reasons, Reason{State: Unknown, Item: run.item, Node: run.node, Text: "ran when the instance lost its session: it may still run", Since: run.at})
		}
	}
	switch {
	case r.s.BadConfig != "":
		add(Unknown, "", r.s.BadConfig)
	case r.s.Config == nil:
		if len(r.s.Instances) > 0 {
			add(Unknown, "", "has no config node")
		}
	case !r.s.Config.MonitorExecution && !r.assumed(c):
		add(Unknown, "", "runs unseen: monitorExecution is off")
	}
	return reasons
}

// assumed reports whether a job without execution monitoring counts as drained.
func (r *review) assumed(c sdk.Color) bool {
	quiet := r.next.quiet.Of(c)
	return r.cfg.Assume > 0 && !quiet.IsZero() && r.at.Sub(quiet) >= r.cfg.Assume
}

// warnings returns settings of the job that weaken the guarantees of a drain.
func (r *review) warnings() (all []string) {
	c := r.s.Config
	if c == nil {
		return nil
	}
	if !c.MonitorExecution {
		all = append(all, "monitorExecution is off: running shards are not visible")
	}
	if c.Failover {
		all = append(all, "failover is on: a drained server that lives may take over an item of one that crashes")
	}
	if c.Strategy == "SINGLE_SHARDING_BALANCE" {
		all = append(all, "SINGLE_SHARDING_BALANCE names the next server itself: a disabled one may get one more run")
	}
	if c.StaticSharding {
		all = append(all, "staticSharding is on: the items of a disabled server run nowhere until it is enabled again")
	}
	return all
}

// uncoloured lists servers that run the job but have no colour, so that they cannot be drained.
func (r *review) uncoloured() (all []string) {
	for _, ip := range sorted(r.s.Servers) {
		if r.cfg.ColorOf(ip) == sdk.Neutral && r.s.live(ip) {
			all = append(all, ip+" has no colour: no drain reaches it")
		}
	}
	return all
}
