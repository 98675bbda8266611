// Package bluegreen is for services: it lets a service take part in blue-green releases.
//
//	app, err := bluegreen.Start("seat") // before dubbo.NewInstance
//	if err != nil {
//		return err
//	}
//	// the service as it was
//	return app.Serve(srv.Serve) // until SIGTERM; then everything stops in order
//
// The colour of the process comes from the environment variable BLUE_GREEN_COLOR. Nothing changes
// for the callers of the service until a channel that contains it becomes active.
//
// A program links only the middleware that it uses. Each one needs a single line:
//
//	import _ "github.com/bluegreen-go/bluegreen/rpc"          // dubbo-go: providers and references
//	err := bggrpc.Serve(app, server, listener)                // grpc-go, with a server that has bggrpc.ServerOptions
//	err := app.ListenAndServe(server)                         // HTTP for clients from outside; distrusts their colour
//	err := bghttp.ListenAndServe(app, server)                 // HTTP for other services; trusts their colour, and registers
//	client.Transport = bghttp.Transport(app, nil, "stock")    // HTTP calls to other services
//	orders := rmq.Producer(app, producer)                     // RocketMQ, package mq/rmq
//	c, err := rmq.NewPushConsumer(app, options...)            // in place of rocketmq.NewPushConsumer
//	err := cron.Add(app, "reprice", "0 * * * *", run)         // a timed job, package job/cron
//	err := cron.AddShards(app, "settle", "* * * * *", 4, run) // a timed job with four shards
//	err := worker.Add(app, "orders", consume)                 // any other queue or poller, package worker
//	app.Go(ctx, "export", export)                             // work that outlives its request
//	err := app.Metrics(otel.Meter("seat"))                    // all metrics of the above
//
// These functions cover the usual cases. The packages sdk, tracing, registry, rpc, mq and job have
// more settings, and docs/compatibility.md lists all packages. To drive a release from Go, see
// [github.com/bluegreen-go/bluegreen/control].
package bluegreen

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/internal/process/meters"
	"github.com/bluegreen-go/bluegreen/internal/report/selfreport"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App represents this process in blue-green releases. Its methods may be called concurrently.
type App struct {
	client    *sdk.Client
	tracer    *tracing.Tracer
	nacosConn *nacosConnection
	locator   locator
	stopLimit time.Duration
	measuring sync.WaitGroup

	ctx context.Context // ends when the process stops; the cause is the reason if this is an error
}

// Start makes this process take part in blue-green releases as an instance of the service. Call it
// before dubbo-go creates its first instance, server or client, and end the program with
// [App.Serve].
//
// The identity comes from the environment, see [sdk.IdentityFromEnv]. Start looks for the address
// of Nacos in this order: in the environment variables of [nacos.ConfigFromEnv], in [WithNacos],
// and in dubbo-go's Nacos registry. It compares the registries in which the process registers
// and those of its first reference, selects the one with the other processes of the service, and
// logs its choice. Start does not wait until Nacos is available. If BLUE_GREEN_PROBE_ADDR is set,
// Start serves /healthz and /readyz at that address.
//
// A test passes [WithLocal], and a laptop sets [EnvLocal]; the App then needs no server. If the program
// imports package rpc, dubbo-go belongs to one App at a time. Start returns an error while another App
// has it, except with WithLocal or [WithSource].
func Start(service string, opts ...Option) (*App, error) {
	c, err := newConfig(service, opts)
	if err != nil {
		return nil, err
	}
	a := &App{nacosConn: newNacosConnection(), stopLimit: c.stopLimit}
	a.locator.app, a.locator.timeout = a, locateTimeout
	if err := a.createClient(c); err != nil {
		return nil, err
	}
	a.client.Process().Mode = c.mode
	var cancel context.CancelFunc
	a.ctx, cancel = context.WithCancel(a.client.Process().Failure())
	a.client.OnShutdown(sdk.StopJobs, "start", func(context.Context) error {
		cancel()
		a.measuring.Wait()
		return nil
	})
	a.tracer = tracing.New(a.client)
	a.client.OnShutdown(sdk.StopClients, "metrics", meters.Of(a.client.Process()).Stop)
	meters.Of(a.client.Process()).Add(func(m metric.Meter) (metric.Registration, error) {
		return tracing.RegisterMetrics(m, a.client, a.tracer.Counters())
	})
	for _, s := range selfreport.Sections() {
		a.client.AddPart(s.Name, sdk.SectionFunc(s.Value))
	}
	a.startCensus(c.intended)
	a.watchEnvironments()
	if err := a.serveProbes(c.probeAddress); err != nil {
		return nil, errors.Join(err, a.Stop())
	}
	for _, attachTo := range c.adapters() {
		if err := attachTo(adapterHost{a}); err != nil {
			return nil, errors.Join(fmt.Errorf("bluegreen: %w", err), a.Stop())
		}
	}
	if c.mode.IsLocal {
		a.finishLocalStart(c.mode)
	}
	return a, nil
}

