package tracing

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/hop"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithPeers is for package bghttp. It connects the middleware with the other colour of its service.
// Programs use bghttp.AsEntry and bghttp.WithAssets.
func WithPeers(peers *hop.Config) MiddlewareOption {
	return middlewareOption(func(c *middlewareConfig) { c.peers = peers })
}

// streamGracePeriod is how long a process that leaves its load balancer still carries the WebSockets and
// event streams of the other colour. Their handlers do not know of its drain.
const streamGracePeriod = 10 * time.Second

// serveEntry decides a request as a process outside the channel would, and serves it on that colour.
func (h *handler) serveEntry(w http.ResponseWriter, r *http.Request, rules *sdk.Rules, v visitor) {
	t, own := h.tracer, h.tracer.client.Identity()
	if h.config.peers.Balanced().Err() != nil && r.Header["Upgrade"] == nil {
		w.Header().Set("Connection", "close") // a balancer of connections keeps those that it has
	}
	ch := rules.ActiveChannel(own.Service)
	if ch == nil || own.Color == sdk.Neutral {
		r, trail := h.beginRequest(r, v, false)
		h.serve(w, r, trail, false)
		return
	}
	t.recordRequestWithoutDecision(rules)
	r, n := h.decideEntry(rules, r, v)
	if d, _ := sdk.Find(n.trail.Decisions(), ch.Name); d.Color != own.Color {
		if h.forward(w, r, ch, &n.trail) {
			t.countForwarded(r.Context(), &n.trail)
			return
		}
		if ch.WhenEmpty == sdk.Fail && t.client.HasConverged(ch.Name) {
			http.Error(w, http.StatusText(http.StatusServiceUnavailable), http.StatusServiceUnavailable)
			return
		}
		t.counters.Crossing(ch.Name, sdk.Corrected)
		n.trail.setInitialState(withColor(n.trail.Decisions(), ch, own.Color), "")
	}
	n.trail.mayHaveBypassedRouting = true
	ctx, trail := t.attachTrail(r.Context(), n)
	hasFailed := true // stays if the handler panics
	defer func() { t.countAttempt(trail, ch.Name, own.Service, own.Color, hasFailed) }()
	h.serve(w, r.WithContext(ctx), trail, h.isAsset(r))
	// A client that gives up counts as it does for a forwarded request, so that the colours are comparable.
	hasFailed = trail.status >= http.StatusInternalServerError || ctx.Err() != nil && !trail.isStream.Load()
}

// decideEntry returns the request without carried decisions, and a trail that no context has yet.
func (h *handler) decideEntry(rules *sdk.Rules, r *http.Request, v visitor) (*http.Request, *trailContext) {
	t, request := h.tracer, h.describeRequest(rules, r, v)
	request.Seed = seedFromContext(r.Context())
	lane := t.selectLane(rules, request.Request)
	if h.isTrusted(r) {
		c := h.readDecisions(r)
		text := cmp.Or(c.text, c.baggageText)
		if carried, _, ok := t.parseIncomingDecisions(r.Context(), c.carrier, text, nil); ok {
			request.Carried, request.Seed, lane = carried.Carried, cmp.Or(carried.Seed, request.Seed), LaneOf(text)
		}
	}
	return h.withoutDecisions(r), t.decideRoot(rules, sdk.Caller{}, lane, request)
}

// withColor returns a copy of the decisions with another colour for a channel.
func withColor(ds []sdk.Decision, ch *sdk.Channel, color sdk.Color) []sdk.Decision {
	ds = slices.DeleteFunc(slices.Clone(ds), func(d sdk.Decision) bool { return d.Channel == ch.Name })
	return append(ds, sdk.Decision{Channel: ch.Name, Color: color, From: color, Reason: sdk.Arrived, Revision: ch.Revision})
}

// forward passes a request to the other colour. It returns false if no process there takes it.
func (h *handler) forward(w http.ResponseWriter, r *http.Request, ch *sdk.Channel, trail *Trail) bool {
	t, own, peers := h.tracer, h.tracer.client.Identity(), h.config.peers
	defer t.client.Activity().Track("", r.URL.Path).End()
	if ch.StageOf(own.Color) == sdk.Out { // the certificate must wait until the balancer has dropped this process
		counter := t.client.Activity().Counter(ch.Name)
		if isStray := counter.BeginDecision(sdk.Decision{Color: own.Color, Revision: ch.Revision}); isStray {
			defer counter.EndStray(own.Color)
		} else {
			defer counter.End(own.Color)
		}
	}
	if r.Header["Upgrade"] != nil {
		w = hijackTracker{w, t}
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	status := http.StatusBadGateway
	defer func() {
		t.countAttempt(trail, ch.Name, own.Service, own.Color.Other(), status >= http.StatusInternalServerError)
	}()
	err := peers.Link.Forward(w, r.WithContext(ctx), hop.Ticket{Decisions: trail.Text()}, peers.Peers(), func(res *http.Response) error {
		status = res.StatusCode
		if status == http.StatusSwitchingProtocols || strings.HasPrefix(res.Header.Get("Content-Type"), "text/event-stream") {
			stop := context.AfterFunc(peers.Balanced(), func() { pause.For(ctx, streamGracePeriod); cancel() })
			context.AfterFunc(ctx, func() { stop() })
		}
		return nil
	})
	if errors.Is(err, hop.ErrNoPeer) {
		return false
	}
	if err != nil {
		http.Error(w, http.StatusText(http.StatusBadGateway), http.StatusBadGateway)
	}
	return true
}

// countForwarded counts the decisions of a request that a peer has served. The peer counts its result.
func (t *Tracer) countForwarded(ctx context.Context, trail *Trail) {
	t.recordDecisions(ctx, trail)
	for _, d := range trail.Decisions() {
		if d.Reason == sdk.ByShare {
			t.client.Activity().Counter(d.Channel).Drew(d.Color)
		}
	}
}

// countAttempt lets the gate health and the brake see a service that hangs or crashes, and so reports nothing.
func (t *Tracer) countAttempt(trail *Trail, channel, service string, color sdk.Color, hasFailed bool) {
	if counts := t.counters.outcomes.Channel(channel); counts != nil && !trail.isTester() {
		counts.Count(outcome.Key{Kind: outcome.Attempt, Color: outcome.Color(color), Name: service}, uint32(trail.seed), hasFailed, outcome.Untimed)
	}
}

// serveHop serves a request that a peer has decided. It never passes the request on.
func (h *handler) serveHop(w http.ResponseWriter, r *http.Request) {
	r, ticket := h.config.peers.Link.Accept(w, r)
	if r == nil {
		return
	}
	ctx, trail := h.tracer.beginInboundRequest(r.Context(), incomingDecisions{text: ticket.Decisions, carrier: carrierOwn})
	if trail != nil {
		trail.isRoot = true // the gate health compares it with the requests that the peer serves itself
	}
	h.serve(w, r.WithContext(ctx), trail, !ticket.IsLookup && h.isAsset(r))
}
