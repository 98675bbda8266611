package tracing

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// MiddlewareOption configures [Tracer.Middleware].
type MiddlewareOption interface{ applyMiddleware(*middlewareConfig) }

type middlewareOption func(*middlewareConfig)

func (f middlewareOption) applyMiddleware(c *middlewareConfig) { f(c) }

type middlewareConfig struct {
	isTrusted      func(*http.Request) bool
	attributes     func(*http.Request) sdk.Attributes
	useTokenClaims bool
	legacyHeaders  []string // canonical header names
	visitorCookie  *http.Cookie
	peers          *hop.Config
	hopWindow      *hopWindow // only with peers
	healthChecks   healthcheck.List
}

// WithTrust accepts the decisions that requests carry. Use it only for services that cannot be
// reached from outside.
func WithTrust() MiddlewareOption {
	return WithTrustFunc(func(*http.Request) bool { return true })
}

// WithTrustFunc accepts the decisions of requests for which f returns true, for example because
// of their client certificate. f is called concurrently.
func WithTrustFunc(f func(*http.Request) bool) MiddlewareOption {
	return middlewareOption(func(c *middlewareConfig) { c.isTrusted = f })
}

// WithAttributes sets the function that returns the attributes of a request. Entry rules and the
// key of a channel use them. f is called concurrently, and only for requests that are decided
// here. The default is [RequestAttributes].
func WithAttributes(f func(*http.Request) sdk.Attributes) MiddlewareOption {
	return middlewareOption(func(c *middlewareConfig) { c.attributes = f })
}

// WithLegacyHeader names additional headers that may contain the text, such as
// "uberctx-bluegreen". The middleware reads them only from trusted requests without a header
// [Key]; the first non-empty one counts. It removes them from all other requests.
func WithLegacyHeader(names ...string) MiddlewareOption {
	return middlewareOption(func(c *middlewareConfig) {
		for _, name := range names {
			c.legacyHeaders = append(c.legacyHeaders, http.CanonicalHeaderKey(name))
		}
	})
}

// Middleware returns a function that wraps the HTTP handlers of a service. It decides each
// request at its root by the attributes of the request, and counts it as in flight while the
// handler runs. A request counts as failed if its response has a 5xx status, if its handler panics, or if the
// server cannot send the whole response. A client that leaves before the first bytes counts separately; one
// that leaves later changes nothing.
// Health checks and scrapes do not count; the variable BLUE_GREEN_HEALTH_CHECKS names more of them.
// Only options change responses. [sdk.Client.Shutdown] waits for connections that handlers
// have taken over, such as WebSockets.
//
// By default, the middleware assumes that every request comes from outside, and removes its
// decisions: the header [Key], legacy headers, and the baggage member, both in the header and in
// the request's context. Other baggage members stay. See [WithTrust].
//
// The trace ID of a request never affects its colour. Tracing middleware, such as otelhttp, may run before or
// after this one; see bgotel.SpanProcessor and bluegreen.Routes.
//
// App.ListenAndServe of package bluegreen and bghttp.ListenAndServe add this middleware, and a service calls
// one of them. Add it yourself only if a framework or your own code must start and stop the server.
func (t *Tracer) Middleware(opts ...MiddlewareOption) func(http.Handler) http.Handler {
	c := middlewareConfig{attributes: RequestAttributes}
	for _, o := range opts {
		o.applyMiddleware(&c)
	}
	t.dropInvalidOptions(&c)
	var err error
	if c.healthChecks, err = healthcheck.Of(t.client.Process()); err != nil {
		t.client.Logger().Error("bluegreen: ignoring an invalid health check", "error", err)
	}
	if c.peers != nil {
		c.hopWindow = followReleases(t.client, c.peers.Link)
	}
	t.census.AddServer(census.HTTP)
	wrap := func(next http.Handler) http.Handler {
		return &handler{tracer: t, config: c, next: next, describe: describerOf(next)}
	}
	return func(next http.Handler) http.Handler {
		if h2c := t.wrapInsideH2C(next, wrap); h2c != nil {
			return h2c
		}
		return wrap(next)
	}
}

// dropInvalidOptions logs and removes the options that cannot work.
func (t *Tracer) dropInvalidOptions(c *middlewareConfig) {
	if c.peers != nil && c.peers.Link == nil {
		t.client.Logger().Error("bluegreen: ignoring the options of package bghttp; pass them to bghttp.ListenAndServe")
		c.peers = nil
	}
	if err := c.visitorCookie.Valid(); c.visitorCookie != nil && err != nil {
		t.client.Logger().Error("bluegreen: the cookie for visitors is invalid, so visitors do not keep their version", "name", c.visitorCookie.Name, "error", err)
		c.visitorCookie = nil
	}
}

type handler struct {
	tracer   *Tracer
	config   middlewareConfig
	next     http.Handler
	describe func(method string, path sdk.TaskPath, work sdk.Decided) string
}