// createClient creates the client that follows the rules.
func (a *App) createClient(c config) (err error) {
	if c.source != nil {
		a.client, err = sdk.NewClient(*c.identity, c.source, append([]sdk.Option{sdk.WithLastGoodFile("")}, c.clientOptions...)...)
		return err
	}
	if hasNacosAddress(c.nacos) || len(c.adapters()) == 0 {
		if err := a.nacosConn.open(c.nacos); err != nil {
			return fmt.Errorf("bluegreen: %w", err)
		}
	}
	a.client, err = sdk.NewClient(*c.identity, a.nacosConn, append([]sdk.Option{sdk.WithReporter(a.nacosConn)}, c.clientOptions...)...)
	if err != nil {
		return errors.Join(err, a.nacosConn.close(context.Background()))
	}
	a.nacosConn.log = a.client.Logger()
	a.client.OnShutdown(sdk.StopClients, "nacos", a.nacosConn.close)
	return nil
}

// Client returns the client that follows the rules, for code that reads the rules itself.
func (a *App) Client() *sdk.Client { return a.client }

// Tracer returns the tracer, which starts requests and passes their decisions on.
func (a *App) Tracer() *tracing.Tracer { return a.tracer }

// Draining returns a channel that is closed while the colour of this process is being drained, and when
// the process stops. End endless streams then. See [sdk.Client.Draining].
func (a *App) Draining() <-chan struct{} { return a.client.Draining() }

// Go runs f in a goroutine of its own, for work that outlives its request and that ends, such as an export:
//
//	app.Go(r.Context(), "export", func(ctx context.Context) { export(ctx, id) })
//
// The work keeps the colour of the request, and a drain and a stop wait for it by its name. See [tracing.Tracer.Go].
func (a *App) Go(ctx context.Context, name string, f func(context.Context)) {
	a.tracer.Go(ctx, name, f)
}

// Metrics exports all metrics of the process with a meter until the process stops. This includes
// consumers and jobs that are created later.
func (a *App) Metrics(meter metric.Meter) error { return meters.Of(a.client.Process()).Use(meter) }

// OnNacos calls f in its own goroutine as soon as the configuration of the process's Nacos is known.
// If f returns an error, the process logs it and stops.
//
// OnNacos is for code that opens its own connection to Nacos. Jobs do not need it: see cron.Add and
// cron.AddShards. A local App has no Nacos, so it logs that and never calls f.
func (a *App) OnNacos(f func(nacos.Config) error) {
	if a.client.Process().Mode.IsLocal {
		a.client.Logger().Info("bluegreen: a local App has no Nacos, so it skips a function of OnNacos")
		return
	}
	go func() {
		select {
		case <-a.nacosConn.opened:
		case <-a.ctx.Done():
			return
		}
		if err := f(a.nacosConn.config); err != nil && a.ctx.Err() == nil {
			a.client.Process().Fail(err)
		}
	}()
}

// Serve calls serve and then stops the process. The process stops when it receives SIGTERM or
// SIGINT, when serve returns, or when it cannot take part in releases. Serve stops all parts in the
// right order, like [sdk.Client.Shutdown], and returns all errors.
//
// Programs that only consume messages or run jobs pass nil.
func (a *App) Serve(serve func() error) error {
	if err := context.Cause(a.ctx); err != nil && !errors.Is(err, context.Canceled) {
		return errors.Join(err, a.Stop())
	}
	alarm := time.AfterFunc(nacosAddressDeadline, a.logIfNacosAddressMissing)
	defer alarm.Stop()
	ctx, cancel := context.WithCancelCause(a.ctx)
	defer cancel(nil)
	if serve != nil {
		go func() { cancel(serve()) }()
	}
	return a.client.Run(ctx, a.stopLimit)
}

// nacosAddressDeadline is the time after the start of Serve within which a process must know the location
// of its rules.
const nacosAddressDeadline = 10 * time.Second

// logIfNacosAddressMissing logs an error if the process follows no rules because it has no Nacos.
func (a *App) logIfNacosAddressMissing() {
	if a.client.Links().Source.Location == "" && a.client.Source() == sdk.Source(a.nacosConn) {
		a.client.Logger().Error("bluegreen: this process has no traffic rules, because dubbo-go has not connected to a Nacos registry; configure the Nacos address",
			"variable", nacos.EnvAddress)
	}
}

// Stop stops all parts of the process in the right order. It is for programs that handle signals
// themselves.
func (a *App) Stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), a.stopLimit)
	defer cancel()
	return a.client.Shutdown(ctx)
}
