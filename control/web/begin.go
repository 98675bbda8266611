package web

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/foresight"
	"github.com/bluegreen-go/bluegreen/control/notify"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// beginPage is the data of the page that edits a plan, previews its effect and begins the release.
type beginPage struct {
	Channel  string
	At       int64 // the revision of the channel on which the user decides
	Services []string
	Patterns []pattern
	planChoices
	Text     string
	Wrong    string // the error in the text
	Clash    bool   // the text is edited so that the choices do not apply to it
	Barred   bool   // the user may not begin the plan
	Forecast *foresight.Forecast
	Runs     bool // the panel runs the release
}

// errCommands is returned for a plan that the user may not begin.
var errCommands = errors.New("the plan executes commands or sends requests")

// beginning returns the data of the page and the record of the last release. It returns an error
// if a release is running or the channel is active.
func (p *Panel) beginning(r *http.Request) (b beginPage, last *run.Record, err error) {
	doc, err := p.store.Document(r.Context(), r.PathValue("channel"))
	if err != nil {
		return b, nil, err
	}
	last, err = run.NewRunner(p.store).Get(r.Context(), doc.Name)
	if err != nil && !errors.Is(err, run.ErrNoRelease) {
		return b, nil, err
	}
	b = beginPage{Channel: doc.Name, At: doc.Revision, Services: doc.Services, Patterns: patterns(last), Runs: p.cfg.runs}
	if b.Pattern, b.First = b.Patterns[0], sdk.Blue; b.Pattern == patternLast {
		b.First = last.First()
	}
	name := doc.Release.ID
	if last != nil {
		name = last.Release()
		if !last.State.Over() {
			return b, last, fmt.Errorf("channel %s: %w: %s", doc.Name, run.ErrRuns, name)
		}
	}
	b.Release = newReleaseName(name, time.Now())
	if doc.IsActive() {
		return b, last, fmt.Errorf("channel %s: %w: it was activated by hand; finish that first", doc.Name, run.ErrRuns)
	}
	return b, last, nil
}

// askBegin shows the plan of the chosen pattern.
func (p *Panel) askBegin(w http.ResponseWriter, r *http.Request) {
	b, last, err := p.beginning(r)
	if err != nil {
		p.refuse(w, r, err)
		return
	}
	b.planChoices = b.fromForm(r, "")
	b.Text = planOf(b.Pattern, b.Channel, b.Release, b.First, last)
	p.preview(r, &b, last)
	p.showBegin(w, r, b)
}

// preview parses the plan in b.Text and adds a forecast to b. If the plan is invalid, it sets
// b.Wrong.
func (p *Panel) preview(r *http.Request, b *beginPage, last *run.Record) {
	next, err := plan.ParseStage(b.Text, "")
	if err == nil {
		err = next.Validate()
	}
	if err == nil && next.Channel != b.Channel {
		err = fmt.Errorf("plan: channel: %q is another one (want %s)", next.Channel, b.Channel)
	}
	if err != nil {
		b.Wrong = err.Error()
		return
	}
	b.Release, b.First, b.Barred = next.Release, next.First, !p.mayBegin(userOf(r), b.Text, next, last)
	if p.cfg.runs && !b.Barred { // the release would only log a missing variable
		if err := notify.Check(next.Notify, value.LookupEnv); err != nil {
			b.Wrong = err.Error()
			return
		}
	}
	data, reports, err := view.PreviewData(r.Context(), p.store, b.Channel)
	if err == nil {
		b.Forecast, err = foresight.Look(next, data)
	}
	if err != nil {
		b.Wrong = err.Error()
		return
	}
	b.Forecast.Risks = append(unreported(data, next), b.Forecast.Risks...)
	if p.cfg.risks != nil {
		b.Forecast.Risks = append(b.Forecast.Risks, p.cfg.risks(reports, data.Channel.Services)...)
	}
	for _, doubt := range fields.Doubts(b.Text) {
		b.Forecast.Risks = append(b.Forecast.Risks, foresight.Risk{Text: doubt.Error()})
	}
}

// unreported returns a risk that names the services without a process. The release waits until a
// process of each colour reports.
func unreported(e foresight.Estate, p *plan.Plan) []foresight.Risk {
	var names []string
	for _, name := range e.Channel.Services {
		if _, known := e.Processes[name]; !known && !slices.Contains(p.Add, name) && !slices.Contains(p.Remove, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []foresight.Risk{{Text: "no process reports as " + value.Or(names...) + ": the release waits until one of each colour does", Mend: "check the names of the services"}}
}

func (p *Panel) showBegin(w http.ResponseWriter, r *http.Request, b beginPage) {
	status := http.StatusOK
	if b.Wrong != "" || b.Clash {
		status = http.StatusUnprocessableEntity
	}
	v := p.views[languageOf(r)]
	p.show(w, r, status, "page-begin", b, page{Title: v.say("begin.title", b.Channel), Here: pageChannels, Channel: b.Channel})
}

// beginRelease applies the choices to the plan and previews it, or begins it if the user pressed that
// button.
func (p *Panel) beginRelease(w http.ResponseWriter, r *http.Request) {
	at, ok := p.decided(w, r)
	if !ok {
		return
	}
	b, last, err := p.beginning(r)
	if err != nil {
		p.refuse(w, r, err)
		return
	}
	now := b.At
	b.At = at
	b.applyForm(r, last)
	p.preview(r, &b, last)
	if b.Wrong != "" || b.Clash || r.PostFormValue("do") != "begin" {
		b.At = now
		p.showBegin(w, r, b)
		return
	}
	u := userOf(r)
	var rec *run.Record
	switch {
	case b.Barred:
		err = errCommands
	case at != now:
		err = fmt.Errorf("channel %s: revision %d came after revision %d: %w", b.Channel, now, at, sdk.ErrConflict)
	default:
		rec, err = run.NewRunner(p.as(u), run.WithAuthor(u.name)).Begin(r.Context(), b.Text)
	}
	p.audit(r, "begin", slog.String("channel", b.Channel), slog.String("release", b.Release), slog.Int64("at", at), slog.Any("error", err))
	if err == nil && p.cfg.runs {
		p.runs.begin(rec)
		p.runRelease(rec)
	}
	p.acted(w, r, b.Channel, err)
}
