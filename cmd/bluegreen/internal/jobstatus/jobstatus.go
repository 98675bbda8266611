// Package jobstatus computes the state of timed jobs for the command and the panel. It connects
// package job with package control, which do not depend on each other.
package jobstatus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Coordinator is a job coordinator that also lists the jobs of all processes, by [job.DataID].
type Coordinator interface {
	job.Coordinator
	Jobs(ctx context.Context) ([]string, error)
}

// List returns the jobs of a service; "" means all services. A
// job that cannot be read is in the result with its error.
func List(ctx context.Context, c Coordinator, rules *sdk.Rules, service string) ([]status.Job, error) {
	ids, err := c.Jobs(ctx)
	if err != nil {
		return nil, err
	}
	all := make([]status.Job, 0, len(ids))
	for _, id := range ids {
		owner, name := SplitID(id)
		if service != "" && id != job.DataID(service, name) {
			continue
		}
		j, err := Read(ctx, c, rules, owner, name)
		if err != nil {
			j = &status.Job{Service: owner, Job: name, Error: message.OfError(err).InOneLine()}
		}
		all = append(all, *j)
	}
	return all, nil
}

// SplitID returns the service and the job in the name of a job's document. The returned service has
// "_" in place of each slash, like the name of the document.
func SplitID(id string) (service, name string) {
	id = strings.TrimPrefix(id, "job.")
	dot := strings.LastIndexByte(id, '.') // the name of a job contains no dot
	return id[:max(dot, 0)], id[dot+1:]
}

// Read returns the state of a job, even if its processes have not agreed on the job yet. The
// error wraps [job.ErrNoJob] if no process has it.
func Read(ctx context.Context, c job.Coordinator, rules *sdk.Rules, service, name string) (*status.Job, error) {
	o, err := job.NewAdmin(c, service).Job(ctx, name)
	if !errors.Is(err, job.ErrNoJob) {
		if err != nil {
			return nil, err
		}
		return computeStatus(o, rules), nil
	}
	members, listErr := c.Members(ctx, job.DataID(service, name))
	if listErr != nil {
		return nil, listErr
	}
	if len(members) == 0 {
		return nil, err
	}
	return computeStatus(&job.Overview{Agreement: &job.Agreement{Service: service, Job: name}, Members: members}, rules), nil
}

// statusBuilder is a [status.Job] that is being built.
type statusBuilder status.Job

// computeStatus returns the state of a job under the rules. It uses the same functions as the processes.
func computeStatus(o *job.Overview, rules *sdk.Rules) *status.Job {
	a := o.Agreement
	s := &statusBuilder{
		Service: a.Service, Job: a.Job, Schedule: a.Definition.Schedule, Revision: a.Revision,
		Hold: ViewOfNote(a.Hold), Manual: ViewOfNote(a.Manual), Members: []status.JobMember{}, Items: []status.JobItem{},
	}
	s.addColors(o.Members, rules)
	next := a.NextOwners(rules, o.Members)
	for _, m := range o.Members {
		same := m.Definition == a.Definition.String()
		runs := same && m.Lane == "" && s.colorRuns(rules, m.Color)
		s.Members = append(s.Members, status.JobMember{
			ID: m.ID, Color: m.Color, Lane: m.Lane, Host: m.Host, Version: m.Version, Definition: m.Definition, Same: same, Runs: runs,
		})
	}
	for i, it := range o.Items {
		s.Items = append(s.Items, s.viewOfShard(it, next[i]))
	}
	s.Nobody, s.InLane = append(s.blockers(), ClockProblems((*status.Job)(s))...), viewOfLaneRun(o, rules)
	s.Overdue = FindOverdue(o, time.Now())
	return (*status.Job)(s)
}

// ClockProblems returns the reason if a shard waits for a trigger time in the future.
func ClockProblems(j *status.Job) []message.Message {
	for _, it := range j.Items {
		if (job.Claim{Fire: it.Fire}).IsAhead(time.Now()) {
			return []message.Message{textClockAhead.New(it.Item, message.Stamp(it.Fire), it.Host)}
		}
	}
	return nil
}

// viewOfLaneRun returns the process that owns the shards of the newest run in a lane. It returns nil if
// there was no such run or the lane no longer exists.
func viewOfLaneRun(o *job.Overview, rules *sdk.Rules) *status.JobInLane {
	a := o.Agreement
	if a.InLane == nil {
		return nil
	}
	if _, exists := rules.Lane(a.InLane.Lane); !exists {
		return nil
	}
	run := &status.JobInLane{JobNote: *ViewOfNote(a.InLane), Lane: a.InLane.Lane}
	owner := a.OwnersIn(run.Lane, rules, o.Members)[0]
	at := slices.IndexFunc(o.Members, func(m job.Member) bool { return m.ID == owner })
	switch {
	case at >= 0:
		run.Serving = o.Members[at].Lane
	case len(o.Members) == 0:
		run.Nobody = textNoProcess.New().String()
	default:
		run.Nobody = fmt.Sprintf("the processes that serve lane %s do not have %d shards, or may not run the job", run.Lane, a.Definition.Items)
	}
	return run
}

