package world

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
)

// The values of [Story.Entry].
const (
	entryOutside = "outside" // gateways decide the requests
	entryInside  = "inside"  // the processes of order decide them, and pass them to the other colour
)

// reloadTime is how long the balancer takes at most to follow the rules.
const reloadTime = time.Second

// entryService returns the service that gets the requests of users.
func (s *Story) entryService() string {
	if s.Entry == entryInside {
		return allServices[0]
	}
	return gateway
}

// balancer is a load balancer with health checks. It selects colours like deploy/edge/nginx-entry.sh.
type balancer struct {
	world      *world
	avoided    sdk.Color // the last colour that was drained in this release
	reloadedAt time.Time
	turn       int
	wasReady   map[*process]bool
}

// pick returns the process for the next request, or nil.
func (b *balancer) pick() *process {
	b.followRules()
	hosts := slices.DeleteFunc(b.world.fleet.find(b.world.entryService()), func(h *host) bool {
		return h.color == b.avoided && h.color != sdk.Neutral
	})
	if len(hosts) == 0 {
		return nil
	}
	b.turn++
	p := hosts[b.turn%len(hosts)].process.Load()
	if !p.isServing() || !b.hasBeenReady(p) {
		return nil
	}
	return p
}

// hasBeenReady reports whether a process has passed its readiness probe. It then gets requests until its port closes.
func (b *balancer) hasBeenReady(p *process) bool {
	if !b.wasReady[p] {
		b.wasReady[p], _ = health.Ready(p.Client())
	}
	return b.wasReady[p]
}

func (b *balancer) followRules() {
	if time.Since(b.reloadedAt) < reloadTime {
		return
	}
	b.reloadedAt = time.Now()
	rules := b.world.rules.Load()
	if drained := rules.DrainedColor(); drained != sdk.Neutral || !rules.IsActive() {
		b.avoided = drained
	}
}

// sendRequests sends requests through the balancer until ctx ends. rateNow returns their number a second.
func (w *world) sendRequests(ctx context.Context, rateNow func() float64, isExport bool) {
	b := balancer{world: w, wasReady: map[*process]bool{}}
	transport := newTransport(w.network.Dial)
	for ctx.Err() == nil {
		rate := rateNow()
		if rate <= 0 {
			pause.For(ctx, time.Second)
			continue
		}
		pause.For(ctx, w.random.between(0, time.Duration(2*float64(time.Second)/rate)))
		if p := b.pick(); p != nil {
			r := &request{isExport: isExport, isHard: w.random.happens(w.Hard)}
			r.isTooHard = r.isHard && w.random.happens(hardErrors)
			w.tasks.Go(func() { w.judge.onResponse(r, p.sendRequest(transport, r)) })
		}
	}
}

// sendRequest sends a user's request to the process, and reports whether it has succeeded.
func (p *process) sendRequest(transport http.RoundTripper, r *request) bool {
	c := &call{request: r, service: p.host.service}
	c.hasLostNacos.Store(p.world.judge.isCutOff(p)) // an entry that passes the request on runs no code for it
	c.receiver.Store(p)
	ctx, cancel := p.world.clientContext()
	defer cancel()
	isSuccess := p.send(ctx, c, httpCaller(transport, p.host.address()), requestTimeout)
	r.hasClientLeft = !isSuccess && ctx.Err() != nil
	return isSuccess
}