// ServeHTTP implements [http.Handler].
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isH2CConnection(r) {
		h.next.ServeHTTP((&response{writer: w, onHijack: h.tracer.reportHiddenH2C}).withInterfaces(), r)
		return
	}
	h.tracer.Wait(r.Context())
	h.tracer.lostContexts.Plain.Cover(r.Context())
	switch {
	case h.config.peers != nil && hop.IsHop(r):
		h.serveHop(w, r)
	case h.config.healthChecks.Matches(r):
		h.serveProbe(w, r)
	default:
		h.serveClient(w, r)
	}
}

// serveProbe gives a health check decisions for its own calls, but counts it nowhere.
func (h *handler) serveProbe(w http.ResponseWriter, r *http.Request) {
	outer := FromContext(r.Context())
	decided, trail := h.beginRequest(r, visitor{}, true)
	if trail != outer {
		trail.isProbe = true
	}
	defer connectCopy(r, decided).finish(w)
	h.next.ServeHTTP(w, decided)
}

// serveClient serves a request that no other process of the service has passed on.
func (h *handler) serveClient(w http.ResponseWriter, r *http.Request) {
	rules := h.tracer.client.Rules()
	v := h.identifyVisitor(rules, r)
	isArrival := h.recordArrival(r)
	var withCookie *response
	if v.isNew {
		withCookie = h.cookieWriter(w, r, v)
		w = withCookie.withInterfaces()
	}
	if p := h.config.peers; p != nil && p.IsEntry {
		h.serveEntry(w, r, rules, v)
	} else {
		decided, trail := h.beginRequest(r, v, false)
		h.checkRouting(w, r, trail)
		h.tracer.census.CountCall(census.HTTP, "", "", func() string { return r.RemoteAddr })
		h.serve(w, r, decided, trail, h.isAsset(r))
		if isArrival && trail.Route() != "" { // most routers tell the route only to the handler
			h.keepArrival(r, requestName(r.Method, trail.Route()))
		}
	}
	if v.isNew {
		withCookie.begin(http.StatusOK) // the handler may have written nothing
	}
}

// serve runs the wrapped handler with r, and counts the request. triesOtherColor applies after status 404.
func (h *handler) serve(w http.ResponseWriter, original, r *http.Request, trail *Trail, triesOtherColor bool) {
	defer connectCopy(original, r).finish(w)
	h.tracer.counters.outcomes.ReceivedRequests.Add(1)
	isRecorded := trail.claimResponse(w, r)
	if isRecorded {
		w = trail.response.withInterfaces()
	}
	w, upgraded := h.tracer.trackUpgrade(w, r)
	defer upgraded.endHandler()
	isCutOff, method := false, r.Method // the handler may change the request
	h.tracer.handle(trail, Operation{IsStream: isWebSocket(r)}, method, h.pathOf(r), func() (result Result) {
		defer trail.setRouteFromPattern(r)
		hasPanicked := true // until the handler returns
		defer func() {
			if hasPanicked || isRecorded && trail.response.status >= http.StatusBadRequest {
				trail.recordCallerTrace(r)
			}
			if hasPanicked && isRecorded && trail.response.mayAbort() && isAbort(recover()) {
				isCutOff, result = true, trail.response.resultOfAbort()
			}
		}()
		if triesOtherColor && trail != nil {
			isCutOff = h.serveAsset(w, r, trail)
		} else {
			h.next.ServeHTTP(w, r)
		}
		hasPanicked = false
		switch {
		case !isRecorded:
			return Result{}
		case isCutOff:
			return resultOfStatus(trail.response.status)
		}
		return trail.response.result(method)
	})
	h.tracer.census.CountRoute(r.Pattern)
	if isCutOff { // outside of Handle, because the handler has not failed
		hop.Abort()
	}
}

// isAbort reports whether a recovered value is [http.ErrAbortHandler]. It continues each other panic.
func isAbort(recovered any) bool {
	if recovered != nil && recovered != http.ErrAbortHandler { //nolint:errorlint // net/http compares it so
		panic(recovered) //nolint:forbidigo // the handler's own panic, which keeps its stack
	}
	return recovered != nil
}

func (h *handler) isTrusted(r *http.Request) bool {
	return h.config.isTrusted != nil && h.config.isTrusted(r)
}

