package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxProcessRows is the largest number of processes that the board lists one by one. A larger board has
// one row for each colour of a service.
const maxProcessRows = 60

// boardView is the data of the process board without its rows.
type boardView struct {
	Channel             string
	Service             string // "": all services
	HasRowPerProcess    bool   // each row is one process
	IsEmpty             bool
	OutsideProcessCount int
}

// boardRow is one process, or all processes of one colour of a service.
type boardRow struct {
	ID           string
	Channel      string
	Service      string
	Color        sdk.Color
	Lane         string
	Name         string // of the process; "": the row combines several processes
	BootID       string
	ProcessCount int
	Version      string
	RulesCell    cell
	WorkCells    [3]cell // RPC, MQ, JOB
}

// cell is a state in one word, with its CSS class.
type cell struct {
	Class string // ok, busy, off, bad
	Text  string
}

// renderBoard renders the process board.
func (v *Views) renderBoard(k PageKey, c *state.Channel) live.Fragment {
	data := boardView{Channel: c.Doc.Name, Service: k.Service}
	var all []store.Process
	if c.Board != nil {
		data.OutsideProcessCount, all = c.Board.Others, c.Board.Processes
		if k.Service != "" {
			all = slices.DeleteFunc(slices.Clone(all), func(p store.Process) bool { return p.Service != k.Service })
		}
	}
	data.IsEmpty, data.HasRowPerProcess = len(all) == 0, len(all) <= maxProcessRows || k.Service != ""
	var rows []boardRow
	if data.HasRowPerProcess {
		for i := range all {
			rows = append(rows, v.newProcessRow(c.Doc, &all[i]))
		}
	} else {
		rows = v.newGroupRows(c.Doc, all)
	}
	return renderTable(v, "board", data, rows, func(r boardRow) string { return r.ID })
}

func (v *Views) newProcessRow(ch *sdk.Channel, p *store.Process) boardRow {
	r := boardRow{
		ID: rowID("process", p.Boot), Channel: ch.Name, Service: p.Service, Color: p.Color, Lane: p.Lane, ProcessCount: 1,
		Name: fmt.Sprintf("%s:%d", p.Host, p.PID), BootID: p.Boot, Version: cmp.Or(p.Version, "–"),
	}
	switch {
	case p.Converged:
		r.RulesCell = cell{"ok", v.Text("board.follows")}
	case len(p.Blind) > 0:
		r.RulesCell = cell{"busy", v.Text("board.blind", strings.Join(p.Blind, ", "))}
	default:
		r.RulesCell = cell{"busy", v.Text("board.behind")}
	}
	for i, w := range processDrainProgress(ch, p) {
		r.WorkCells[i] = v.newWorkCell(w)
	}
	return r
}

// drainProgress counts processes by the state of their RPC, messages or jobs.
type drainProgress struct {
	participatingProcesses, drainedProcesses, uninvolvedProcesses int // processes with such work, those that start no more of it, those without any
	pendingWork                                                   int64
}

func (w drainProgress) plus(o drainProgress) drainProgress {
	return drainProgress{w.participatingProcesses + o.participatingProcesses, w.drainedProcesses + o.drainedProcesses, w.uninvolvedProcesses + o.uninvolvedProcesses, w.pendingWork + o.pendingWork}
}

