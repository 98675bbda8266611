package bluegreen_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// userSecret is in everything that the user of these tests sends.
const userSecret = "marked7secret"

// watchedProcess keeps the reports and the log of a process.
type watchedProcess struct {
	*tracing.Tracer

	mu           sync.Mutex
	reports, log bytes.Buffer
}

func (p *watchedProcess) Write(line []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.Write(line)
}

func (p *watchedProcess) Report(_ context.Context, r sdk.Report) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range r.Channels { // JSON would hide the names in these encoded fields
		history, _ := outcome.Parse(c.Outcomes) // empty before the first request
		totals, _ := outcome.ParseTotals(c.Totals)
		fmt.Fprintf(&p.reports, "%+v %+v\n", history, totals)
	}
	return json.NewEncoder(&p.reports).Encode(r)
}

func (*watchedProcess) Close(context.Context) error { return nil }

// startWatched starts a process in a release in which green has no share, and is at a stage.
func startWatched(t *testing.T, id sdk.Identity, green sdk.Stage) *watchedProcess {
	t.Helper()
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 2, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: 1}, Stage: sdk.Both(sdk.Full).With(sdk.Green, green), WhenEmpty: sdk.UseOther,
	})
	if err != nil {
		t.Fatal(err)
	}
	p := &watchedProcess{}
	client := sdktest.NewClient(t, id, source, sdk.WithReporter(p), sdk.WithLogger(slog.New(slog.NewTextHandler(p, nil))))
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.Tracer = tracing.New(client)
	recorder := census.Of(client.Process())
	recorder.Enable(true, client.Recheck)
	client.AddPart(census.Section, sdk.SectionFunc(recorder.Section))
	return p
}

// check fails the test if a report has the secret, or if the log lacks a path or has it twice.
func (p *watchedProcess) check(t *testing.T, message string, paths ...string) {
	t.Helper()
	if err := p.Report(t.Context(), p.Client().State()); err != nil {
		t.Fatal(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if before, _, isLeaked := strings.Cut(p.reports.String(), userSecret); isLeaked {
		t.Errorf("a report has the secret after %q", before[max(0, len(before)-100):])
	}
	for _, path := range paths {
		lines := slices.DeleteFunc(strings.Split(p.log.String(), "\n"), func(line string) bool {
			return !strings.Contains(line, message) || !strings.Contains(line, "path="+path+" ")
		})
		if len(lines) != 1 {
			t.Errorf("the log has %d lines %q with the path %s, want 1:\n%s", len(lines), message, path, &p.log)
		}
	}
}

func requestWithSecrets(method, path string) *http.Request {
	r := httptest.NewRequest(method, "http://"+userSecret+".example/?token="+userSecret, strings.NewReader(userSecret))
	r.URL.Path = path
	for _, name := range []string{"Authorization", "Cookie", "Referer", "X-Forwarded-For", "Baggage", "Traceparent", tracing.TargetKey} {
		r.Header.Set(name, "x="+userSecret)
	}
	r.Header.Set(tracing.Key, "#7~shop:g:1,"+userSecret+":b:1")
	r.Header.Set("User-Agent", "Zabbix")
	return r
}

// failWithSecrets takes 8 s, and then fails.
func failWithSecrets(w http.ResponseWriter, r *http.Request) {
	time.Sleep(8 * time.Second)
	tracing.FromContext(r.Context()).RecordError(errors.New("no user " + userSecret))
	http.Error(w, r.URL.String(), http.StatusInternalServerError)
}

func TestReportsHaveNothingThatAUserSends(t *testing.T) {
	const path = "/reset/" + userSecret
	mux := http.NewServeMux()
	mux.HandleFunc("/reset/{token}", failWithSecrets)
	for name, tt := range map[string]struct {
		handler          http.Handler
		running, arrived string
	}{
		"a ServeMux":          {mux, "POST /reset/{token}", "POST /reset/{token}"},
		"a wrapped ServeMux":  {bluegreen.Routes(mux), "POST", "POST /reset/{token}"},
		"a handler of a path": {http.HandlerFunc(failWithSecrets), "POST", "POST"},
		"a named route": {http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			bluegreen.Route(r.Context(), "/reset/:token")
			failWithSecrets(w, r)
		}), "POST /reset/:token", "POST /reset/:token"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startWatched(t, sdk.Identity{Service: "order", Color: sdk.Green}, sdk.Out)
				go p.Middleware(tracing.WithTrust())(tt.handler).ServeHTTP(httptest.NewRecorder(), requestWithSecrets(http.MethodPost, path))
				time.Sleep(6 * time.Second)
				if got := p.Client().State().Channels[0].Tasks; !slices.Equal(got, []string{tt.running}) {
					t.Errorf("the running request has the names %q, want %q", got, tt.running)
				}
				p.check(t, "a drain waits", path)
				time.Sleep(time.Minute)
				report := p.Client().State()
				got, _ := sdk.ReadSections[healthcheck.Arrival](&report, healthcheck.ArrivalSection)
				if want := []healthcheck.Arrival{{Request: tt.arrived, Sender: "192.0.2.1", Agent: "Zabbix"}}; !slices.Equal(got, want) {
					t.Errorf("got the arrival %v, want %v", got, want)
				}
				p.check(t, "has reached this drained colour", path)
			})
		})
	}
}