// beginRequest returns the request for the wrapped handler, and its trail, if there is one.
func (h *handler) beginRequest(r *http.Request, v visitor, isProbe bool) (*http.Request, *Trail) {
	if !h.isTrusted(r) {
		r = h.withoutDecisions(r)
		if !isProbe { // an entry, which should have the lists before a release asks for them
			h.tracer.listDemand.Raise()
		}
	} else if FromContext(r.Context()) == nil {
		if ctx, trail := h.tracer.beginInboundRequest(r.Context(), h.readDecisions(r)); trail != nil {
			return r.WithContext(ctx), trail
		}
	}
	rules := h.tracer.client.Rules()
	if !isProbe {
		h.tracer.recordRequestWithoutDecision(rules)
	}
	if trail := FromContext(r.Context()); trail != nil {
		return r, trail
	}
	request := h.describeRequest(rules, r, v)
	lane := h.tracer.selectLane(rules, request.Request)
	if isProbe && !h.tracer.listDemand.IsRaised() { // health checks would make each server load all lists
		request.Attributes = nil
	}
	ctx, trail := h.tracer.newRootTrail(r.Context(), rules, lane, request)
	if trail != nil {
		trail.mayHaveBypassedRouting = true
	}
	if ctx != r.Context() {
		r = r.WithContext(ctx)
	}
	return r, trail
}

// describeRequest returns what the rules need to decide a request that begins here.
func (h *handler) describeRequest(rules *sdk.Rules, r *http.Request, v visitor) rootRequest {
	request := rootRequest{Visitor: v.id, Now: time.Now, isNewVisitor: v.isNew, httpRequest: r}
	if rules.Asks() {
		if request.Attributes = h.attributes(r); request.Attributes == nil {
			request.Attributes = attributesFromContext(r.Context())
		}
	}
	return request
}

func (h *handler) attributes(r *http.Request) (a sdk.Attributes) {
	if h.config.attributes != nil {
		a = h.config.attributes(r)
	}
	if h.config.useTokenClaims {
		a = withClaims(r, a)
	}
	if header := h.tracer.client.Rules().LaneHeader(); header != "" {
		a = withHeader(r, header, a)
	}
	return a
}

// withHeader adds a header to a request's attributes. It takes precedence over the others.
func withHeader(r *http.Request, header string, others sdk.Attributes) sdk.Attributes {
	return func(name string) (string, bool) {
		switch {
		case name == header:
			return r.Header.Get(name), r.Header.Get(name) != ""
		case others == nil:
			return "", false
		}
		return others(name)
	}
}

// readDecisions returns the decisions that a trusted request carries.
func (h *handler) readDecisions(r *http.Request) incomingDecisions {
	ctx := r.Context()
	c := incomingDecisions{carrier: carrierOwn, baggageText: FromBaggage(ctx), callerHasSDK: isFromSDK(r)}
	if c.baggageText == "" {
		c.baggageText = FromBaggageHeaders(r.Header[baggageHeaderKey])
	}
	c.text = h.singleHeaderValue(ctx, carrierOwn, r.Header[headerKey])
	for i := 0; i < len(h.config.legacyHeaders) && c.text == ""; i++ {
		c.carrier = carrierLegacy
		c.text = unescape(h.singleHeaderValue(ctx, carrierLegacy, r.Header[h.config.legacyHeaders[i]]))
	}
	return c
}

// isFromSDK reports whether the direct caller has the SDK. See [TargetKey].
func isFromSDK(r *http.Request) bool {
	to := r.Header[targetHeaderKey]
	return len(to) == 1 && to[0] == r.Host
}

// singleHeaderValue returns the value of a header. Several different values are an error.
func (h *handler) singleHeaderValue(ctx context.Context, carrier string, values []string) string {
	if len(values) == 0 {
		return ""
	}
	for _, v := range values[1:] {
		if v != values[0] {
			h.tracer.recordParseError(ctx, carrier, errDoubled)
			return ""
		}
	}
	return values[0]
}

// Keys of the headers in an [http.Header].
var (
	headerKey        = http.CanonicalHeaderKey(Key)
	targetHeaderKey  = http.CanonicalHeaderKey(TargetKey)
	baggageHeaderKey = http.CanonicalHeaderKey("baggage")
)

// withoutDecisions returns a copy of the request without the carried decisions. If the request carries none,
// it returns the request itself.
func (h *handler) withoutDecisions(r *http.Request) *http.Request {
	ctx := withoutBaggage(r.Context())
	header := r.Header
	if carriesDecisions(header) || slices.ContainsFunc(h.config.legacyHeaders, func(name string) bool { return header[name] != nil }) {
		header = headersWithoutDecisions(header)
		for _, name := range h.config.legacyHeaders {
			delete(header, name)
		}
	} else if ctx == r.Context() {
		return r
	}
	r = r.WithContext(ctx)
	r.Header = header
	return r
}

// carriesDecisions reports whether the headers contain our header or our baggage member.
func carriesDecisions(header http.Header) bool {
	return header[headerKey] != nil || hasBaggageMember(header[baggageHeaderKey])
}

// headersWithoutDecisions returns a copy without our header and our baggage member.
func headersWithoutDecisions(header http.Header) http.Header {
	header = maps.Clone(header) // the code below replaces slices and never modifies them
	delete(header, headerKey)
	delete(header, targetHeaderKey)
	if kept := dropBaggageMember(header[baggageHeaderKey]); len(kept) > 0 {
		header[baggageHeaderKey] = kept
	} else {
		delete(header, baggageHeaderKey)
	}
	return header
}
