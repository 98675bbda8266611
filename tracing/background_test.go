package tracing_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

var (
	outsideGateway = sdk.Identity{Service: "gateway"}
	greenOrder     = sdk.Identity{Service: "order", Color: sdk.Green}
)

// drainedProcess is a process in a synctest bubble whose rules take green out.
type drainedProcess struct {
	*tracing.Tracer
	t        *testing.T
	source   *sourceWithPeers
	revision int64
}

// sourceWithPeers also has the reports of a service.
type sourceWithPeers struct {
	*sdk.MemorySource
	peers atomic.Pointer[[]sdk.Report] // nil: they cannot be read
}

func (s *sourceWithPeers) Peers(context.Context, string) ([]sdk.Report, error) {
	if peers := s.peers.Load(); peers != nil {
		return *peers, nil
	}
	return nil, errors.New("connection refused")
}

type discardingReporter struct{}

func (discardingReporter) Report(context.Context, sdk.Report) error { return nil }
func (discardingReporter) Close(context.Context) error              { return nil }

// startIdle starts a process between two releases.
func startIdle(t *testing.T, id sdk.Identity) *drainedProcess {
	t.Helper()
	rules, err := sdk.NewMemorySource(idleChannel("shop", "order"))
	if err != nil {
		t.Fatal(err)
	}
	source := &sourceWithPeers{MemorySource: rules}
	p := &drainedProcess{tracing.New(sdktest.NewClient(t, id, source, sdk.WithReporter(discardingReporter{}))), t, source, 100}
	synctest.Wait()
	return p
}

func (p *drainedProcess) publish(ch *sdk.Channel) {
	p.t.Helper()
	p.revision++
	ch.Revision, ch.Publish.At = p.revision, time.Now()
	document, err := ch.Document()
	if err != nil {
		p.t.Fatal(err)
	}
	p.source.Put(sdk.ChannelDataID(ch.Name), document)
	synctest.Wait()
}

func (p *drainedProcess) sendAllToGreen() { p.publish(activeChannel("shop", 0, "order")) }

// drainGreen withdraws the colour if the limit is above 0.
func (p *drainedProcess) drainGreen(limit time.Duration, changes ...func(*sdk.Channel)) {
	ch := activeChannel("shop", 100, "order")
	ch.Stage.Green, ch.Drains.Green = sdk.Registered, sdk.Drain{By: "ann", Since: time.Now()}
	if limit > 0 {
		ch.Drains.Green.Deadline = time.Now().Add(limit)
	}
	for _, change := range changes {
		change(ch)
	}
	p.publish(ch)
}

func (p *drainedProcess) serve(w http.ResponseWriter, upgrade string, handler http.HandlerFunc) {
	r := httptest.NewRequest(http.MethodGet, "/chat", nil)
	if upgrade != "" {
		r.Header.Set("Upgrade", upgrade)
	}
	p.Middleware()(handler).ServeHTTP(w, r)
}

// startExport starts work from a request. It runs until its context ends, or until the test calls finish.
func (p *drainedProcess) startExport(upgrade string) (work context.Context, finish func()) {
	done := make(chan struct{})
	p.serve(httptest.NewRecorder(), upgrade, func(_ http.ResponseWriter, r *http.Request) {
		p.Go(r.Context(), "export", func(ctx context.Context) {
			work = ctx
			select {
			case <-done:
			case <-ctx.Done():
			}
		})
	})
	synctest.Wait()
	return work, func() { close(done); synctest.Wait() }
}

func (p *drainedProcess) colorOfCall(ctx context.Context) sdk.Color {
	_, trail := p.StartCall(ctx, "Reserve", nil)
	d, _ := sdk.Find(trail.Decisions(), "shop")
	return d.Color
}

func (p *drainedProcess) wantOnGreen(want string) {
	p.t.Helper()
	c := p.Client().State().Channels[0]
	if got := fmt.Sprint(c.InFlight.Green, c.Tasks); got != want {
		p.t.Errorf("got %s in flight on green, want %s", got, want)
	}
}

