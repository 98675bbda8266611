package metrics

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const shopPlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25], hold: 1h}
deploy: {command: 'true'}
ramp: {steps: [50], hold: 0s}
balance: {steps: [25]}
`

// fakeBackend is a backend in memory with processes. It counts the reads of reports.
type fakeBackend struct {
	*sdktest.Cluster

	*store.Memory
	t               *testing.T
	reportReadCount atomic.Int32
}

func (w *fakeBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	w.reportReadCount.Add(1)
	return w.Memory.Agents(ctx)
}

// withCluster runs f on a fake clock, with two services in a channel and a gateway.
func withCluster(t *testing.T, f func(t *testing.T, w *fakeBackend)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fakeBackend{Memory: store.NewMemory(), t: t}
		w.Cluster = sdktest.NewCluster(t, w.Memory)
		for _, name := range []string{"order/blue", "order/green", "payment/blue", "payment/green", "gateway/"} {
			service, color, _ := strings.Cut(name, "/")
			id := sdk.Identity{Service: service, Host: "h", PID: 1, Boot: name, Start: time.Now()}
			if color != "" {
				id.Color, _ = sdk.ParseColor(color)
			}
			w.Start(id)
		}
		if _, err := store.New(w).Create(t.Context(), "checkout", []string{"order", "payment"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		f(t, w)
	})
}

func (w *fakeBackend) newExporter(opts ...Option) *Exporter {
	w.t.Helper()
	e, err := New(w, opts...)
	if err != nil {
		w.t.Fatal(err)
	}
	return e
}

func scrape(t *testing.T, e *Exporter) string {
	t.Helper()
	rec := httptest.NewRecorder()
	e.ServeHTTP(rec, httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody))
	if rec.Code != http.StatusOK {
		t.Fatalf("status %d: %s", rec.Code, rec.Body)
	}
	return rec.Body.String()
}

// wantMetricLines checks that the text contains each line.
func wantMetricLines(t *testing.T, text string, lines ...string) {
	t.Helper()
	for _, l := range lines {
		if !strings.Contains(text, "\nbluegreen_"+l+"\n") {
			name, _, _ := strings.Cut(l, "{")
			var got []string
			for line := range strings.Lines(text) {
				if strings.HasPrefix(line, "bluegreen_"+name) {
					got = append(got, line)
				}
			}
			t.Errorf("want %s\ngot  %s", l, strings.Join(got, "     "))
		}
	}
}

func TestMetricsFollowARelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		e := w.newExporter()
		wantMetricLines(t, scrape(t, e), `nacos_up 1`, `channel_active{channel="checkout"} 0`, `channel_revision{channel="checkout"} 1`)

		ctx, stop := context.WithCancel(t.Context())
		runner := release.NewRunner(store.New(w), release.WithAuthor("ann"))
		if _, err := runner.Begin(ctx, shopPlan); err != nil {
			t.Fatal(err)
		}
		over := make(chan error)
		go func() {
			_, err := runner.Run(ctx, "checkout")
			over <- err
		}()
		time.Sleep(10 * time.Minute)
		order := w.Clients["order/green"].Activity().Counter("checkout")
		order.Begin(sdk.Green)
		time.Sleep(10 * time.Minute)
		text := scrape(t, e)
		wantMetricLines(t, text, `channel_active{channel="checkout"} 1`, `channel_share_wanted_ratio{channel="checkout",color="blue"} 0.25`,
			`channel_stage{channel="checkout",color="blue",stage="full"} 1`, `channel_stage{channel="checkout",color="blue",stage="out"} 0`,
			`channel_processes{channel="checkout",color="blue",converged="true",service="order"} 1`,
			`channel_processes{channel="checkout",color="blue",converged="false",service="order"} 0`,
			`channel_outside_processes{channel="checkout",converged="true"} 1`, `channel_holds{channel="checkout",kind="missing"} 0`,
			`release_info{channel="checkout",phase="draining",release="r1",step="share blue=1 green=3"} 1`,
			`release_status{channel="checkout",status="holding"} 1`, `release_status{channel="checkout",status="aborted"} 0`,
			`processes{color="neutral",service="gateway"} 1`, `release_gates{channel="checkout",result="failed"} 0`, `release_unattended{channel="checkout"} 0`)
		order.End(sdk.Green)
		if problems, err := promlint.New(strings.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
			t.Errorf("promlint: %v %v", problems, err)
		}
		stop()
		if err := <-over; !errors.Is(err, context.Canceled) {
			t.Errorf("the runner ended with %v, want %v", err, context.Canceled)
		}
		time.Sleep(time.Minute)
		wantMetricLines(t, scrape(t, e), `release_unattended{channel="checkout"} 1`)
	})
}

func TestMetricsShowCertificateAndRevocation(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		s := store.New(w)
		if _, err := s.Activate(t.Context(), "checkout", sdk.Release{ID: "r1"}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Close(t.Context(), "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		e := w.newExporter()
		wantMetricLines(t, scrape(t, e), `certificate_revoked{channel="checkout",color="blue"} 0`, `channel_stage{channel="checkout",color="blue",stage="out"} 1`,
			`certificate_forced{channel="checkout",color="blue"} 0`)
		count := w.Clients["payment/blue"].Activity().Counter("checkout")
		count.Begin(sdk.Blue)
		time.Sleep(time.Minute)
		wantMetricLines(t, scrape(t, e), `certificate_revoked{channel="checkout",color="blue"} 1`, `channel_requests_in_flight{channel="checkout",color="blue"} 1`,
			`channel_requests_started_total{channel="checkout",color="blue"} 1`)
		count.End(sdk.Blue)
	})
}

// A channel that is moved by hand has a verdict from the opening of the new code on.
func TestManualReleaseHasHealthVerdict(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		s, e := store.New(w), w.newExporter()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		must(s.Activate(t.Context(), "checkout", sdk.Release{ID: "r1"}))
		must(s.Close(t.Context(), "checkout", sdk.Green))
		if text := scrape(t, e); strings.Contains(text, "_health") {
			t.Errorf("a verdict before the new code serves:\n%s", text)
		}
		must(s.Open(t.Context(), "checkout", sdk.Green))
		must(s.Share(t.Context(), "checkout", sdk.Both(1)))
		time.Sleep(time.Minute)
		wantMetricLines(t, scrape(t, e), `channel_health{channel="checkout",color="green",state="no-evidence"} 1`, `channel_health{channel="checkout",color="green",state="healthy"} 0`)
		for range 600 {
			for _, color := range sdk.Colors {
				client := w.Clients["payment/"+color.String()]
				_, trail := tracing.New(client).Receive(t.Context(), "", false)
				trail.Open(client.Activity())
				if trail.SetOperation("", "Charge"); color == sdk.Green {
					trail.Fail()
				}
				trail.Close()
			}
			time.Sleep(100 * time.Millisecond)
		}
		wantMetricLines(t, scrape(t, e), `channel_health{channel="checkout",color="green",state="worse"} 1`,
			`channel_service_health{channel="checkout",service="payment",state="worse"} 1`,
			`channel_service_health{channel="checkout",service="order",state="no-evidence"} 1`)
	})
}

// fakeVersionSetReporter is a part of a client that reports a version set.
type fakeVersionSetReporter sdk.LineReport

func (fakeVersionSetReporter) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (s fakeVersionSetReporter) Section() any { return sdk.LineReport(s) }

func TestMetricsCountProcessesAndUnitsOfVersionSets(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		units := []sdk.Units{{Set: "3.4.2", Count: 2}, {Set: "3.5.1", Count: 1}}
		w.Clients["order/blue"].AddPart("line spark", fakeVersionSetReporter{Line: "spark", Revision: 7, Open: units})
		w.Clients["order/green"].AddPart("line spark", fakeVersionSetReporter{Line: "spark", Revision: 7, Open: units[:1], Problem: "no notes"})
		time.Sleep(time.Minute)
		wantMetricLines(t, scrape(t, w.newExporter()), `line_processes{line="spark",service="order"} 2`, `line_processes_with_problems{line="spark",service="order"} 1`,
			`line_units{line="spark",set="3.4.2"} 4`, `line_units{line="spark",set="3.5.1"} 1`)
	})
}

// Several scrapes share one reading. If Nacos or a channel cannot be read, a metric shows it.
func TestScrapesShareOneReadAndShowFailures(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		e := w.newExporter()
		w.reportReadCount.Store(0)
		for range 9 {
			scrape(t, e)
			time.Sleep(time.Second / 2)
		}
		if n := w.reportReadCount.Load(); n != 1 {
			t.Errorf("%d readings for 9 scrapes in 4.5 s, want 1", n)
		}
		w.SetError(errors.New("away"))
		time.Sleep(10 * time.Second)
		if text := scrape(t, e); strings.Contains(text, "channel_") {
			t.Errorf("there are channels without Nacos:\n%s", text)
		} else {
			wantMetricLines(t, "\n"+text, `nacos_up 0`)
		}
		w.SetError(nil)
		time.Sleep(10 * time.Second)
		wantMetricLines(t, scrape(t, e), `nacos_up 1`, `channel_readable{channel="checkout"} 1`)
		w.Put(sdk.ChannelDataID("checkout"), "share: [")
		time.Sleep(10 * time.Second)
		wantMetricLines(t, scrape(t, e), `nacos_up 1`, `channel_readable{channel="checkout"} 0`)
		w.Put(catalog.Index, "[")
		time.Sleep(10 * time.Second)
		wantMetricLines(t, scrape(t, e), `nacos_up 1`, `channel_readable{channel="bluegreen.index"} 0`)
	})
}

// backendWithoutReports never answers a read of the reports.
type backendWithoutReports struct{ store.Backend }

func (backendWithoutReports) Agents(ctx context.Context) ([]sdk.Report, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

func TestSlowNacosIsNotDown(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		e, err := New(backendWithoutReports{w})
		if err != nil {
			t.Fatal(err)
		}
		wantMetricLines(t, scrape(t, e), `nacos_up 1`, `reports_readable 0`, `channel_readable{channel="checkout"} 1`, `channel_revision{channel="checkout"} 1`)
	})
}

func TestEveryMetricIsDocumented(t *testing.T) {
	e, err := New(store.NewMemory())
	if err != nil {
		t.Fatal(err)
	}
	metertest.CheckDocumented(t, e, "../../../../docs/metrics.md", "Channels and releases")
}

// The counter never decreases when processes stop, start or report late.
func TestRequestCounterNeverDecreases(t *testing.T) {
	now, tl := time.Unix(0, 0), newRequestCounter()
	said := func(boot string, n int64) sdk.Report {
		return sdk.Report{Identity: sdk.Identity{Boot: boot}, Channels: []sdk.ChannelReport{{Channel: "a", Starts: sdk.PerColor[int64]{Blue: n}}}}
	}
	for i, step := range []struct {
		after   time.Duration
		reports []sdk.Report
		want    int64
	}{
		{0, []sdk.Report{said("x", 10), said("y", 5)}, 15},
		{time.Second, []sdk.Report{said("x", 12)}, 17},
		{time.Second, []sdk.Report{said("x", 12), said("y", 7)}, 19},           // reports again
		{2 * time.Hour, []sdk.Report{{Identity: sdk.Identity{Boot: "x"}}}, 19}, // the channel was idle
		{2 * time.Hour, []sdk.Report{said("x", 13), said("z", 1)}, 21},         // a new process
		{time.Second, []sdk.Report{said("x", 11)}, 21},                         // an old report
		{time.Second, []sdk.Report{said("x", 14)}, 22},
	} {
		now = now.Add(step.after)
		tl.addReports(new(metricList), step.reports, now)
		if got := tl.total[channelColor{"a", sdk.Blue}]; got != step.want {
			t.Errorf("step %d: %d, want %d", i+1, got, step.want)
		}
	}
	if len(tl.processes) != 2 {
		t.Errorf("%s are remembered, want x and z", fmt.Sprint(tl.processes))
	}
}
