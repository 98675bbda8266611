package world

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	gateway = "gateway"

	callTimeout    = 3 * time.Second
	requestTimeout = 5 * time.Second
)

var allServices = []string{"order", "stock", "pay"}

func (s *Story) services() []string  { return allServices[:s.Services] }
func (s *Story) lastService() string { return allServices[s.Services-1] }

// calleesOf returns the services that a service calls, side by side.
func (s *Story) calleesOf(service string) []string {
	var callees []string
	switch service {
	case gateway:
		callees = []string{"order", "pay"}
	case "order":
		callees = []string{"stock"}
	}
	return slices.DeleteFunc(callees, func(name string) bool { return !slices.Contains(s.services(), name) })
}

// request is the judge's record of a user's request.
type request struct {
	isHarmed     atomic.Bool
	hasLostNacos atomic.Bool // it has passed a process that was cut off

	// The lock of the judge guards these fields.
	first      *process // in the channel
	firstCode  string
	hasCrossed bool
}

// call is the judge's record of one call in a request.
type call struct {
	*request
	service    string
	receiver   atomic.Pointer[process]
	executions atomic.Int64
}

type callKey struct{}

func withCall(ctx context.Context, c *call) context.Context {
	return context.WithValue(ctx, callKey{}, c)
}
func callOf(ctx context.Context) *call { return ctx.Value(callKey{}).(*call) }

// sendRequests sends requests to the gateways, like a load balancer with health checks.
func (w *world) sendRequests(ctx context.Context) {
	for n := 0; ctx.Err() == nil; n++ {
		rate := w.Rate
		if w.RateAt != nil {
			rate = w.RateAt(w.elapsed())
		}
		if rate <= 0 {
			pause.For(ctx, time.Second)
			continue
		}
		pause.For(ctx, w.random.between(0, time.Duration(2*float64(time.Second)/rate)))
		gateways := w.fleet.find(gateway)
		p := gateways[n%len(gateways)].process.Load()
		if !p.isServing() || p.Client().Rules().Origin() == sdk.NotLoaded {
			continue
		}
		w.tasks.Go(func() {
			w.judge.onResponse(p.send(context.Background(), &call{request: &request{}, service: gateway}, p.deliver, requestTimeout))
		})
	}
}

// send makes a call, and reports whether it has succeeded.
func (p *process) send(ctx context.Context, c *call, roundTrip func(*http.Request) (*http.Response, error), timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(withCall(ctx, c), timeout)
	defer cancel()
	r := http.Request{Method: http.MethodGet, URL: &url.URL{Scheme: "http", Host: c.service, Path: "/" + c.service}, Header: http.Header{}}
	res, err := roundTrip(r.WithContext(ctx))
	if err == nil {
		err = res.Body.Close()
	}
	p.world.judge.onCallEnd(p, c, err)
	return err == nil && res.StatusCode == http.StatusOK
}

// handleCall is the HTTP handler of all services.
func (p *process) handleCall(out http.ResponseWriter, in *http.Request) {
	ctx := in.Context()
	c := callOf(ctx)
	c.executions.Add(1)
	if status := p.work("call", c.request); status != http.StatusOK {
		out.WriteHeader(status)
		return
	}
	for _, f := range p.onCall {
		f(ctx)
	}
	var calls sync.WaitGroup
	var hasFailed atomic.Bool
	for i, service := range slices.Backward(p.world.calleesOf(p.host.service)) {
		send := func() {
			if !p.send(ctx, &call{request: c.request, service: service}, p.transport.RoundTrip, callTimeout) {
				hasFailed.Store(true)
			}
		}
		if i == 0 {
			send()
		} else {
			calls.Go(send)
		}
	}
	if calls.Wait(); hasFailed.Load() {
		out.WriteHeader(http.StatusBadGateway)
	}
}