// ViewOfNote converts a note of a job. It returns nil if there is none.
func ViewOfNote(n *job.Note) *status.JobNote {
	if n == nil {
		return nil
	}
	return &status.JobNote{At: n.At, By: n.By, Reason: n.Reason}
}

// LaneSuffix says where a requested run takes place, after a space. It returns "" for an ordinary run.
func LaneSuffix(lane string) string {
	switch color := job.ColorOfLane(lane); {
	case lane == "":
		return ""
	case color != sdk.Neutral:
		return " on " + color.String()
	}
	return " in lane " + lane
}

// colorRuns reports whether the rules let a colour start scheduled runs.
func (s *statusBuilder) colorRuns(rules *sdk.Rules, c sdk.Color) bool {
	newCode, part := rules.ActiveChannel(s.Service).RampOf(sdk.KindJob, s.Service, s.Job)
	return rules.StageOf(s.Service, c) == sdk.Full || c == newCode && part > 0
}

func (s *statusBuilder) addColors(members []job.Member, rules *sdk.Rules) {
	rule := "the service is in no active channel"
	if ch := rules.ActiveChannel(s.Service); ch != nil {
		rule = fmt.Sprintf("channel %s, revision %d", ch.Name, ch.Revision)
	}
	for _, c := range []sdk.Color{sdk.Blue, sdk.Green, sdk.Neutral} {
		of := status.JobColor{Color: c, Stage: rules.StageOf(s.Service, c), Rule: rule}
		for _, m := range members {
			if m.Color == c && m.Lane == "" {
				of.Processes++
			}
		}
		if of.Runs = s.colorRuns(rules, c); c != sdk.Neutral || of.Processes > 0 {
			s.Colors = append(s.Colors, of)
		}
	}
}

func (s *statusBuilder) viewOfShard(it job.ItemStatus, next string) status.JobItem {
	c := it.Claim.At(time.Now())
	out := status.JobItem{Item: it.Number, Next: next, Fire: c.Fire, State: status.ItemIdle, By: c.By, Host: c.Host, Token: c.Token, Lane: c.Lane, InLane: c.InLane, Cut: c.Cut}
	if c.Lane != "" {
		out.Note = "ran" + LaneSuffix(c.Lane)
	}
	if c.Cut {
		out.Note = "CUT by an abort, a stop or a crash; job run repeats it"
	}
	switch {
	case errors.Is(it.Err, job.ErrClaim):
		out = status.JobItem{Item: it.Number, Next: next, State: status.ItemUnreadable, Note: "EDITED BY HAND; if the claim stays invalid, a later run replaces it: " + status.Line(it.Err)}
	case it.Err != nil:
		out = status.JobItem{Item: it.Number, Next: next, State: status.ItemUnreadable, Note: status.Line(it.Err)}
	case c.Token == 0:
		out.State = status.ItemNever
	case c.Running:
		out.State = status.ItemRunning
		if !slices.ContainsFunc(s.Members, func(m status.JobMember) bool { return m.ID == c.By }) {
			out.Note = "the owning process is gone; another process takes the shard when the claim expires"
		}
	}
	return out
}

// blockers returns the reasons why no process can start a shard.
func (s *statusBuilder) blockers() (why []message.Message) {
	if s.Hold != nil {
		why = append(why, textPaused.New(message.Stamp(s.Hold.At), s.Hold.AuthorAndReason()))
	}
	if slices.ContainsFunc(s.Members, func(m status.JobMember) bool { return m.Runs }) {
		return why
	}
	if len(s.Members) == 0 {
		return append(why, textNoProcess.New())
	}
	if !slices.ContainsFunc(s.Members, func(m status.JobMember) bool { return m.Lane == "" }) {
		lane := s.Members[0].Lane
		return append(why, textOnlyLanes.New(s.Service, s.Job, lane))
	}
	var below, other []message.Message
	for _, c := range s.Colors {
		switch color := message.Color(c.Color); {
		case !c.Runs && c.Processes == 1:
			below = append(below, textAtStageOne.New(color, c.Stage))
		case !c.Runs:
			below = append(below, textAtStage.New(color, c.Processes, c.Stage))
		case c.Processes == 0:
			below = append(below, textColorLacksJob.New(color))
		default:
			other = append(other, color)
		}
	}
	if len(other) == 0 {
		return append(why, textNoneMayRun.New(message.JoinWith(textBothColors, below...)))
	}
	colors := message.JoinWith(textAnd, other...)
	if s.Revision == 0 {
		return append(why, textUnpublished.New(colors))
	}
	return append(why, textOtherDefinition.New(colors))
}
