package actions

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ChannelHandler creates a channel, or changes the services of an idle one.
type ChannelHandler struct {
	FormHandler
	RegisteredServices func(context.Context) ([]string, error) // may be nil
}

// channelForm is the data of the page that creates a channel or changes an idle one.
type channelForm struct {
	Channel          string // "": a new channel
	Name             string // as typed by the user
	Revision         int64
	Services         []serviceChoice
	OtherServices    string // chosen services that are not known yet, separated by commas
	NoInstancePolicy sdk.WhenEmpty
	Error            string
	RegistryError    error // why the registry cannot be read
}

type serviceChoice struct {
	Name             string
	IsChosen         bool
	OwningChannel    string // another channel that contains the service
	IsOnlyInRegistry bool   // only the registry knows the service
}

// ShowForm shows the form for a new channel, or for the channel in the path.
func (h *ChannelHandler) ShowForm(w http.ResponseWriter, r *http.Request) {
	c := channelForm{Channel: r.PathValue("channel"), NoInstancePolicy: sdk.UseOther}
	var chosen []string
	if c.Channel != "" {
		doc, err := h.Store.Document(r.Context(), c.Channel)
		if err != nil {
			h.Writer.ShowActionError(w, r, err)
			return
		}
		c.Revision, c.NoInstancePolicy, chosen = doc.Revision, doc.WhenEmpty, doc.Services
	}
	h.writeForm(w, r, c, chosen)
}

// writeForm writes the page with the known services to choose from.
func (h *ChannelHandler) writeForm(w http.ResponseWriter, r *http.Request, c channelForm, chosen []string) {
	known, err := h.Store.KnownServices(r.Context())
	rules, rulesErr := h.Store.Rules(r.Context())
	if err := errors.Join(err, rulesErr); err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	var registered []string
	if h.RegisteredServices != nil {
		if registered, err = h.RegisteredServices(r.Context()); err != nil {
			c.RegistryError = err
		}
	}
	c.Services, c.OtherServices = listServiceChoices(known, registered, chosen, c.Channel, rules.Channels())
	status := http.StatusOK
	if c.Error != "" {
		status = http.StatusUnprocessableEntity
	}
	v := h.Writer.Views(r)
	title := v.Text("channel.new")
	if c.Channel != "" {
		title = v.Text("channel.edit", c.Channel)
	}
	h.Writer.Show(w, r, status, "page-channel", c, pages.Layout{Title: title, NavEntry: render.PageChannels, Channel: c.Channel})
}

// listServiceChoices returns the known and the registered services and marks the chosen ones. others lists the
// remaining chosen services.
func listServiceChoices(known, registered, chosen []string, channel string, channels []*sdk.Channel) (all []serviceChoice, others string) {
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

// Save creates or changes a channel and redirects to the channel's page.
func (h *ChannelHandler) Save(w http.ResponseWriter, r *http.Request) {
	c := channelForm{Channel: r.PathValue("channel"), Name: strings.TrimSpace(r.PostFormValue("name")), NoInstancePolicy: sdk.WhenEmpty(r.PostFormValue("empty"))}
	services := slices.Concat(r.PostForm["service"], value.Names(r.PostFormValue("others")))
	u := auth.UserFromRequest(r)
	s := h.storeForUser(u)
	var doc store.Doc
	err := h.checkNewMembers(r, cmp.Or(c.Channel, c.Name), services)
	switch {
	case err != nil:
	case len(services) == 0:
		c.Error = h.Writer.Views(r).Text("channel.none")
	case c.Channel == "":
		doc, err = s.Create(r.Context(), c.Name, services)
	default:
		at, ok := h.readExpectedRevision(w, r)
		if !ok {
			return
		}
		c.Revision = at
		doc, err = s.With(store.WithDecidedOn(at)).Configure(r.Context(), c.Channel, store.Basics{Services: services, WhenEmpty: c.NoInstancePolicy})
	}
	h.Audit.Record(r, "channel", slog.String("channel", cmp.Or(c.Channel, c.Name)), slog.Any("services", services), slog.Any("error", err))
	if _, invalid := errors.AsType[*transition.RuleError](err); invalid || errors.Is(err, store.ErrExists) {
		c.Error = h.Writer.Views(r).ErrorLine(err)
	}
	switch {
	case c.Error != "":
		h.writeForm(w, r, c, services)
	case err != nil:
		h.Writer.ShowActionError(w, r, err)
	default:
		h.redirectOrShowError(w, r, doc.Name, nil)
	}
}