func TestDrainWaitsForBackgroundWork(t *testing.T) {
	for name, c := range map[string]struct {
		id              sdk.Identity
		isBeforeRelease bool
		upgrade         string
	}{
		"in the channel":                       {id: greenOrder},
		"in the channel, before the release":   {id: greenOrder, isBeforeRelease: true},
		"in a gateway":                         {id: outsideGateway},
		"in a gateway, before the release":     {id: outsideGateway, isBeforeRelease: true},
		"in a gateway, started by a WebSocket": {id: outsideGateway, upgrade: "websocket"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startIdle(t, c.id)
				if !c.isBeforeRelease {
					p.sendAllToGreen()
				}
				work, finish := p.startExport(c.upgrade)
				if c.isBeforeRelease && tracing.FromContext(work) != nil {
					t.Error("got a trail between releases")
				}
				p.sendAllToGreen()
				if c.id == outsideGateway {
					p.colorOfCall(work)
				}
				p.drainGreen(0)
				time.Sleep(time.Minute)
				p.wantOnGreen("1 [export]")
				if got := p.colorOfCall(work); got != sdk.Green || work.Err() != nil {
					t.Errorf("got calls to %s and the context's error %v, want green and none", got, work.Err())
				}
				finish()
				p.wantOnGreen("0 []")
			})
		})
	}
}

func TestAbortEndsOnlyTheBackgroundWorkOfItsColour(t *testing.T) {
	for id, want := range map[sdk.Identity]error{greenOrder: sdk.ErrWithdrawn, outsideGateway: nil} {
		synctest.Test(t, func(t *testing.T) {
			p := startIdle(t, id)
			p.sendAllToGreen()
			work, finish := p.startExport("")
			defer finish()
			p.drainGreen(30 * time.Second)
			if time.Sleep(29 * time.Second); work.Err() != nil {
				t.Errorf("%s: the context has ended before the deadline", id.Service)
			}
			if time.Sleep(2 * time.Second); !errors.Is(context.Cause(work), want) {
				t.Errorf("%s: got %v, want %v", id.Service, context.Cause(work), want)
			}
		})
	}
}

func TestWorkAfterAnAbortHasItsOwnDeadline(t *testing.T) {
	for name, c := range map[string]struct {
		after      time.Duration
		isReopened bool
		want       error
	}{
		"just before the deadline": {after: 29 * time.Second, want: sdk.ErrWithdrawn},
		"long after it":            {after: time.Hour, want: sdk.ErrWithdrawn},
		"the colour returns":       {after: time.Hour, isReopened: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startIdle(t, greenOrder)
				p.drainGreen(30 * time.Second)
				time.Sleep(c.after)
				work, finish := p.startExport("")
				defer finish()
				if time.Sleep(29 * time.Second); work.Err() != nil {
					t.Errorf("after 29 s: got %v, want running work", context.Cause(work))
				}
				if c.isReopened {
					p.sendAllToGreen()
				}
				if time.Sleep(2 * time.Second); !errors.Is(context.Cause(work), c.want) {
					t.Errorf("after 31 s: got %v, want %v", context.Cause(work), c.want)
				}
				p.drainGreen(30 * time.Second)
				if time.Sleep(31 * time.Second); work.Err() == nil {
					t.Error("the work has outlasted the next abort")
				}
			})
		})
	}
}

