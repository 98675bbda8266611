package tracing

import (
	"context"
	"math"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Processes learn of the beginning and the end of a release at different times.
const (
	// maxHopRulesWait is how long a hop waits for the rules by which its sender has decided.
	maxHopRulesWait = time.Second
	// hopGracePeriod is how long a process accepts hops after a release.
	hopGracePeriod = time.Minute
)

// hopWindow is the time in which a process accepts hops.
type hopWindow struct {
	client   *sdk.Client
	closesAt atomic.Int64 // in Unix seconds
}

// followReleases returns the window of a process, and resets the link after each release.
func followReleases(client *sdk.Client, link *hop.Link) *hopWindow {
	w := &hopWindow{client: client}
	update := func(rules *sdk.Rules) {
		if rules.ActiveChannel(client.Identity().Service) != nil {
			w.closesAt.Store(math.MaxInt64)
		} else if w.closesAt.CompareAndSwap(math.MaxInt64, time.Now().Add(hopGracePeriod).Unix()) {
			link.Reset()
		}
	}
	update(client.Rules())
	client.Subscribe(update) // ends with the client
	return w
}

// mayBeInRelease is also true in a process that could not read the rules.
func (w *hopWindow) mayBeInRelease() bool {
	rules := w.client.Rules()
	return rules.ActiveChannel(w.client.Identity().Service) != nil || rules.Origin() != sdk.FromSource
}

func (w *hopWindow) admits(ctx context.Context, ticket hop.Ticket) bool {
	if w.mayBeInRelease() || time.Now().Unix() < w.closesAt.Load() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, maxHopRulesWait)
	defer cancel()
	_, _, ds, _ := Parse(ticket.Decisions, nil) // an invalid text has no decisions
	for i := range ds {
		if channel, revision, isNewer := w.client.Rules().Newer(ds[i : i+1]); isNewer {
			w.client.Refresh(channel, revision)
			w.client.WaitFor(ctx, channel, revision)
		}
	}
	return w.mayBeInRelease()
}

// serveHop serves a request that a peer has decided. It never passes the request on.
func (h *handler) serveHop(w http.ResponseWriter, original *http.Request) {
	window := h.config.hopWindow
	r, ticket := h.config.peers.Link.Accept(w, original, func(t hop.Ticket) bool { return window.admits(original.Context(), t) })
	if r == nil {
		return
	}
	if !window.mayBeInRelease() && r.Header["Upgrade"] == nil {
		w.Header().Set("Connection", "close") // on a new connection, the peer asks before it sends a body
	}
	ctx, trail := h.tracer.beginInboundRequest(r.Context(), incomingDecisions{text: ticket.Decisions, carrier: carrierOwn})
	if trail != nil {
		trail.isRoot = true // the gate health compares it with the requests that the peer serves itself
	}
	*r = *r.WithContext(ctx) // r is already a copy
	h.serve(w, original, r, trail, !ticket.IsLookup && h.isAsset(r))
}
