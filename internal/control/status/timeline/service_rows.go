package timeline

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Texts of the table of services.
var (
	noteNew           = message.Declare("timeline.service.new", "new service")
	noteRemoved       = message.Declare("timeline.service.removed", "removed")
	noteJoins         = message.Declare("timeline.service.joins", "joins the channel")
	noteLeaves        = message.Declare("timeline.service.leaves", "leaves the release, and gets its old code back")
	noteLeavesVersion = message.Declare("timeline.service.leaves-version", "leaves the release, so its old code replaces %s")
	noteReplaces      = message.Declare("timeline.service.replaces", "instead of %s")
	notePatched       = message.Declare("timeline.service.patched", "changed outside the release")
	noteUnchanged     = message.Declare("timeline.service.unchanged", "unchanged")
	notePassesOn      = message.Declare("timeline.service.passes-on", "passes a fault on")
	noteVerdictOf     = message.Declare("timeline.service.verdict-of", "the verdict is about %s")
	noteByScript      = message.Declare("timeline.service.by-script", "the deployment selects the version")
	noteConfigured    = message.Declare("timeline.service.configured", "new configuration")
	noteOnlyTested    = message.Declare("timeline.service.only-tested", "tried only by testers")
	noteNotStarted    = message.Declare("timeline.service.not-started", "has not started on %s")
	adviceLeave       = message.Declare("timeline.service.advice", "to continue without %s, remove its entry from deploy.versions and run apply --replace; for a fix, change the entry")
	eventNotStarted   = message.Declare("timeline.event.not-started", "not started on %s yet: %s")
)

// services returns the table of the services. health is the present verdict, or nil.
func (a *account) services(health *verdict.Health, users Users) (table Services) {
	rec := *a.rec // other goroutines read the record
	var late []string
	if a.rules != nil && len(a.Status.Processes) > 0 {
		rec.RecordPatches(a.Status)
		late = lateServices(&rec, a.Reports)
	}
	wrong := wrongVersions(&rec, late, a.Reports)
	blamesLate := isOverdue(&rec, late, a.Reports, a.Now)
	results := rec.ResultsForDisplay(health)
	// Two colours that fail alike pass their comparison, and a rollback or a witness outdates good news.
	hasNoVerdict := health == nil && rec.LastVerdict().IsZero()
	isInDoubt := users.Suffer() || hasNoVerdict || rec.State.IsRollback()
	table.IsGoingBack = !rec.State.IsAbandoned && (rec.State.IsRollback() || rec.State.ReturnsFirstColor())
	if rec.HasLeftCompletion() { // later releases may have changed the other services, and its rollback does not
		rec.Facts.Patched = nil
	}
	for _, name := range rec.KnownServices() {
		row := describeService(&rec, name, results[name])
		if note, isWrong := wrong[name]; isWrong {
			row.IsInTrouble, row.Note = true, note
		} else if slices.Contains(late, name) {
			row.IsInTrouble = row.IsInTrouble || blamesLate
			row.Note = noteNotStarted.New(message.Color(rec.Step().Color))
		}
		if row.Verdict == verdict.Healthy && isInDoubt {
			row.Verdict = verdict.Undecided
		}
		// On the way back, displays show the old version last, where a bad verdict would seem to be about it.
		if table.IsGoingBack && row.IsChanged && row.To != "" && (row.Verdict == verdict.Worse || row.Verdict == verdict.Different) {
			row.Note = message.Join(row.Note, noteVerdictOf.New(row.To))
		}
		if row.IsChanged || !row.Note.IsZero() {
			table.Rows = append(table.Rows, row)
		} else {
			table.Unchanged = append(table.Unchanged, name)
		}
	}
	slices.SortStableFunc(table.Rows, func(x, y Service) int {
		return cmp.Compare(urgency(y, results[y.Name]), urgency(x, results[x.Name]))
	})
	if len(table.Rows) > 0 && table.Rows[0].IsInTrouble {
		table.Advice = adviseToLeave(&rec, table.Rows[0].Name)
	}
	return table
}

// urgency orders the rows. The cause of a fault comes before the callers that pass it on.
func urgency(row Service, result record.Result) int {
	switch {
	case result.IsCause:
		return 4
	case row.IsInTrouble:
		return 3
	case row.Failing.Count() > 0:
		return 2
	case !row.Note.IsZero(), row.Verdict == verdict.Untried:
		return 1
	}
	return 0
}