func TestStopFinishesTheWorkOfAnOpenSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, conn := startIdle(t, greenOrder), &socket{}
		var saved atomic.Int32
		go p.serve(hijackableResponse{httptest.NewRecorder(), conn}, "websocket", func(w http.ResponseWriter, r *http.Request) {
			_, _, _ = w.(http.Hijacker).Hijack()
			defer conn.Close()
			for range 10 {
				time.Sleep(time.Second)
				p.Go(r.Context(), "save", func(ctx context.Context) {
					if pause.For(ctx, 500*time.Millisecond) {
						saved.Add(1)
					}
				})
			}
		})
		time.Sleep(2 * time.Second)
		limit, cancel := context.WithTimeout(t.Context(), 25*time.Second)
		defer cancel()
		if err := p.Client().Shutdown(limit); err != nil || saved.Load() != 10 {
			t.Errorf("got %v and %d saved messages, want no error and 10", err, saved.Load())
		}
		work, finish := p.startExport("")
		defer finish()
		if work.Err() != nil {
			t.Errorf("later work has ended with %v, although no limit has passed", context.Cause(work))
		}
	})
}

func TestStopWaitsForBackgroundWorkUntilItsLimit(t *testing.T) {
	for takes, wantErr := range map[time.Duration]string{20 * time.Second: "", time.Hour: "export"} {
		synctest.Test(t, func(t *testing.T) {
			source, _ := sdk.NewMemorySource()
			client, err := sdk.NewClient(greenOrder, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
			if err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			tracing.New(client).Go(t.Context(), "export", func(ctx context.Context) {
				pause.For(ctx, takes)
				ended <- context.Cause(ctx)
			})
			limit, cancel := context.WithTimeout(t.Context(), 25*time.Second)
			defer cancel()
			err = client.Shutdown(limit)
			if cause := <-ended; (err == nil) != (wantErr == "") || !strings.Contains(fmt.Sprint(err), wantErr) || errors.Is(cause, background.ErrStopLimit) != (wantErr != "") {
				t.Errorf("work of %v: got %v, and the end %v; want an error with %q", takes, err, cause, wantErr)
			}
		})
	}
}

func TestWorkThatNobodyHoldsLeavesADrainedColour(t *testing.T) {
	for name, c := range map[string]struct {
		id                sdk.Identity
		isHeld, isDrained bool
		want              sdk.Color
		wantNamed         bool // after a minute
	}{
		"in a gateway":      {id: outsideGateway, isDrained: true, want: sdk.Blue},
		"without a drain":   {id: outsideGateway, want: sdk.Green},
		"held":              {id: outsideGateway, isDrained: true, isHeld: true, want: sdk.Green},
		"on its own colour": {id: greenOrder, isDrained: true, want: sdk.Green, wantNamed: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startIdle(t, c.id)
				p.sendAllToGreen()
				var work context.Context
				p.serve(httptest.NewRecorder(), "", func(_ http.ResponseWriter, r *http.Request) {
					if work = tracing.Detach(r.Context()); c.isHeld {
						t.Cleanup(tracing.FromContext(work).Hold())
					}
				})
				if p.publish(activeChannel("shop", 100, "order")); c.isDrained {
					p.drainGreen(0)
				}
				if time.Sleep(9 * time.Second); p.colorOfCall(work) != sdk.Green {
					t.Error("the work has moved after 9 s")
				}
				if time.Sleep(time.Second); p.colorOfCall(work) != c.want {
					t.Errorf("after 10 s: got calls to %s, want %s", p.colorOfCall(work), c.want)
				}
				time.Sleep(time.Minute)
				p.colorOfCall(work)
				if got := fmt.Sprintf("%s", p.Client().State().Sections[background.LateCallSection]); strings.Contains(got, "Reserve") != c.wantNamed {
					t.Errorf("got the late call %s, want its target: %t", got, c.wantNamed)
				}
			})
		})
	}
}

