package main

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// shopPanel shows the release in a browser. The demo and the user of the panel control the same runner.
type shopPanel struct {
	address        string
	handler        *panel.Panel
	jobCoordinator *jobnacos.Coordinator
	server         *http.Server
	serveErr       chan error
}

// openPanel serves the panel on a loopback address.
func openPanel(ctx context.Context, address string, s *store.Store, brokers handover.Broker, d *demo) (*shopPanel, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	jobs, err := jobnacos.Open(nacosConfig(d.backend.nacosAddr, d.backend.rulesGroup, d.backend.dir))
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	records := &sources.Registry{Nacos: nacosConfig(d.backend.nacosAddr, "", ""), Group: d.backend.registryGroup}
	w, err := panel.New(s, panel.WithTraffic(d.traffic), panel.WithExplain(sources.Explainer(s, records.Instances).Explain), panel.WithJobs(sources.Jobs(s.Rules, jobs)),
		panel.WithServices(records.Services), panel.WithRisks(sources.SubscriptionRisks), panel.WithMessages(sources.Subscriptions(s, brokers)), panel.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return nil, errors.Join(err, l.Close(), jobs.Close(ctx))
	}
	p := &shopPanel{address: w.Link("http://" + l.Addr().String()), handler: w, jobCoordinator: jobs, serveErr: make(chan error, 1)}
	p.server = &http.Server{Handler: w, ReadHeaderTimeout: 5 * time.Second}
	go func() { p.serveErr <- p.server.Serve(l) }()
	return p, nil
}

func (p *shopPanel) close() error {
	p.handler.Close()
	err := p.server.Close()
	if served := <-p.serveErr; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	return errors.Join(err, p.jobCoordinator.Close(context.Background()))
}

// traffic returns the calls that the demo has counted, and the crossings that the SDK has counted.
func (d *demo) traffic(context.Context) (t state.Traffic, err error) {
	for _, e := range d.collector.Edges() {
		t.Edges = append(t.Edges, state.Edge{From: e.From, To: e.To, Calls: e.Calls, Neutral: e.NeutralCalls, Crossed: e.CrossColorCalls})
	}
	for reason, n := range d.counters.crossingsByReason() {
		t.Crossings = append(t.Crossings, state.Crossing{Channel: shopChannel, Reason: sdk.Reason(reason), Count: n})
	}
	return t, nil
}
