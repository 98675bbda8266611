package tracing

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithPeers is for package bghttp. It connects the middleware with the other colour of its service.
// Programs use bghttp.AsEntry and bghttp.WithAssets.
func WithPeers(peers *hop.Config) MiddlewareOption {
	return middlewareOption(func(c *middlewareConfig) { c.peers = peers })
}

// serveEntry decides a request as a process outside the channel would, and serves it on that colour.
func (h *handler) serveEntry(w http.ResponseWriter, r *http.Request, rules *sdk.Rules, v visitor) {
	t, own := h.tracer, h.tracer.client.Identity()
	if h.config.peers.Balanced().Err() != nil && r.Header["Upgrade"] == nil {
		w.Header().Set("Connection", "close") // a balancer of connections keeps those that it has
	}
	ch := rules.ActiveChannel(own.Service)
	if ch == nil || own.Color == sdk.Neutral {
		decided, trail := h.beginRequest(r, v, false)
		h.serve(w, r, decided, trail, false)
		return
	}
	t.recordRequestWithoutDecision(rules)
	request := h.describeRequest(rules, r, v)
	n, stripped := h.decideEntry(rules, r, request), h.withoutDecisions(r)
	if d, _ := sdk.Find(n.trail.Decisions(), ch.Name); d.Color != own.Color {
		connectCopy(r, stripped)
		result := h.forward(w, stripped, ch, &n.trail, userOf(ch, request))
		if t.countForwarded(stripped.Context(), ch, &n.trail, result); result.IsSent {
			finishForwarded(w, result)
			return
		}
		if ch.WhenEmpty == sdk.Fail && !result.IsOutsideRelease && t.client.HasConverged(ch.Name) {
			http.Error(w, http.StatusText(http.StatusServiceUnavailable), http.StatusServiceUnavailable)
			return
		}
		t.counters.Crossing(ch.Name, sdk.Corrected)
		n.trail.setInitialState(withColor(n.trail.Decisions(), ch, own.Color), "")
	}
	n.trail.mayHaveBypassedRouting = true
	ctx, trail := t.attachTrail(stripped.Context(), n)
	hasFailed := true // stays if the handler panics
	defer func() {
		result := resultOfAttempt(hasFailed && !trail.response.hasLostClient(), trail.response.status)
		if !result.Failed && trail.response.fate == cut { // in a hop, that is a broken connection
			result = Result{Failed: true, IsCut: true, Cause: outcome.Incomplete}
		}
		trail.CountAttempt(ctx, sdk.Decision{Channel: ch.Name, Color: own.Color}, own.Service, result, nil)
	}()
	h.serve(w, r, stripped.WithContext(ctx), trail, h.isAsset(r))
	// A client that gives up counts as it does for a forwarded request, so that the colours are comparable.
	hasFailed = trail.response.status >= http.StatusInternalServerError || ctx.Err() != nil && !trail.isStream.Load()
}

// decideEntry returns a trail that no context has yet.
func (h *handler) decideEntry(rules *sdk.Rules, r *http.Request, request rootRequest) *trailContext {
	t := h.tracer
	request.Seed = t.traces.drawSeed(r)
	lane := t.selectLane(rules, request.Request)
	if h.isTrusted(r) {
		c := h.readDecisions(r)
		text := cmp.Or(c.text, c.baggageText)
		if carried, _, ok := t.parseIncomingDecisions(r.Context(), c.carrier, text, nil); ok {
			request.Carried, request.Seed, lane = carried.Carried, cmp.Or(carried.Seed, request.Seed), LaneOf(text)
		}
	}
	return t.decideRoot(rules, sdk.Caller{}, lane, request)
}

// withColor returns a copy of the decisions with another colour for a channel.
func withColor(ds []sdk.Decision, ch *sdk.Channel, color sdk.Color) []sdk.Decision {
	ds = slices.DeleteFunc(slices.Clone(ds), func(d sdk.Decision) bool { return d.Channel == ch.Name })
	return append(ds, sdk.Decision{Channel: ch.Name, Color: color, From: color, Reason: sdk.Arrived, Revision: ch.Revision})
}

func userOf(ch *sdk.Channel, request rootRequest) hop.User {
	u := hop.User{Visitor: request.Visitor, IsNew: request.isNewVisitor}
	if ch.Key != "" && request.Attributes != nil {
		u.Key, _ = request.Attributes(ch.Key)
	}
	return u
}

// forward passes a request to the other colour.
func (h *handler) forward(w http.ResponseWriter, r *http.Request, ch *sdk.Channel, trail *Trail, user hop.User) hop.Result {
	t, own, peers := h.tracer, h.tracer.client.Identity(), h.config.peers
	defer t.client.Activity().TrackPath("", r.Method, h.pathOf(r), nil).End()
	if ch.StageOf(own.Color) == sdk.Out { // the certificate must wait until the balancer has dropped this process
		counter := t.client.Activity().Counter(ch.Name)
		if isStray := counter.BeginDecision(sdk.Decision{Color: own.Color, Revision: ch.Revision}); isStray {
			defer counter.EndStray(own.Color)
		} else {
			defer counter.End(own.Color)
		}
	}
	d := hop.Delivery{Ticket: hop.Ticket{Decisions: trail.Text()}, Peers: peers.Peers(), User: user, Entry: peers}
	w, upgraded := t.trackUpgrade(w, r)
	defer upgraded.endHandler()
	return peers.Link.Forward(r.Context(), w, r, d)
}

// finishForwarded tells the client if the peer has not answered completely.
func finishForwarded(w http.ResponseWriter, result hop.Result) {
	if result.IsCutOff {
		hop.Abort()
	}
	if result.Status == 0 {
		http.Error(w, http.StatusText(http.StatusBadGateway), http.StatusBadGateway)
	}
}

// countForwarded counts a hop and the decisions of its request. A failure of the hop itself says nothing about
// the other colour. A client that gives up before the answer does, because the handler may hang.
func (t *Tracer) countForwarded(ctx context.Context, ch *sdk.Channel, trail *Trail, result hop.Result) {
	own, hasGivenUp := t.client.Identity(), result.IsSent && result.Status == 0 && ctx.Err() != nil
	hasFailed := result.HasPeerFailed || hasGivenUp || result.Status >= http.StatusInternalServerError
	if hasFailed || result.Status != 0 {
		trail.CountAttempt(ctx, sdk.Decision{Channel: ch.Name, Color: own.Color.Other()}, own.Service, resultOfAttempt(hasFailed, result.Status), ctx.Err())
	}
	if !result.IsSent {
		return
	}
	t.recordDecisions(ctx, trail)
	for _, d := range trail.Decisions() {
		if d.Reason == sdk.ByShare {
			t.client.Activity().Counter(d.Channel).Drew(d.Color)
		}
	}
}
