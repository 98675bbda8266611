package panel

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/actions"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Panel is the [http.Handler] of the panel. Create it with [New]. Call [Panel.Close] before you
// shut down the server that uses it.
type Panel struct {
	handler          http.Handler
	authenticator    *auth.Authenticator
	poller           *state.Poller
	livePages        *pages.LiveHandler
	alerts           *alerts.Receiver
	backgroundRunner *actions.BackgroundRunner
	releases         *actions.ReleaseRunner

	stop       context.CancelCauseFunc
	goroutines sync.WaitGroup
}

// errClosed is the cause with which the panel cancels its operations when it closes.
var errClosed = errors.New("the panel is closed")

// New returns a panel for a store. The panel publishes in the name of the signed-in user.
func New(s *store.Store, opts ...Option) (*Panel, error) {
	cfg := defaultConfig()
	for _, o := range opts {
		o.apply(&cfg)
	}
	s = s.With(store.WithRetryTimeout(0)) // users see an outage at once and can retry
	users := auth.NewAuthenticator(auth.Config{
		Tokens: cfg.tokens, HasIdentityProvider: cfg.login != nil, LocalUser: cfg.localUser, IsOpen: cfg.isOpen,
		Cookies: auth.Cookies{IsBehindTLSProxy: cfg.hasSecureCookies},
	})
	writer, err := pages.NewWriter(s, users.IsLoginDisabled())
	if err != nil {
		return nil, fmt.Errorf("panel: %w", err)
	}
	ctx, stop := context.WithCancelCause(context.Background())
	audit, operations := auth.AuditLog{Logger: cfg.log}, state.NewOperations()
	p := &Panel{authenticator: users, poller: state.NewPoller(s, cfg.pollInterval, cfg.sources), alerts: &alerts.Receiver{Store: s, Audit: audit}, stop: stop}
	p.livePages = &pages.LiveHandler{Writer: writer, Poller: p.poller, Operations: operations, Hub: live.NewHub[render.PageKey](), PollInterval: cfg.pollInterval}
	p.backgroundRunner = &actions.BackgroundRunner{Store: s, Operations: operations, Poller: p.poller, Context: ctx, Goroutines: &p.goroutines}
	p.releases = &actions.ReleaseRunner{
		IsEnabled: cfg.runsReleases, IsLoginDisabled: users.IsLoginDisabled(), Store: s, Commands: cfg.commands,
		RunnerOptions: append([]release.Option{release.WithCommands(cfg.commands)}, cfg.runnerOptions...), Logger: cfg.log, Context: ctx, Goroutines: &p.goroutines,
	}
	routes, err := p.newRoutes(cfg, actions.FormHandler{Store: s, Writer: writer, Poller: p.poller, Audit: audit})
	if err != nil {
		stop(err)
		return nil, fmt.Errorf("panel: %w", err)
	}
	p.handler = withHealthProbes(ctx, routes)
	p.goroutines.Go(func() { p.poller.Run(ctx, func(s *state.Snapshot) { p.handleSnapshot(ctx, s) }) })
	return p, nil
}

// handleSnapshot does the work that follows each round of the poller.
func (p *Panel) handleSnapshot(ctx context.Context, s *state.Snapshot) {
	p.authenticator.RemoveExpiredSessions()
	p.alerts.ReapplyFiringAlerts(ctx, s)
	p.releases.ResumeAbandoned(s)
	p.livePages.UpdateOpenPages(s)
}

// Link returns the link for a user of the panel at an address, such as http://127.0.0.1:8850. If there is a
// [Panel.StartToken], the link contains it, and signs the user in.
func (p *Panel) Link(address string) string {
	if p.StartToken() == "" {
		return address
	}
	return strings.TrimSuffix(address, "/") + "/login?token=" + p.StartToken()
}

// ServeHTTP implements [http.Handler].
func (p *Panel) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.handler.ServeHTTP(w, r) }

// Close ends all operations, and blocks until they have ended. An undo that is waiting
// for processes has already published its rules, which stay in force.
func (p *Panel) Close() {
	p.stop(errClosed)
	p.goroutines.Wait()
}

// StartToken returns the secret of the token that the panel has created at its start. That token makes its owner an
// admin until the panel closes. StartToken returns "" if the panel has [WithTokens], [WithLogin] or [WithoutLogin].
func (p *Panel) StartToken() string { return p.authenticator.StartSecret() }
