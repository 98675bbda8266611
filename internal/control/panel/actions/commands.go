package actions

import (
	"errors"
	"log/slog"
	"net/http"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// CommandsHandler shows the commands of a channel's last plan, and lets an admin give them to the panel.
type CommandsHandler struct {
	FormHandler
	Releases *ReleaseRunner
}

// commandsPage is the data of that page.
type commandsPage struct {
	Channel    string
	Commands   []commandRow
	HasMissing bool
	MayConfirm bool
}

type commandRow struct {
	ID, Text  string
	IsMissing bool
}

// readCommands returns the commands of the last release. Those of a controller's release are not for the panel.
func (h *CommandsHandler) readCommands(r *http.Request) (commands []given.Command, isForPanel bool, err error) {
	if _, err := h.Store.Document(r.Context(), r.PathValue("channel")); err != nil {
		return nil, false, err
	}
	rec, err := release.NewRunner(h.Store).Get(r.Context(), r.PathValue("channel"))
	if errors.Is(err, record.ErrNoRelease) {
		return nil, false, nil
	} else if err != nil {
		return nil, false, err
	}
	return given.Of(rec.ParsedPlan()), rec.ParsedPlan().Deploy.Controller == nil, nil
}

// Show shows the commands. Only a user who may confirm them sees their whole text.
func (h *CommandsHandler) Show(w http.ResponseWriter, r *http.Request) {
	commands, isForPanel, err := h.readCommands(r)
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	page := commandsPage{Channel: r.PathValue("channel"), MayConfirm: h.Releases.mayGiveCommands(auth.UserFromRequest(r))}
	missing := h.Releases.Commands.Missing(commands)
	for _, c := range commands {
		row := commandRow{Text: c.Redacted(), IsMissing: isForPanel && slices.Contains(missing, c)}
		if page.MayConfirm {
			row.ID, row.Text = c.ID(), c.String()
		}
		page.Commands, page.HasMissing = append(page.Commands, row), page.HasMissing || row.IsMissing
	}
	h.Writer.Show(w, r, http.StatusOK, "page-commands", page, pages.Layout{Title: h.Writer.Views(r).Text("commands.title", page.Channel), NavEntry: render.PageChannels, Channel: page.Channel})
}

// Confirm gives the panel the commands that the user has seen. A command that was edited since has another ID.
func (h *CommandsHandler) Confirm(w http.ResponseWriter, r *http.Request) {
	commands, _, err := h.readCommands(r)
	if !h.Releases.mayGiveCommands(auth.UserFromRequest(r)) {
		err = pages.ErrPlanForbidden
	}
	var confirmed []string
	for _, c := range commands {
		if err == nil && slices.Contains(r.PostForm["command"], c.ID()) {
			h.Releases.give(c)
			confirmed = append(confirmed, c.Redacted())
		}
	}
	h.Audit.Record(r, "confirm commands", slog.String("channel", r.PathValue("channel")), slog.Any("commands", confirmed), slog.Any("error", err))
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	http.Redirect(w, r, render.ChannelPath(r.PathValue("channel"))+"/commands", http.StatusSeeOther) //nolint:gosec // a path of the panel, with the name escaped
}

// mayGiveCommands reports whether the user is an admin of all channels. Without a login, any user of the machine is one.
func (rs *ReleaseRunner) mayGiveCommands(u auth.User) bool {
	return u.Role >= auth.Admin && !rs.IsLoginDisabled
}

func (rs *ReleaseRunner) give(commands ...given.Command) {
	if err := rs.Commands.Add(commands...); err != nil {
		rs.Logger.Warn("panel: " + err.Error()) //nolint:gosec // the error is about the file of commands, and slog quotes its message
	}
}
