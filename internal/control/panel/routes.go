package panel

import (
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/access"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/actions"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/login"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
)

// router registers handlers together with the role that they need.
type router struct {
	mux    *http.ServeMux
	access *access.Control
}

func (r router) handle(pattern string, minimum auth.Role, h http.HandlerFunc) {
	r.mux.Handle(pattern, r.access.RequireRole(minimum, h))
}

// handleAction registers a form: GET shows it, and POST executes it.
func (r router) handleAction(path string, minimum auth.Role, show, execute http.HandlerFunc) {
	r.handle("GET "+path, minimum, show)
	r.handle("POST "+path, minimum, r.access.LimitActions(execute))
}

// newRoutes returns the handler of all routes except the probes.
func (p *Panel) newRoutes(cfg config, form actions.FormHandler) (http.Handler, error) {
	r := router{http.NewServeMux(), access.New(p.authenticator, form.Writer, form.Audit)}
	r.addLoginRoutes(&login.Handlers{Authenticator: p.authenticator, Provider: cfg.login, Writer: form.Writer, Audit: form.Audit})
	p.addPageRoutes(r, cfg, form)
	p.addActionRoutes(r, cfg, form)
	r.mux.Handle("POST "+alerts.Path, r.access.RequireUser(auth.User.MayAlertAnyChannel, r.access.LimitAlerts(p.alerts.ServeHTTP)))
	if cfg.metricsHandler != nil {
		r.handle("GET /metrics", auth.Viewer, cfg.metricsHandler.ServeHTTP)
	}
	r.handle("/", auth.Viewer, form.Writer.NotFound)
	return r.access.Protect(r.mux, cfg.trustedOrigins)
}

func (r router) addLoginRoutes(h *login.Handlers) {
	r.handle("GET /login", auth.NoRole, h.ShowForm)
	r.handle("POST /login", auth.NoRole, r.access.LimitSignIns(h.SignInWithToken))
	r.handle("POST /logout", auth.NoRole, h.SignOut)
	if h.Provider != nil {
		r.handle("GET /login/with", auth.NoRole, h.RedirectToProvider)
		r.handle("GET /login/back", auth.NoRole, r.access.LimitSignIns(h.HandleProviderCallback))
	}
}

func (p *Panel) addPageRoutes(r router, cfg config, form actions.FormHandler) {
	history := &pages.HistoryHandler{Writer: form.Writer, Store: form.Store, Poller: p.poller, Operations: p.backgroundRunner.Operations}
	explain := &pages.ExplainHandler{Writer: form.Writer, Poller: p.poller, ExplainCalls: cfg.explainCalls}

	r.mux.HandleFunc("GET /static/", pages.ServeStatic)
	r.handle("GET /preferences", auth.NoRole, pages.SavePreferences(p.authenticator.Cookies))
	r.handle("GET /{$}", auth.Viewer, p.livePages.ShowChannels)
	r.handle("GET "+pages.UpdatesPath, auth.Viewer, p.livePages.SendUpdate)
	r.handle("GET /messages", auth.Viewer, p.livePages.ShowMessages)
	r.handle("GET /jobs", auth.Viewer, p.livePages.ShowJobs)
	r.handle("GET /explain", auth.Viewer, explain.Show)
	r.handle("GET /channels/{channel}", auth.Viewer, p.livePages.ShowRelease)
	r.handle("GET /channels/{channel}/services/{service}", auth.Viewer, p.livePages.ShowRelease)
	r.handle("GET /channels/{channel}/history", auth.Viewer, history.Show)
	r.handle("GET /channels/{channel}/releases/{release}", auth.Viewer, history.DownloadReport)
}

func (p *Panel) addActionRoutes(r router, cfg config, form actions.FormHandler) {
	channel := &actions.ChannelHandler{FormHandler: form, RegisteredServices: cfg.listServices}
	begin := &actions.BeginHandler{FormHandler: form, Releases: p.releases, FindExtraRisks: cfg.findExtraRisks}
	commands := &actions.CommandsHandler{FormHandler: form, Releases: p.releases}
	inputs := &actions.InputHandler{FormHandler: form, Background: p.backgroundRunner, Releases: p.releases}
	moves := &actions.MoveHandler{FormHandler: form, Background: p.backgroundRunner}
	override := &actions.OverrideHandler{FormHandler: form}
	undo := &actions.UndoHandler{FormHandler: form, Background: p.backgroundRunner}

	r.mux.Handle("GET /create", r.access.RequireUser(auth.User.MayOperateAnyChannel, channel.ShowForm))
	r.mux.Handle("POST /create", r.access.RequireUser(auth.User.MayOperateAnyChannel, r.access.LimitActions(channel.Save)))
	r.handleAction("/channels/{channel}/edit", auth.Operator, channel.ShowForm, channel.Save)
	r.handleAction("/channels/{channel}/begin", auth.Operator, begin.ShowForm, begin.Submit)
	r.handleAction("/channels/{channel}/say/{input}", auth.Operator, inputs.Confirm, inputs.Send)
	r.handleAction("/channels/{channel}/move/{kind}", auth.Operator, moves.Confirm, moves.Execute)
	r.handle("POST /channels/{channel}/stop", auth.Operator, r.access.LimitActions(moves.StopWaiting))
	r.handle("GET /channels/{channel}/commands", auth.Viewer, commands.Show)
	r.handle("POST /channels/{channel}/commands", auth.Admin, r.access.LimitActions(commands.Confirm))
	r.handleAction("/channels/{channel}/override/{gate}", auth.Admin, override.Confirm, override.Execute)
	r.handleAction("/channels/{channel}/undo/{revision}", auth.Admin, undo.Confirm, undo.Execute)
}