func describeService(rec *record.Record, name string, result record.Result) Service {
	c := rec.ChangeOf(name)
	row := Service{Name: name, From: c.From, To: c.To, IsChanged: rec.ChangesService(name), Calls: result.Calls, Failed: result.Failed, Verdict: result.Verdict}
	row.IsInTrouble = result.Verdict == verdict.Worse || result.Verdict == verdict.Different
	if s := rec.State; !s.ReturnsFirstColor() && !s.IsRollback() && s.Status != record.Aborted {
		row.Untried, row.Failing = Operations(result.Untried), Operations(result.Failing)
	}
	before := cmp.Or(rec.Facts.Before[name], c.From)
	replaced, wasChanged := rec.Facts.Inherited.Changes[name]
	isAmended := wasChanged && replaced.To != c.To
	switch p := rec.ParsedPlan(); {
	case c.IsRemoved:
		row.Note = noteRemoved.New()
	case c.IsNew:
		row.Note = noteNew.New()
	case slices.Contains(p.Add, name):
		row.Note = noteJoins.New()
	case !c.IsChanged && rec.Facts.Patched[name] != "":
		row.From, row.Note = before, notePatched.New()
	case isAmended && !p.Deploys(name) && replaced.To != "":
		row.Note = noteLeavesVersion.New(replaced.To)
	case isAmended && !p.Deploys(name):
		row.Note = noteLeaves.New()
	case c.IsChanged && c.To == "":
		row.Note = noteByScript.New()
	case isAmended && replaced.To != "":
		row.Note = noteReplaces.New(replaced.To)
	case !c.IsChanged && row.IsChanged:
		row.Note = noteConfigured.New()
	case !c.IsChanged && row.IsInTrouble:
		row.Note = noteUnchanged.New()
	}
	row.Note = message.Join(row.Note, describeSameProgram(rec, name))
	if result.IsOnlyTested && row.IsChanged {
		row.Note = message.Join(row.Note, noteOnlyTested.New())
	}
	if result.IsPassedOn {
		row.Note = message.Join(row.Note, notePassesOn.New())
	}
	return row
}

// adviseToLeave says how the release continues without a service; zero if its plan offers no such way.
func adviseToLeave(rec *record.Record, service string) message.Message {
	c := rec.ChangeOf(service)
	hasOldVersion := c.IsChanged && !c.IsNew
	isEnding := rec.State.Over() || rec.State.IsRollback()
	if !rec.ListsVersions() || !hasOldVersion || isEnding {
		return message.Message{}
	}
	return adviceLeave.New(service)
}

// lateServices returns the services of the present deployment that have no process with their wanted version.
func lateServices(rec *record.Record, reports []sdk.Report) (late []string) {
	step := rec.Step()
	if step.Kind != plan.DeployTo || len(reports) == 0 {
		return nil
	}
	wants := rec.Code.Of(step.Color).Wants
	hasStarted := map[string]bool{}
	for _, m := range fleet.ListProcesses(reports) {
		if p := m.Process(); p.Color == step.Color && p.Lane == "" {
			wanted := cmp.Or(rec.ChangeOf(p.Service).Version(wants), p.Version)
			hasStarted[p.Service] = hasStarted[p.Service] || p.Version == wanted || p.IsVersionHidden()
		}
	}
	return slices.DeleteFunc(rec.KnownServices(), func(service string) bool {
		return hasStarted[service] || !rec.AwaitsStartOf(service, step.Color)
	})
}

// minOverdue is how long the last service of a deployment may start after the others.
const minOverdue = 2 * time.Minute

// isOverdue reports whether a late service is more than slow: all others have started, and since then the deployment
// has failed or waited for long. If several are late, a script may only not have reached them.
func isOverdue(rec *record.Record, late []string, reports []sdk.Report, now time.Time) bool {
	color := rec.Step().Color
	var lastStart time.Time
	for i := range reports {
		id := &reports[i].Identity
		if id.Color == color && !slices.Contains(late, id.Service) && id.Start.After(lastStart) && rec.AwaitsStartOf(id.Service, color) {
			lastStart = id.Start
		}
	}
	isLong := min(now.Sub(lastStart), now.Sub(rec.Since)) >= max(minOverdue, rec.DeploymentTime())
	return len(late) == 1 && !lastStart.IsZero() && (isLong || rec.State.Status == record.Failed)
}

// startPause is how long no further service of a deployment has started when the log names the missing ones.
const startPause = 10 * time.Second

// startWatch finds the services that a deployment waits for. The zero value is ready.
type startWatch struct {
	late       []string
	wrong      map[string]message.Message // see [wrongVersions]
	since      time.Time
	isTold     bool
	hasAdvised bool
}

// ObserveStarts returns an event if services have not started with their listed version, and no other one has for a while.
// A second event has advice when the last one is overdue.
func (n *Narrator) ObserveStarts(rec *record.Record, reports []sdk.Report, now time.Time) []Event {
	w := &n.starts
	if !rec.ListsVersions() {
		return nil
	}
	late := lateServices(rec, reports)
	if wrong := wrongVersions(rec, late, reports); !slices.Equal(late, w.late) || !maps.Equal(wrong, w.wrong) {
		*w = startWatch{late: late, wrong: wrong, since: now}
	}
	if len(w.late) == 0 || now.Sub(w.since) < startPause {
		return nil
	}
	text := joinNotes(w.wrong)
	if missing := record.Without(w.late, slices.Collect(maps.Keys(w.wrong))); len(missing) > 0 {
		text = message.Join(text, eventNotStarted.New(message.Color(rec.Step().Color), strings.Join(missing, ", ")))
	}
	switch advice := adviseToLeave(rec, w.late[0]); {
	case !w.hasAdvised && !advice.IsZero() && isOverdue(rec, w.late, reports, now):
		w.hasAdvised = true
		text = message.Join(text, advice)
	case w.isTold:
		return nil
	}
	w.isTold = true
	return []Event{newEvent(now, Runner, text)}
}
