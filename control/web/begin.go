package web

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/foresight"
	"github.com/bluegreen-go/bluegreen/control/notify"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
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
	Pattern  pattern
	First    sdk.Color
	Release  string
	Text     string
	Wrong    string // the error in the text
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
	b = beginPage{Channel: doc.Name, At: doc.Revision, Services: doc.Services, Patterns: patterns(last), First: sdk.Blue, Runs: p.cfg.runs}
	b.Pattern = b.Patterns[0]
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
	b.Pattern = cmp.Or(pattern(r.FormValue("pattern")), b.Pattern)
	b.Release = cmp.Or(strings.TrimSpace(r.FormValue("release")), b.Release)
	if first, err := sdk.ParseColor(r.FormValue("color")); err == nil && first != sdk.Neutral {
		b.First = first
	}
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
	b.Forecast.Risks = append(unreported(data), b.Forecast.Risks...)
	if p.cfg.risks != nil {
		b.Forecast.Risks = append(b.Forecast.Risks, p.cfg.risks(reports, data.Channel.Services)...)
	}
	for _, doubt := range fields.Doubts(b.Text) {
		b.Forecast.Risks = append(b.Forecast.Risks, foresight.Risk{Text: doubt.Error()})
	}
}

// unreported returns a risk that names the services without a process. The release waits until a
// process of each colour reports.
func unreported(e foresight.Estate) []foresight.Risk {
	var names []string
	for _, name := range e.Channel.Services {
		if _, known := e.Processes[name]; !known {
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
	if b.Wrong != "" {
		status = http.StatusUnprocessableEntity
	}
	v := p.views[languageOf(r)]
	p.show(w, r, status, "page-begin", b, page{Title: v.say("begin.title", b.Channel), Here: pageChannels, Channel: b.Channel})
}

// beginRelease previews an edited plan, or begins it if the user pressed that button.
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
	b.At, b.Text = at, strings.ReplaceAll(r.PostFormValue("plan"), "\r\n", "\n")
	p.preview(r, &b, last)
	if b.Wrong != "" || r.PostFormValue("do") != "begin" {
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

// channelPage is the data of the page that creates a channel or changes an idle one.
type channelPage struct {
	Channel   string // "": a new channel
	Name      string // as typed by the user
	At        int64
	Services  []serviceChoice
	Others    string // chosen services that are not known yet, separated by commas
	WhenEmpty sdk.WhenEmpty
	Wrong     string
	Problem   string // why the registry cannot be read
}

type serviceChoice struct {
	Name   string
	Chosen bool
	Owner  string // another channel that contains the service
	Silent bool   // only the registry knows the service
}

func (p *Panel) askChannel(w http.ResponseWriter, r *http.Request) {
	c := channelPage{Channel: r.PathValue("channel"), WhenEmpty: sdk.UseOther}
	var chosen []string
	if c.Channel != "" {
		doc, err := p.store.Document(r.Context(), c.Channel)
		if err != nil {
			p.refuse(w, r, err)
			return
		}
		c.At, c.WhenEmpty, chosen = doc.Revision, doc.WhenEmpty, doc.Services
	}
	p.showChannel(w, r, c, chosen)
}

// showChannel writes the page with the known services to choose from.
func (p *Panel) showChannel(w http.ResponseWriter, r *http.Request, c channelPage, chosen []string) {
	known, err := p.store.KnownServices(r.Context())
	rules, rulesErr := p.store.Rules(r.Context())
	if err := errors.Join(err, rulesErr); err != nil {
		p.refuse(w, r, err)
		return
	}
	var registered []string
	if p.cfg.services != nil {
		if registered, err = p.cfg.services(r.Context()); err != nil {
			c.Problem = view.Line(err)
		}
	}
	c.Services, c.Others = choices(known, registered, chosen, c.Channel, rules.Channels())
	status := http.StatusOK
	if c.Wrong != "" {
		status = http.StatusUnprocessableEntity
	}
	v := p.views[languageOf(r)]
	title := v.say("channel.new")
	if c.Channel != "" {
		title = v.say("channel.edit", c.Channel)
	}
	p.show(w, r, status, "page-channel", c, page{Title: title, Here: pageChannels, Channel: c.Channel})
}

// choices returns the known and the registered services and marks the chosen ones. others lists the
// remaining chosen services.
func choices(known, registered, chosen []string, channel string, channels []*sdk.Channel) (all []serviceChoice, others string) {
	left := map[string]bool{}
	for _, name := range chosen {
		left[name] = true
	}
	owner := map[string]string{}
	for _, ch := range channels {
		for _, name := range ch.Services {
			if ch.Name != channel {
				owner[name] = ch.Name
			}
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(known, registered)))) {
		all = append(all, serviceChoice{name, left[name], owner[name], !slices.Contains(known, name)})
		delete(left, name)
	}
	var rest []string
	for _, name := range chosen {
		if left[name] {
			rest = append(rest, name)
		}
	}
	return all, strings.Join(rest, ", ")
}

// saveChannel creates or changes a channel and redirects to the channel's page.
func (p *Panel) saveChannel(w http.ResponseWriter, r *http.Request) {
	if !p.limits.actions.allow(userOf(r).name) {
		p.tooMany(w, r)
		return
	}
	c := channelPage{Channel: r.PathValue("channel"), Name: strings.TrimSpace(r.PostFormValue("name")), WhenEmpty: sdk.WhenEmpty(r.PostFormValue("empty"))}
	services := slices.Concat(r.PostForm["service"], value.Names(r.PostFormValue("others")))
	u := userOf(r)
	s := p.as(u)
	var doc store.Doc
	var err error
	switch {
	case len(services) == 0:
		c.Wrong = p.views[languageOf(r)].say("channel.none")
	case c.Channel == "":
		doc, err = s.Create(r.Context(), c.Name, services)
	default:
		at, ok := p.decidedOn(w, r)
		if !ok {
			return
		}
		c.At = at
		doc, err = s.With(store.WithDecidedOn(at)).Configure(r.Context(), c.Channel, store.Basics{Services: services, WhenEmpty: c.WhenEmpty})
	}
	p.audit(r, "channel", slog.String("channel", cmp.Or(c.Channel, c.Name)), slog.Any("services", services), slog.Any("error", err))
	if _, invalid := errors.AsType[*store.RuleError](err); invalid || errors.Is(err, store.ErrExists) {
		c.Wrong = view.Line(err)
	}
	switch {
	case c.Wrong != "":
		p.showChannel(w, r, c, services)
	case err != nil:
		p.refuse(w, r, err)
	default:
		p.acted(w, r, doc.Name, nil)
	}
}
