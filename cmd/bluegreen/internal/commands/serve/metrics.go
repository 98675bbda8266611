package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/status/metrics"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/crossings/receiver"
)

func newMetricsCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var listen, jobGroup string
	cmd := &cobra.Command{
		Use: "metrics", Short: "Serve metrics of channels, releases and cross-colour calls to Prometheus",
		Long: `This command serves /metrics with all channels and releases. It reads Nacos when Prometheus
scrapes it, at most every five seconds. It publishes nothing, except that it revokes a
certificate that is no longer valid, as all commands do.

It also accepts traces at /v1/traces (OTLP over HTTP) and counts the cross-colour calls in them,
as check-traces does. Configure the OpenTelemetry Collector to send its traces here, too. One
process must receive all spans of a trace.`,
		Example: "bluegreen metrics --listen 127.0.0.1:9470",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, c *connect.Connection) error {
				target, _ := client.Nacos.Target() // the connection has the same settings
				jobs := &panelJobs{cfg: target.Nacos, nacosGroup: jobGroup, store: s}
				defer func() { _ = jobs.close() }() // it has only read
				return serveMetrics(cmd.Context(), client, listen, c.Backend, jobs)
			})
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:9470", "address to serve on; there is no access control")
	return client.Bind(connect.AddJobGroupFlag(cmd, &jobGroup), session.ReadOnlyFlags)
}

func serveMetrics(ctx context.Context, client *session.Client, listen string, backend store.Backend, jobs *panelJobs) error {
	traces := receiver.New(crossings.WithFound(newCrossingLogger(client.Out)))
	exporter, err := metrics.New(backend, jobs.metricsOption(backend), metrics.WithCollectors(traces), metrics.WithStore(store.WithObserver(deduplicateEvents(client.LogEvent))))
	if err != nil {
		return err
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", listen)
	if err != nil {
		return err
	}
	client.Activity.Stop()
	if client.Out.IsStructured() {
		err = client.Out.Encode(map[string]string{"listen": l.Addr().String()})
	} else {
		client.Out.Printf("http://%s/metrics, and traces at %s; interrupt to stop\n", l.Addr(), receiver.Path)
	}
	if err != nil {
		return errors.Join(err, l.Close())
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", exporter)
	mux.Handle(receiver.Path, traces)
	srv := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	stop := context.AfterFunc(ctx, func() { _ = srv.Close() }) // the next scrape makes up for an interrupted one
	defer stop()
	if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// maxRememberedEvents is the maximum number of events that deduplicateEvents remembers.
const maxRememberedEvents = 1000

// deduplicateEvents passes each event on only once. Without permission to write in Nacos, each reading would
// report the same revoked certificate.
func deduplicateEvents(say func(store.Event)) func(store.Event) {
	var mu sync.Mutex // channels are read concurrently
	said := map[string]bool{}
	return func(e store.Event) {
		mu.Lock()
		defer mu.Unlock()
		text := fmt.Sprint(e)
		if said[text] {
			return
		}
		if len(said) >= maxRememberedEvents {
			clear(said)
		}
		said[text] = true
		say(e)
	}
}

// crossingLogInterval is the minimum time between two printed cross-colour calls.
const crossingLogInterval = time.Second

// newCrossingLogger returns a function that prints cross-colour calls that are not allowed, with their
// path. It prints at most one per crossingLogInterval.
func newCrossingLogger(out *printer.Printer) func(crossings.Crossing) {
	var last atomic.Int64
	return func(x crossings.Crossing) {
		now := time.Now().UnixNano()
		if x.Allowed || now-last.Load() < int64(crossingLogInterval) {
			return
		}
		last.Store(now)
		out.Logf("crossing in trace %s %s\n", x.Trace, &x)
	}
}
