package world

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// hintsPath is an operation of stock that always fails hintsErrors percent of its calls.
	hintsPath   = "/hints"
	hintsErrors = 30

	// hardHeader marks the hard requests for a gray rule. Of these, hardErrors percent fail in each attempt.
	hardHeader = "Hard"
	hardErrors = 30

	cacheHits     = 90 // percent of the requests that are not hard
	maxAttempts   = 3
	floodCalls    = 12
	tripPercent   = 10
	calleePercent = 10 // of the requests call each of [Story.Callees]

	// crashDelay is how long a crashed callee stays down, in addition to the usual time of a start.
	crashDelay = 8 * time.Second
)

// handleInNeighborhood is the code of a service after its own work has succeeded. It returns an HTTP status.
func (p *process) handleInNeighborhood(ctx context.Context, c *call) int {
	w := p.world
	var isSuccess bool
	switch service := p.host.service; {
	case w.otherTeam.fails(p):
		isSuccess = false
	case service == gateway:
		isSuccess = p.callNeighbor(ctx, &call{request: c.request, service: callerService})
	case service == callerService:
		if w.Change == changeJoins {
			p.callNeighbor(ctx, &call{request: c.request, service: calleeService, path: hintsPath})
		}
		isSuccess = p.callNeighbor(ctx, &call{request: c.request, service: changedService})
	case service == changedService:
		isSuccess = p.takeOrder(ctx, c.request)
	case service == calleeService:
		isSuccess = p.reserveStock(c)
	default:
		isSuccess = !w.random.happens(w.Errors)
	}
	if !isSuccess {
		return http.StatusInternalServerError
	}
	return http.StatusOK
}

func (p *process) callNeighbor(ctx context.Context, c *call) bool {
	return p.send(ctx, c, p.callers[c.service], callTimeout)
}

// takeOrder is the code of order. It sends its messages only after it has succeeded.
func (p *process) takeOrder(ctx context.Context, r *request) bool {
	w := p.world
	change, fault := "", w.badCode.Load().kindOn(p.host, p.version)
	if p.version == newVersion {
		change = w.Change
	}
	var optional sync.WaitGroup
	defer optional.Wait()
	if change == changeOptional || change == changeJoins {
		optional.Go(func() { p.callNeighbor(ctx, &call{request: r, service: calleeService, path: hintsPath}) })
	}
	for i := range w.Callees {
		if w.random.happens(calleePercent) {
			optional.Go(func() { p.callNeighbor(ctx, &call{request: r, service: tailName(i + 1)}) })
		}
	}
	isCached := change == changeCache && !r.isHard && w.random.happens(cacheHits)
	if !isCached && !p.callStock(ctx, r, change, fault) && fault != kindHides {
		return false
	}
	p.sendToConsumers(ctx, r, fault)
	return true
}

// callStock makes the calls that order needs for a request, and reports whether they have succeeded.
func (p *process) callStock(ctx context.Context, r *request, change, fault string) bool {
	w := p.world
	attempt := func() bool {
		c := &call{request: r, service: calleeService, fault: fault}
		isSuccess := p.callNeighbor(ctx, c)
		if c.executions.Load() == 0 && w.hasCrashedCallee.Load() || c.executor.Load().isCrashed() {
			w.judge.onHarmOfNeighbor(r) // also if the request has the old code
		}
		return isSuccess
	}
	if change == changeRetry {
		for range maxAttempts - 1 {
			if attempt() {
				return true
			}
		}
	}
	if fault != kindFloods {
		return attempt()
	}
	var calls sync.WaitGroup
	var hasFailed atomic.Bool
	for range floodCalls {
		calls.Go(func() { hasFailed.CompareAndSwap(false, !attempt()) })
	}
	calls.Wait()
	return !hasFailed.Load()
}

// isCrashed reports whether bad code of order has crashed the process, which may be nil.
func (p *process) isCrashed() bool {
	return p != nil && p.hasCrashed.Load() && p.world.hasCrashedCallee.Load()
}

// reserveStock is the code of stock.
func (p *process) reserveStock(c *call) bool {
	w := p.world
	switch {
	case c.path == hintsPath:
		return !w.random.happens(hintsErrors)
	case c.fault == kindBreaks, c.fault == kindHides:
		w.judge.onHarmOfNeighbor(c.request)
		return false
	case c.fault == kindKills, c.fault == kindTrips && w.random.happens(tripPercent):
		w.hasCrashedCallee.Store(true)
		w.tasks.Go(func() { w.raiseFor(&p.host.startBlockers, crashDelay) })
		p.crash()
		return false
	}
	return !c.isTooHard || w.HardFor != calleeService
}

// onHarmOfNeighbor counts a request whose call or message has failed in a neighbour, because of the new code.
func (j *judge) onHarmOfNeighbor(r *request) {
	if !r.isHarmed.Swap(true) {
		withLock(&j.mu, func() { j.counts.Harmed++ })
	}
}
