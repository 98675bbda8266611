package elasticjob

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// remember updates the history with the changes since the last check. open lists the servers that
// are not in the required state yet.
func (r *review) remember(open sdk.PerColor[[]Reason]) {
	r.next.first, r.next.gone = map[int64]time.Time{}, map[string]time.Time{}
	busy := sdk.PerColor[bool]{}
	for _, it := range r.s.Items {
		for _, m := range it.Marks {
			r.note(m)
			for _, c := range sdk.Colors {
				busy = busy.With(c, busy.Of(c) || r.concerns(c, m))
			}
		}
	}
	r.rememberCuts()
	for _, c := range sdk.Colors {
		quiet := r.before.quiet.Of(c)
		switch {
		case !r.wants.Of(c).Closed || busy.Of(c):
			quiet = time.Time{}
		case quiet.IsZero():
			if len(open.Of(c)) == 0 {
				quiet = r.at
			}
		case r.mayHaveStarted(c):
			r.next.starts = r.next.starts.With(c, r.next.starts.Of(c)+1)
			quiet = r.at
		}
		r.next.quiet = r.next.quiet.With(c, quiet)
	}
	if r.unspread() {
		r.next.unspread = firstOf(r.before.unspread, r.at)
	}
}

func firstOf(before, now time.Time) time.Time {
	if before.IsZero() {
		return now
	}
	return before
}

// note records when a mark was first seen and when its instance was first missing. It counts a new
// run.
func (r *review) note(m mark) {
	first, known := r.before.first[m.At]
	if !known {
		first = r.at
		if c, ok := r.colorOf(m.By); ok && m.Kind == running {
			r.next.starts = r.next.starts.With(c, r.next.starts.Of(c)+1)
		}
	}
	r.next.first[m.At] = first
	if _, there := r.s.Instances[m.By]; !there && m.By != "" {
		r.next.gone[m.By] = firstOf(r.before.gone[m.By], r.at)
	}
}

// mayHaveStarted reports whether an item may have started and ended on the colour since the last
// check. This is the case if a server was enabled for a moment, as at each start, and one of its
// items has changed. If no server was enabled, the items were only assigned again.
func (r *review) mayHaveStarted(c sdk.Color) bool {
	last := r.before.last
	if last == nil {
		return false
	}
	for n, is := range r.s.Items {
		was := last.Items[n]
		if was.Changes == is.Changes {
			continue
		}
		for _, id := range []string{was.Owner, is.Owner} {
			if ip, ok := r.s.address(id); ok && r.cfg.ColorOf(ip) == c && r.wasOpen(ip) {
				return true
			}
		}
	}
	return false
}

// wasOpen reports whether a process at the address could start a run since the last check, because
// its server is or was enabled.
func (r *review) wasOpen(ip string) bool {
	last := r.before.last
	was, before := last.Servers[ip]
	is, now := r.s.Servers[ip]
	if !last.live(ip) && !r.s.live(ip) {
		return false
	}
	return now && !is.disabled() || before && !was.disabled() || now && before && is != was
}

// rememberCuts records runs that lost their marks together with the session of their instance. It
// drops those that must have ended: their server has started again, or RunLimit has passed.
func (r *review) rememberCuts() {
	for _, run := range r.before.cut {
		ip, _ := r.s.address(run.node)
		if r.wants.Of(r.cfg.ColorOf(ip)).Closed && !r.restarted(ip) && r.at.Sub(run.at) < r.cfg.RunLimit {
			r.next.cut = append(r.next.cut, run)
		}
	}
	if r.before.last == nil {
		return
	}
	for _, n := range sorted(r.before.last.Items) {
		for _, m := range r.before.last.Items[n].Marks {
			if m.Kind == running && r.wasCut(m) {
				r.next.cut = append(r.next.cut, cutRun{n, m.By, r.at})
			}
		}
	}
}

// restarted reports whether a server that must be disabled is enabled. Every start of a process
// enables its server.
func (r *review) restarted(ip string) bool {
	srv, there := r.s.Servers[ip]
	return there && !srv.disabled()
}

// wasCut reports whether a mark of the last check is gone because its instance has lost its
// session. When a run ends normally, the instance is unchanged. A lasting mark of an instance that
// was already gone must have been cleared by an operator.
func (r *review) wasCut(m mark) bool {
	if _, still := r.next.first[m.At]; still {
		return false
	}
	ip, ok := r.s.address(m.By)
	if !ok || !r.wants.Of(r.cfg.ColorOf(ip)).Closed || r.restarted(ip) {
		return false
	}
	was, there := r.before.last.Instances[m.By]
	is, remains := r.s.Instances[m.By]
	return there && (!remains || is.Born != was.Born) || !there && !m.Lasting
}

// unspread reports whether items are assigned to disabled servers and no resharding has been
// requested.
func (r *review) unspread() bool {
	if !r.mayReshard() || !r.s.hasOtherServer(r.cfg, r.wants) {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(r.s.Items)), func(i item) bool {
		ip, ok := r.s.address(i.Owner)
		return ok && r.wants.Of(r.cfg.ColorOf(ip)).Closed && r.s.Servers[ip].disabled()
	})
}

// mayReshard reports whether the job allows resharding and none has been requested.
func (r *review) mayReshard() bool {
	return !r.s.Resharding && r.s.Config != nil && !r.s.Config.StaticSharding
}

// askAfter is the maximum time until an ElasticJob server requests resharding itself.
const askAfter = 3 * time.Second

// needsResharding reports whether this program must request resharding. When the leader is
// disabled, it gives up its role. The other servers request resharding only if they are the leader.
// If all of them have checked this before the old leader was gone, no server makes the request, and
// the items run nowhere for minutes.
//
// An enabled server gets items only by resharding. During a change of the leader, no server
// requests it, so this program requests it for each server that it enables.
func (r *review) needsResharding(writes []write) bool {
	if !r.next.unspread.IsZero() && r.at.Sub(r.next.unspread) >= askAfter {
		return true
	}
	return r.mayReshard() && enablesServer(writes)
}

func enablesServer(writes []write) bool {
	return slices.ContainsFunc(writes, func(w write) bool { return w.do == enable })
}

// missedEnabling reports whether the resharding after an enabling has left out an instance. The
// leader reads the servers first and deletes the request last, so it misses a server that is enabled
// in between. missedEnabling checks once for each enabling, because a job may have fewer shards than
// instances.
func (r *review) missedEnabling(writes []write) bool {
	switch {
	case enablesServer(writes):
		r.next.enabled = r.at
	case r.before.enabled.IsZero():
	case r.at.Sub(r.before.enabled) < askAfter || r.s.Resharding:
		r.next.enabled = r.before.enabled
	default:
		return r.mayReshard() && r.hasIdleInstance()
	}
	return false
}

// hasIdleInstance reports whether an instance on an enabled server has no shard.
func (r *review) hasIdleInstance() bool {
	idle := maps.Clone(r.s.Instances)
	for _, i := range r.s.Items {
		delete(idle, i.Owner)
	}
	for id := range idle {
		if ip, ok := r.s.address(id); ok && !r.s.Servers[ip].disabled() {
			return true
		}
	}
	return false
}
