package metrics

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
)

// Option configures an [Exporter].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

const (
	// cacheDuration is how long the result of one reading of Nacos is reused for further scrapes.
	cacheDuration = 5 * time.Second
	// readTimeout limits a reading. The exporter then serves what it has read. It is half of Prometheus' default timeout of a scrape.
	readTimeout = 5 * time.Second
)

type config struct {
	storeOptions []store.Option
	listJobs     func(context.Context) ([]status.Job, error)
	collectors   []prometheus.Collector
}

// WithStore sets options of the store that determines the status of channels, such as
// [store.WithReplicas].
func WithStore(opts ...store.Option) Option {
	return optionFunc(func(c *config) { c.storeOptions = append(c.storeOptions, opts...) })
}

// WithCollectors adds the metrics of other collectors.
func WithCollectors(cs ...prometheus.Collector) Option {
	return optionFunc(func(c *config) { c.collectors = append(c.collectors, cs...) })
}

// Exporter serves the metrics of all channels. Its methods are safe for concurrent use. Create one
// with [New]; it needs no Close.
type Exporter struct {
	reader  *status.Reader
	cfg     config
	handler http.Handler

	mu               iolock.Lock // locked while Nacos is read, so that concurrent scrapes wait for that reading
	cachedAt         time.Time
	cachedMetrics    []prometheus.Metric
	jobsReadAt       time.Time
	cachedJobMetrics metricList
	startedRequests  requestCounter
}

// New returns an exporter for the channels in the backend. It returns an error if two collectors
// have a metric with the same name.
func New(backend store.Backend, opts ...Option) (*Exporter, error) {
	e := &Exporter{startedRequests: newRequestCounter()}
	for _, o := range opts {
		o.apply(&e.cfg)
	}
	e.reader = status.NewReader(store.New(backend, e.cfg.storeOptions...), readTimeout)
	registry := prometheus.NewPedanticRegistry()
	for _, c := range append([]prometheus.Collector{e}, e.cfg.collectors...) {
		if err := registry.Register(c); err != nil {
			return nil, err
		}
	}
	e.handler = promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError})
	return e, nil
}

// ServeHTTP serves the metrics. If Nacos is unavailable, bluegreen_nacos_up is 0.
func (e *Exporter) ServeHTTP(w http.ResponseWriter, r *http.Request) { e.handler.ServeHTTP(w, r) }

// Describe implements prometheus.Collector.
func (e *Exporter) Describe(to chan<- *prometheus.Desc) {
	for _, d := range allMetrics {
		to <- d.desc
	}
}

// Collect implements prometheus.Collector.
func (e *Exporter) Collect(to chan<- prometheus.Metric) {
	for _, m := range e.currentMetrics() {
		to <- m
	}
}

// currentMetrics returns the metrics of the last reading. If that is too old, it reads Nacos again.
func (e *Exporter) currentMetrics() []prometheus.Metric {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.cachedAt.IsZero() && time.Since(e.cachedAt) < cacheDuration {
		return e.cachedMetrics
	}
	ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
	defer cancel()
	began := time.Now()
	o := e.reader.ReadAll(context.Background())
	var b metricList
	b.addBool(nacosUp, !o.IsNacosDown)
	b.add(readDuration, time.Since(began).Seconds())
	switch {
	case o.IsNacosDown:
	case o.Problem != nil:
		b.addBool(channelReadable, false, catalog.Index)
	default:
		b.addBool(reportsReadable, o.Unreadable == nil)
		b.addProcessMetrics(o.Reports)
		b.addVersionSetMetrics(o.Reports)
		for _, c := range o.Channels {
			b.addChannelMetrics(c)
		}
		e.startedRequests.addReports(&b, o.Reports, time.Now())
		b = append(b, e.jobMetrics(ctx)...)
	}
	e.cachedAt, e.cachedMetrics = time.Now(), b
	return b
}