// processDrainProgress returns the states of RPC, messages and jobs of a process. Processes rarely report their
// in-flight work, so processDrainProgress counts it only while the colour is being drained.
func processDrainProgress(ch *sdk.Channel, p *store.Process) [3]drainProgress {
	leaving := ch.IsActive() && p.Color != sdk.Neutral && (ch.Share.Of(p.Color) == 0 || ch.Stage.Of(p.Color) == sdk.Out)
	rpc := drainProgress{participatingProcesses: 1}
	if leaving {
		if rpc.pendingWork = p.InFlight.Of(p.Color); rpc.pendingWork == 0 {
			rpc.drainedProcesses = 1
		}
	}
	all := [3]drainProgress{rpc}
	for i, kind := range []string{sdk.KindMQ, sdk.KindJob} {
		w := drainProgress{}
		for _, one := range p.Work {
			if one.Kind != kind || one.Name == "" {
				continue
			}
			w.participatingProcesses = 1
			if one.Drained {
				w.pendingWork += one.Running + one.Pending
			}
		}
		quiet := !slices.ContainsFunc(p.Work, func(one sdk.Work) bool { return one.Kind == kind && !one.Quiet() })
		switch {
		case w.participatingProcesses == 1 && quiet:
			w.drainedProcesses = 1
		case w.participatingProcesses == 0 && !ch.IsActive() && slices.Contains(p.Caps, kind):
			w.participatingProcesses = 1
		case w.participatingProcesses == 0:
			w.uninvolvedProcesses = 1
		}
		all[1+i] = w
	}
	return all
}

func (v *Views) newWorkCell(w drainProgress) cell {
	switch {
	case w.participatingProcesses == 0:
		return cell{"off", "–"}
	case w.pendingWork > 0:
		return cell{"busy", v.Text("board.draining", w.pendingWork)}
	case w.drainedProcesses == w.participatingProcesses:
		return cell{"out", v.Text("board.drained")}
	case w.drainedProcesses > 0:
		return cell{"busy", v.Text("board.part", w.drainedProcesses, w.participatingProcesses)}
	}
	return cell{"ok", v.Text("board.runs")}
}

// newGroupRows returns one row for each colour of each service.
func (v *Views) newGroupRows(ch *sdk.Channel, all []store.Process) (rows []boardRow) {
	for i := 0; i < len(all); {
		end := i
		first := &all[i]
		var sum [3]drainProgress
		converged, versions := 0, []string(nil)
		for ; end < len(all) && all[end].Service == first.Service && all[end].Color == first.Color && all[end].Lane == first.Lane; end++ {
			p := &all[end]
			if p.Converged {
				converged++
			}
			if !slices.Contains(versions, p.Version) {
				versions = append(versions, p.Version)
			}
			for j, w := range processDrainProgress(ch, p) {
				sum[j] = sum[j].plus(w)
			}
		}
		r := boardRow{
			ID: rowID("service", first.Service+"/"+cmp.Or(first.Lane, first.Color.String())), Channel: ch.Name, Service: first.Service, Color: first.Color, Lane: first.Lane,
			ProcessCount: end - i, Version: cmp.Or(strings.Join(versions, ", "), "–"), RulesCell: cell{"ok", v.Text("board.follows")},
		}
		if converged < r.ProcessCount {
			r.RulesCell = cell{"busy", v.Text("board.all", converged, r.ProcessCount)}
		}
		for j := range sum {
			r.WorkCells[j] = v.newWorkCell(sum[j])
		}
		rows, i = append(rows, r), end
	}
	return rows
}

// maxListedBlockers is the largest number of blockers in the list.
const maxListedBlockers = 8

// convergenceView counts the processes that follow the rules.
type convergenceView struct {
	HasData        bool
	Revision       int64
	ConvergedCount int
	ExpectedCount  int
	Percent        int
	Blockers       []fleet.Blocker
	OmittedCount   int
	ReadError      message.Message
}

func newConvergenceView(c *state.Channel) (out convergenceView) {
	b := c.Board
	if b == nil {
		return out
	}
	out = convergenceView{
		HasData: true, Revision: b.Channel.Revision, ConvergedCount: b.Converged, ExpectedCount: b.Expected(),
		Blockers: markReconnecting(c, b.Holds), ReadError: b.Unreadable,
	}
	if out.ExpectedCount > 0 {
		out.Percent = 100 * out.ConvergedCount / out.ExpectedCount
	}
	if out.OmittedCount = len(out.Blockers) - maxListedBlockers; out.OmittedCount > 0 {
		out.Blockers = out.Blockers[:maxListedBlockers]
	}
	return out
}
