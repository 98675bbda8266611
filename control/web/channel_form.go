package web

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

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
