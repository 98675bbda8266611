package world

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	gateway = "gateway"

	callTimeout    = 3 * time.Second
	requestTimeout = 5 * time.Second
)

// The values of [Story.Protocol].
const (
	protocolHTTP = "http"
	protocolGRPC = "grpc"
)

var allServices = []string{"order", "stock", "pay"}

func (s *Story) services() []string {
	if s.hasNeighborhood() {
		return s.neighborhoodServices()
	}
	if s.Shop != nil {
		return slices.Clone(s.Shop.names)
	}
	if s.Train > 0 {
		return slices.Concat(allServices, s.tail())
	}
	return allServices[:s.Services]
}

// lastService returns the service that has the database, the consumers and the jobs.
func (s *Story) lastService() string {
	if s.Train > 0 {
		return "stock"
	}
	return s.services()[len(s.services())-1]
}

// calleesOf returns the services that a service calls, side by side.
func (s *Story) calleesOf(service string) []string {
	if s.hasNeighborhood() {
		return s.calleesInNeighborhood(service)
	}
	if s.Shop != nil {
		return s.Shop.calleesOf(service)
	}
	if s.Train > 0 {
		return s.calleesInTrain(service)
	}
	var callees []string
	switch service {
	case gateway:
		callees = []string{"order", "pay"}
	case "order":
		callees = []string{"stock"}
		if s.Entry == entryInside {
			callees = append(callees, "pay")
		}
	}
	return slices.DeleteFunc(callees, func(name string) bool { return !slices.Contains(s.services(), name) })
}

// request is the judge's record of a user's request.
type request struct {
	isExport          bool // it takes the slow route of order
	isHard, isTooHard bool // see [Story.Hard]; a request that is too hard fails
	isHarmed          atomic.Bool
	hasClientLeft     bool // set before the judge gets the response
	hasExternalCaller atomic.Bool
	hasLostNacos      atomic.Bool             // it has passed a process that was cut off
	hasLackedOwnColor atomic.Bool             // an external caller has had no instance of its colour for it
	youngestCaller    atomic.Pointer[process] // of those that have made a call for it

	// The lock of the judge guards these fields.
	first      *process // in the channel
	firstCode  string
	hasCrossed bool
}

func (r *request) recordCaller(p *process) {
	if p.isExternal() {
		r.hasExternalCaller.Store(true)
	}
	for known := r.youngestCaller.Load(); known == nil || known.startedAt.Before(p.startedAt); known = r.youngestCaller.Load() {
		r.youngestCaller.CompareAndSwap(known, p)
	}
}

// youngestCallerStart returns the present time if a caller has no SDK, because that one keeps no instances.
func (r *request) youngestCallerStart() time.Time {
	if p := r.youngestCaller.Load(); p != nil && !r.hasExternalCaller.Load() {
		return p.startedAt
	}
	return time.Now()
}

// call is the judge's record of one call in a request.
type call struct {
	*request
	service    string
	path       string // "": the usual operation of the service
	fault      string // the kind of the caller's bad code, in a neighbourhood
	id         string
	receiver   atomic.Pointer[process]
	executor   atomic.Pointer[process] // it differs from the receiver after a hop
	executions atomic.Int64
}

// takesSlowRoute reports whether the call is the slow part of an export.
func (c *call) takesSlowRoute() bool { return c.isExport && c.service == allServices[0] }

// callHeader has the ID of a call in an HTTP request. A handler copies it to its response.
const callHeader = "Call"

// findCall returns the record of a call that has begun.
func (w *world) findCall(id string) *call {
	c, _ := w.calls.Load(id)
	return c.(*call)
}

// caller makes a call in one protocol. Its error is nil if the answer comes from the code of the service.
type caller func(context.Context, *call) (isSuccess bool, err error)

// connect prepares the calls of the process.
func (p *process) connect() (err error) {
	p.callers = map[string]caller{}
	for _, service := range p.callees() {
		if p.world.Protocol == protocolHTTP {
			p.callers[service] = p.connectHTTP(service)
		} else if p.callers[service], err = p.connectGRPC(service); err != nil {
			return err
		}
	}
	return nil
}

// send makes a call, and reports whether it has succeeded.
func (p *process) send(parent context.Context, c *call, invoke caller, timeout time.Duration) bool {
	w := p.world
	c.id = strconv.FormatInt(w.callCount.Add(1), 10)
	w.calls.Store(c.id, c)
	c.recordCaller(p)
	ctx, cancel := context.WithTimeout(parent, timeout)
	defer cancel()
	isSuccess, err := invoke(ctx, c)
	switch {
	case err == nil:
	case isOver(parent) || p.hasEnded():
		err = context.Canceled
	case isOver(ctx):
		err = context.DeadlineExceeded
	default:
		err = fmt.Errorf("%w: %v", io.ErrUnexpectedEOF, err) //nolint:errorlint // the judge must not excuse the cause
	}
	if executor := c.executor.Load(); executor != nil && executor.hasCrashed.Load() {
		c.receiver.Store(executor)
	}
	w.judge.onCallEnd(p, c, err)
	return isSuccess && err == nil
}

// isOver reports whether a context has ended. It is also true at the moment of the deadline,
// when the timer of a gRPC server may fire first.
func isOver(ctx context.Context) bool {
	deadline, hasDeadline := ctx.Deadline()
	return ctx.Err() != nil || hasDeadline && !time.Now().Before(deadline)
}

// handleCall is the handler of all services. It returns an HTTP status.
func (p *process) handleCall(ctx context.Context, id string) int {
	c := p.world.findCall(id)
	c.executor.Store(p)
	c.executions.Add(1)
	if p.host.color != sdk.Neutral && !p.hasServed.Swap(true) && (!p.world.hasNeighborhood() || p.host.service == changedService) {
		p.world.reach("serve-" + p.code())
	}
	if status := p.work("call", c.request); status == statusClientLeft {
		<-ctx.Done()
		return status
	} else if status != http.StatusOK {
		return status
	}
	if p.world.hasNeighborhood() {
		return p.handleInNeighborhood(ctx, c)
	}
	for _, f := range p.onCall {
		f(ctx)
	}
	var calls sync.WaitGroup
	var hasFailed atomic.Bool
	for i, service := range slices.Backward(slices.DeleteFunc(slices.Clone(p.callees()), p.skipsCall)) {
		send := func() {
			if !p.callService(ctx, c.request, service) {
				hasFailed.Store(true)
			}
		}
		if i == 0 {
			send()
		} else {
			calls.Go(send)
		}
	}
	switch calls.Wait(); {
	case !hasFailed.Load():
		return http.StatusOK
	case ctx.Err() != nil && p.world.hasLeavingClients():
		return statusClientLeft
	}
	return http.StatusBadGateway
}