func TestOnlyWithdrawnCodeLosesItsSockets(t *testing.T) {
	for name, c := range map[string]struct {
		id                    sdk.Identity
		limit                 time.Duration
		isReopened            bool
		wantClosed, wantNamed bool
	}{
		"an abort":            {id: greenOrder, limit: time.Minute, wantClosed: true, wantNamed: true},
		"an ordinary drain":   {id: greenOrder, wantNamed: true},
		"the colour returns":  {id: greenOrder, limit: time.Minute, isReopened: true, wantNamed: true},
		"the other colour":    {id: sdk.Identity{Service: "order", Color: sdk.Blue}, limit: time.Minute},
		"outside the channel": {id: sdk.Identity{Service: "gateway", Color: sdk.Green}, limit: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startIdle(t, c.id)
				left, served := &socket{}, &socket{}
				defer func() { _, _ = left.Close(), served.Close() }()
				for s, stays := range map[*socket]time.Duration{left: 0, served: time.Minute} {
					go p.serve(hijackableResponse{httptest.NewRecorder(), s}, "websocket", func(w http.ResponseWriter, _ *http.Request) {
						_, _, _ = w.(http.Hijacker).Hijack()
						time.Sleep(stays)
					})
				}
				synctest.Wait()
				p.drainGreen(c.limit)
				time.Sleep(9 * time.Second)
				if got := fmt.Sprintf("%s", p.Client().State().Sections[background.SocketsSection]); left.closed.Load() || (got == `[{"count":1,"paths":["/chat"]}]`) != c.wantNamed {
					t.Errorf("after 9 s: got %s and closed %t, want an open socket, named %t", got, left.closed.Load(), c.wantNamed)
				}
				if c.isReopened {
					p.sendAllToGreen()
				}
				if time.Sleep(2 * time.Second); left.closed.Load() != c.wantClosed || served.closed.Load() {
					t.Errorf("after 11 s: got closed %t, and %t with a running handler; want %t and false", left.closed.Load(), served.closed.Load(), c.wantClosed)
				}
				if time.Sleep(time.Minute); served.closed.Load() != c.wantClosed {
					t.Errorf("after its handler has returned: got closed %t, want %t", served.closed.Load(), c.wantClosed)
				}
			})
		})
	}
}

func TestWithdrawnCodeKeepsItsSocketsWhileTheOtherColourIsDown(t *testing.T) {
	blue := sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Blue}}
	leaving := sdk.Report{Identity: blue.Identity, Leaving: true}
	unchanged := func(*sdk.Channel) {}
	for name, c := range map[string]struct {
		change        func(*sdk.Channel)
		others        []sdk.Report
		isOwnUnlisted bool
		wantKept      bool
	}{
		"blue has no process":      {change: unchanged, wantKept: true},
		"its last process stops":   {change: unchanged, others: []sdk.Report{leaving}, wantKept: true},
		"blue runs":                {change: unchanged, others: []sdk.Report{leaving, blue}},
		"Nacos has just restarted": {change: unchanged, isOwnUnlisted: true},
		"calls must not cross":     {change: func(ch *sdk.Channel) { ch.WhenEmpty = sdk.Fail }},
		"only green has the service": {change: func(ch *sdk.Channel) {
			ch.Lacks = &sdk.PerColor[sdk.Lack]{Blue: sdk.Lack{Services: []string{"order"}}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, conn := startIdle(t, greenOrder), &socket{}
				defer conn.Close()
				own := sdk.Report{Identity: p.Client().Identity()}
				if p.source.peers.Store(&c.others); !c.isOwnUnlisted {
					p.source.peers.Store(new(append(c.others, own)))
				}
				p.serve(hijackableResponse{httptest.NewRecorder(), conn}, "websocket", func(w http.ResponseWriter, _ *http.Request) {
					_, _, _ = w.(http.Hijacker).Hijack()
				})
				p.drainGreen(30*time.Second, c.change)
				time.Sleep(time.Minute)
				p.source.peers.Store(nil) // an outage of Nacos changes nothing
				if time.Sleep(time.Minute); conn.closed.Load() == c.wantKept {
					t.Errorf("got closed %t, want %t", conn.closed.Load(), !c.wantKept)
				}
				p.source.peers.Store(&[]sdk.Report{own, blue})
				if time.Sleep(5 * time.Second); !conn.closed.Load() {
					t.Error("the socket is open, although blue has returned")
				}
			})
		})
	}
}
