package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxSingle is the largest number of processes that the board lists one by one. A larger board has
// one row for each colour of a service.
const maxSingle = 60

// boardView is the data of the process board without its rows.
type boardView struct {
	Channel string
	Service string // "": all services
	Single  bool   // each row is one process
	None    bool
	Others  int
}

// boardRow is one process, or all processes of one colour of a service.
type boardRow struct {
	ID      string
	Channel string
	Service string
	Color   sdk.Color
	Lane    string
	Name    string // of the process; "": the row combines several processes
	Title   string
	Count   int
	Version string
	Rules   cell
	Works   [3]cell // RPC, MQ, JOB
}

// cell is a state in one word, with its CSS class.
type cell struct {
	Class string // ok, busy, off, bad
	Text  string
}

// board renders the process board.
func (v *views) board(k key, c *channel) fragment {
	data := boardView{Channel: c.doc.Name, Service: k.service}
	var all []store.Process
	if c.board != nil {
		data.Others, all = c.board.Others, c.board.Processes
		if k.service != "" {
			all = slices.DeleteFunc(slices.Clone(all), func(p store.Process) bool { return p.Service != k.service })
		}
	}
	data.None, data.Single = len(all) == 0, len(all) <= maxSingle || k.service != ""
	var rows []boardRow
	if data.Single {
		for i := range all {
			rows = append(rows, v.process(c.doc, &all[i]))
		}
	} else {
		rows = v.groups(c.doc, all)
	}
	return table(v, "board", data, rows, func(r boardRow) string { return r.ID })
}

func (v *views) process(ch *sdk.Channel, p *store.Process) boardRow {
	r := boardRow{
		ID: rowID("process", p.Boot), Channel: ch.Name, Service: p.Service, Color: p.Color, Lane: p.Lane, Count: 1,
		Name: fmt.Sprintf("%s:%d", p.Host, p.PID), Title: p.Boot, Version: cmp.Or(p.Version, "–"),
	}
	switch {
	case p.Converged:
		r.Rules = cell{"ok", v.say("board.follows")}
	case len(p.Blind) > 0:
		r.Rules = cell{"busy", v.say("board.blind", strings.Join(p.Blind, ", "))}
	default:
		r.Rules = cell{"busy", v.say("board.behind")}
	}
	for i, w := range works(ch, p) {
		r.Works[i] = v.work(w)
	}
	return r
}

// work counts processes by the state of their RPC, messages or jobs.
type work struct {
	has, left, idle int // processes with such work, those that start no more of it, those without any
	pending         int64
}

func (w work) plus(o work) work {
	return work{w.has + o.has, w.left + o.left, w.idle + o.idle, w.pending + o.pending}
}

// works returns the states of RPC, messages and jobs of a process. Processes rarely report their
// in-flight work, so works counts it only while the colour is being drained.
func works(ch *sdk.Channel, p *store.Process) [3]work {
	leaving := ch.IsActive() && p.Color != sdk.Neutral && (ch.Share.Of(p.Color) == 0 || ch.Stage.Of(p.Color) == sdk.Out)
	rpc := work{has: 1}
	if leaving {
		if rpc.pending = p.InFlight.Of(p.Color); rpc.pending == 0 {
			rpc.left = 1
		}
	}
	all := [3]work{rpc}
	for i, kind := range []string{sdk.KindMQ, sdk.KindJob} {
		w := work{}
		for _, one := range p.Work {
			if one.Kind != kind || one.Name == "" {
				continue
			}
			w.has = 1
			if one.Drained {
				w.pending += one.Running + one.Pending
			}
		}
		quiet := !slices.ContainsFunc(p.Work, func(one sdk.Work) bool { return one.Kind == kind && !one.Quiet() })
		switch {
		case w.has == 1 && quiet:
			w.left = 1
		case w.has == 0 && !ch.IsActive() && slices.Contains(p.Caps, kind):
			w.has = 1
		case w.has == 0:
			w.idle = 1
		}
		all[1+i] = w
	}
	return all
}

func (v *views) work(w work) cell {
	switch {
	case w.has == 0:
		return cell{"off", "–"}
	case w.pending > 0:
		return cell{"busy", v.say("board.draining", w.pending)}
	case w.left == w.has:
		return cell{"out", v.say("board.drained")}
	case w.left > 0:
		return cell{"busy", v.say("board.part", w.left, w.has)}
	}
	return cell{"ok", v.say("board.runs")}
}

// groups returns one row for each colour of each service.
func (v *views) groups(ch *sdk.Channel, all []store.Process) (rows []boardRow) {
	for i := 0; i < len(all); {
		end := i
		first := &all[i]
		var sum [3]work
		converged, versions := 0, []string(nil)
		for ; end < len(all) && all[end].Service == first.Service && all[end].Color == first.Color && all[end].Lane == first.Lane; end++ {
			p := &all[end]
			if p.Converged {
				converged++
			}
			if !slices.Contains(versions, p.Version) {
				versions = append(versions, p.Version)
			}
			for j, w := range works(ch, p) {
				sum[j] = sum[j].plus(w)
			}
		}
		r := boardRow{
			ID: rowID("service", first.Service+"/"+cmp.Or(first.Lane, first.Color.String())), Channel: ch.Name, Service: first.Service, Color: first.Color, Lane: first.Lane,
			Count: end - i, Version: cmp.Or(strings.Join(versions, ", "), "–"), Rules: cell{"ok", v.say("board.follows")},
		}
		if converged < r.Count {
			r.Rules = cell{"busy", v.say("board.all", converged, r.Count)}
		}
		for j := range sum {
			r.Works[j] = v.work(sum[j])
		}
		rows, i = append(rows, r), end
	}
	return rows
}

// maxBlockers is the largest number of blockers in the list.
const maxBlockers = 8

// convergence counts the processes that follow the rules.
type convergence struct {
	Known      bool
	Revision   int64
	Converged  int
	All        int
	Percent    int
	Holds      []store.Hold
	More       int
	Unreadable string
}

func newConvergence(c *channel) (out convergence) {
	b := c.board
	if b == nil {
		return out
	}
	out = convergence{
		Known: true, Revision: b.Channel.Revision, Converged: b.Converged, All: b.Expected(),
		Holds: b.Holds, Unreadable: b.Unreadable,
	}
	if out.All > 0 {
		out.Percent = 100 * out.Converged / out.All
	}
	if out.More = len(out.Holds) - maxBlockers; out.More > 0 {
		out.Holds = out.Holds[:maxBlockers]
	}
	return out
}
