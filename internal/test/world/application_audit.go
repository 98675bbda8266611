package world

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Audit compares what the clients of an [Application] got with the metric of the processes where requests enter. It
// covers the release until its last watch: a gateway exports the metric only during a release.
type Audit struct {
	Whole  int // requests with a whole answer and a status below 500
	Left   int // requests whose client did not wait for that
	Failed int // all others
	// Metric is the sum of bluegreen.requests.failed.
	Metric int
}

// auditor keeps the ledger of the clients.
type auditor struct {
	mu        sync.Mutex
	ledger    Audit
	result    Audit
	meters    []*metertest.Meter
	requests  int
	idleCalls sync.Map // the IDs of the requests that have entered outside of the release
}

// counterMeter has no histograms, because those of metertest are not safe for concurrent use.
type counterMeter struct{ *metertest.Meter }

func (counterMeter) Float64Histogram(string, ...metric.Float64HistogramOption) (metric.Float64Histogram, error) {
	return noop.Float64Histogram{}, nil
}

// watch adds a process where requests enter.
func (a *auditor) watch(p *process, server *http.Server) error {
	next, meter := server.Handler, &metertest.Meter{}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(tracing.FromContext(r.Context()).Decisions()) == 0 {
			a.idleCalls.Store(r.Header.Get(callHeader), true)
		}
		next.ServeHTTP(w, r)
	})
	withLock(&a.mu, func() { a.meters = append(a.meters, meter) })
	return p.Metrics(counterMeter{meter})
}

// audit reads the metric. No request may be in flight.
func (a *auditor) audit(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.result = a.ledger
	for _, meter := range a.meters {
		values, err := meter.Collect(ctx)
		if err != nil {
			return err
		}
		for series, n := range values {
			if strings.HasPrefix(series, "requests.failed{") {
				a.result.Metric += int(n)
			}
		}
	}
	return nil
}

// record adds a request to the ledger. status is 0 without a response. err has ended the reading; io.EOF is the end of
// a body, and nil means that the client has stopped by itself.
func (a *auditor) record(r *http.Request, status int, err error) {
	if _, isIdle := a.idleCalls.LoadAndDelete(r.Header.Get(callHeader)); isIdle {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case status >= http.StatusInternalServerError:
		a.ledger.Failed++
	case status > 0 && errors.Is(err, io.EOF):
		a.ledger.Whole++
	case err == nil, errors.Is(err, context.Canceled):
		a.ledger.Left++
	default:
		a.ledger.Failed++
	}
}

// client returns a client that sends all requests to an address, and records them.
func (a *auditor) client(transport http.RoundTripper, address string) *http.Client {
	return &http.Client{Transport: roundTripFunc(func(r *http.Request) (*http.Response, error) {
		r = r.Clone(r.Context())
		r.URL.Host = address
		r.Body = io.NopCloser(http.NoBody) // otherwise the transport repeats a request after a broken connection, unseen
		withLock(&a.mu, func() { a.requests++; r.Header.Set(callHeader, strconv.Itoa(a.requests)) })
		res, err := transport.RoundTrip(r)
		if err != nil {
			a.record(r, 0, err)
			return nil, err
		}
		res.Body = &auditedBody{ReadCloser: res.Body, onClose: func(err error) { a.record(r, res.StatusCode, err) }}
		return res, nil
	})}
}

// auditedBody passes the error of its last read to onClose.
type auditedBody struct {
	io.ReadCloser
	err     error
	onClose func(error)
}

func (b *auditedBody) Read(p []byte) (n int, err error) {
	n, b.err = b.ReadCloser.Read(p)
	return n, b.err
}

func (b *auditedBody) Close() error {
	b.onClose(b.err)
	return b.ReadCloser.Close()
}

// settleTime is how long a handler may continue after its client has left.
const settleTime = time.Second

// sendVisits lets users visit the application until ctx ends. They pause once, for the audit.
func (w *world) sendVisits(ctx context.Context) {
	b, transport := balancer{world: w, wasReady: map[*process]bool{}}, newTransport(w.network.Dial)
	if w.Application.IsHTTP2 {
		transport.Protocols = new(http.Protocols)
		transport.Protocols.SetUnencryptedHTTP2(true)
	}
	var visits sync.WaitGroup
	visitUntil := func(moment string) {
		for !w.hasReached(moment) && pause.For(ctx, w.random.between(0, time.Duration(2*float64(time.Second)/w.Rate))) {
			if p := b.pick(); p != nil {
				visits.Go(func() { w.Application.Visit(w.auditor.client(transport, p.host.address())) })
			}
		}
		visits.Wait()
	}
	visitUntil("last-watch")
	time.Sleep(settleTime)
	w.judge.checkSetup(w.auditor.audit(w.ctx))
	visitUntil("completed")
}
