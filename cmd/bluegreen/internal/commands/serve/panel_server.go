package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status/metrics"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/crossings/receiver"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
)

// panelServer is a running panel.
type panelServer struct {
	address     string // the URL for browsers
	handler     *panel.Panel
	jobs        *panelJobs
	messages    *subscriptionSource
	server      *http.Server
	serveResult chan error
}

// openPanel starts a panel. The caller must close it.
func openPanel(ctx context.Context, client *session.Client, f panelFlags, s *store.Store, c *connect.Connection, target connect.Target) (*panelServer, error) {
	tokens, err := f.readTokens()
	if err != nil {
		return nil, err
	}
	login, err := f.newLogin()
	if err != nil {
		return nil, err
	}
	isLocal, err := isLoopback(f.listenAddress)
	if err != nil {
		return nil, err
	}
	if !isLocal && len(tokens) == 0 && login == nil {
		return nil, exit.Usagef("panel: --listen %s is reachable from other machines, and needs its own tokens: create tokens with \"bluegreen token\" and set --tokens", f.listenAddress)
	}
	jobs := &panelJobs{cfg: target.Nacos, nacosGroup: f.jobGroup, store: s}
	exporter, err := metrics.New(c.Backend, jobs.metricsOption(c.Backend))
	if err != nil {
		return nil, err
	}
	p := &panelServer{jobs: jobs, messages: &subscriptionSource{brokers: f.brokers, store: s}, serveResult: make(chan error, 1)}
	opts := []panel.Option{
		panel.WithTokens(tokens...), panel.WithLocalUser(client.Author), panel.WithLogger(client.Out.Logger()),
		panel.WithExplain(sources.Explainer(s, c.Instances).Explain), panel.WithJobs(p.jobs.list), panel.WithMetrics(exporter),
		panel.WithServices(c.Services), panel.WithRisks(sources.SubscriptionRisks), panel.WithCommands(client.Commands),
	}
	if f.isOpen {
		opts = append(opts, panel.WithoutLogin())
	}
	if f.traceRecorder != nil {
		opts = append(opts, panel.WithTraffic(f.traceRecorder.Traffic))
	}
	if f.shouldRunReleases {
		opts = append(opts, panel.WithRuns(release.WithAuthor(client.Author), release.WithPanelURL(f.externalURL), release.WithMigration(handover.Migrate, handover.RekeyForRelease)))
	}
	if f.brokers.NameServers != "" {
		opts = append(opts, panel.WithMessages(p.messages.list))
	}
	if f.prometheusURL != "" {
		calls, err := newPrometheusSource(f.prometheusURL, s)
		if err != nil {
			return nil, err
		}
		opts = append(opts, panel.WithTraffic(calls.readTraffic), panel.WithLoads(calls.readServiceLoads))
	}
	if login != nil {
		opts = append(opts, panel.WithLogin(login))
	}
	if f.externalURL != "" {
		opts = append(opts, panel.WithOrigins(strings.TrimSuffix(f.externalURL, "/")))
	}
	if strings.HasPrefix(f.externalURL, "https://") {
		opts = append(opts, panel.WithSecureCookies())
	}
	if p.handler, err = panel.New(s, opts...); err != nil {
		return nil, exit.AsUsageError(err)
	}
	if err := p.listen(ctx, f, client.Out.Stderr); err != nil {
		p.handler.Close()
		return nil, err
	}
	return p, nil
}

func (p *panelServer) listen(ctx context.Context, f panelFlags, diag io.Writer) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", f.listenAddress)
	if err != nil {
		return fmt.Errorf("panel: %w", err)
	}
	p.server = &http.Server{
		Handler: p.handler, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 2 * time.Minute,
		ErrorLog: slog.NewLogLogger(slog.NewTextHandler(diag, nil), slog.LevelWarn),
	}
	if f.traceRecorder != nil {
		mux := http.NewServeMux()
		mux.Handle("/", p.handler)
		mux.Handle("POST "+receiver.Path, f.traceRecorder)
		p.server.Handler = mux
	}
	scheme, serve := "http", func() error { return p.server.Serve(l) }
	if f.certFile != "" {
		scheme, serve = "https", func() error { return p.server.ServeTLS(l, f.certFile, f.keyFile) }
	}
	p.address = cmp.Or(f.externalURL, scheme+"://"+l.Addr().String())
	go func() { p.serveResult <- serve() }()
	return nil
}

// wait blocks until ctx ends or the server fails. In the second case it returns the server's error.
func (p *panelServer) wait(ctx context.Context) error {
	select {
	case err := <-p.serveResult:
		p.serveResult <- err
		return fmt.Errorf("panel: %w", err)
	case <-ctx.Done():
		return nil
	}
}

// close closes the panel before its server, because the server waits for requests that wait for an operation.
func (p *panelServer) close() error {
	p.handler.Close()
	ctx, cancel := context.WithTimeout(context.Background(), connect.CloseTimeout)
	defer cancel()
	err := errors.Join(p.server.Shutdown(ctx), p.jobs.close())
	p.messages.close()
	if served := <-p.serveResult; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	return err
}