func TestExamplesOfFailuresHaveNothingThatAUserSends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startWatched(t, sdk.Identity{Service: "order", Color: sdk.Blue}, sdk.Full)
		mux := http.NewServeMux()
		mux.HandleFunc("/reset/{token}", failWithSecrets)
		const traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
		for range 20 {
			r := requestWithSecrets(http.MethodPost, "/reset/"+userSecret)
			r.Header.Set("Traceparent", "00-"+traceID+"-00f067aa0ba902b7-01")
			p.Middleware()(mux).ServeHTTP(httptest.NewRecorder(), r)
		}
		p.check(t, "")
		p.mu.Lock()
		defer p.mu.Unlock()
		if !strings.Contains(p.reports.String(), "/reset/{token}") || !strings.Contains(p.reports.String(), traceID) || !strings.Contains(p.log.String(), "no user "+userSecret) {
			t.Errorf("want the failed route and its example in a report, and its error in the log; got\n%s\n%s", &p.reports, &p.log)
		}
	})
}

func TestRedirectedPathIsNoRoute(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/reset/{token}/", failWithSecrets)
	for _, handler := range []http.Handler{mux, bluegreen.Routes(mux)} {
		synctest.Test(t, func(t *testing.T) {
			p := startWatched(t, sdk.Identity{Service: "order", Color: sdk.Green}, sdk.Out)
			for _, method := range []string{http.MethodGet, http.MethodConnect} {
				p.Middleware()(handler).ServeHTTP(httptest.NewRecorder(), requestWithSecrets(method, "/reset/"+userSecret))
				time.Sleep(time.Minute)
				p.check(t, "")
			}
		})
	}
}

type endlessAnswers struct{}

func (endlessAnswers) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(userSecret))}, nil
}

func TestCallerReportsNoPathOfAnOpenCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startWatched(t, sdk.Identity{Service: "gateway"}, sdk.Registered)
		order, err := pick.OpenFunc(p.Tracer, "order", func(deliver func([]model.Instance)) error {
			metadata := map[string]string{registry.KeyService: "order", registry.KeyColor: "green"}
			deliver([]model.Instance{{Ip: "192.0.2.2", Port: 80, Weight: 1, Enable: true, Healthy: true, Metadata: metadata}})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, _ := p.ReceiveDirect(t.Context(), "#7~shop:g:1")
		res, err := order.Transport(endlessAnswers{}).RoundTrip(requestWithSecrets(http.MethodGet, "/files/"+userSecret).WithContext(ctx))
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		time.Sleep(6 * time.Second)
		if got := p.Client().State().Channels[0].Tasks; !slices.Equal(got, []string{"call order"}) {
			t.Errorf("the open call has the names %q, want the service", got)
		}
		p.check(t, "a drain waits", "/files/"+userSecret)
	})
}

func TestRequestOfAnotherAdapterKeepsItsPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startWatched(t, sdk.Identity{Service: "order", Color: sdk.Green}, sdk.Out)
		p.Handle(nil, tracing.Operation{Name: "Reset", Path: "/" + userSecret}, func() tracing.Result {
			time.Sleep(6 * time.Second)
			p.check(t, "name=Reset", "/"+userSecret)
			return tracing.Result{}
		})
	})
}
