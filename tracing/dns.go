package tracing

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/attemptbody"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// connectsPerColor is the number of failed connections after which a colour counts as empty for a call.
// Kubernetes picks a pod for each connection, and may still list one that has just died.
const connectsPerColor = 5

// findDNSName returns the Kubernetes Service that a request calls, if its channel is active.
func (t *transport) findDNSName(r *http.Request) *sdk.DNSName {
	rules, host := t.tracer.client.Rules(), r.URL.Hostname()
	name := rules.FindDNSName(host)
	if name == nil || !name.HasPort(portOf(r)) {
		return nil
	}
	if base, ok := t.base.(interface{ SelectsInstance(string) bool }); ok && base.SelectsInstance(host) {
		return nil
	}
	if t.tracer.recordCallee(name.Service); rules.ActiveChannel(name.Service) == nil {
		return nil
	}
	return name
}

func portOf(r *http.Request) int {
	standard := "80"
	if r.URL.Scheme == "https" {
		standard = "443"
	}
	port, _ := strconv.Atoi(cmp.Or(r.URL.Port(), standard)) // the base transport reports an invalid port
	return port
}

// sendByDNSName sends a request to the Service of its colour. A call without a request is a new request.
func (t *transport) sendByDNSName(r *http.Request, name *sdk.DNSName) (res *http.Response, err error) {
	ctx, trail := t.tracer.StartCall(r.Context(), name.Service, nil)
	if trail.Open(t.tracer.client.Activity()) { // the called process counts the rest of the response
		defer func() {
			trail.RecordError(err)
			trail.closeWith(Result{Failed: isFailedCall(res, err)}, &Operation{})
		}()
	}
	trail.RecordCall(name.Service)
	return t.sendToLiveColor(r.WithContext(ctx), name, trail)
}

func isFailedCall(res *http.Response, err error) bool {
	return res == nil || err != nil || res.StatusCode >= http.StatusInternalServerError
}

// sendToLiveColor tries the decided colour, then the other one if the channel allows it, and then the
// Service that the program has named.
func (t *transport) sendToLiveColor(r *http.Request, name *sdk.DNSName, trail *Trail) (*http.Response, error) {
	rules, caller := t.tracer.client.Rules(), t.tracer.caller()
	ch, live := rules.ActiveChannel(name.Service), sdk.LiveOf(sdk.Blue, sdk.Green)
	start := trail.BeginCall(r.Context())
	var dialErr error
	for ch != nil && trail != nil {
		caller.Converged = dialErr != nil && t.tracer.client.HasConverged(ch.Name)
		d := decideCall(rules, caller, name.Service, trail, live)
		if d.Refused {
			if r.Body != nil {
				_ = r.Body.Close() // required of a RoundTripper
			}
			return nil, fmt.Errorf("bluegreen: no live %s instance of service %s (channel %s, whenEmpty: fail): %w", d.From, name.Service, d.Channel, dialErr)
		}
		if d.Crossing() {
			t.tracer.counters.Crossing(d.Channel, d.Reason)
			Annotate(r.Context(), d)
		}
		if d.Color == sdk.Neutral {
			break
		}
		routed, base := t.routeToColor(t.withDecisions(r, trail), name, d.Color)
		t.renewConnections(ch)
		res, isEmpty, err := connectWithRetries(base, routed)
		result := Result{Failed: isFailedCall(res, err), IsCanceled: err != nil && outcome.IsCanceled(r.Context())}
		if res != nil {
			result.Code = outcome.StatusCode(res.StatusCode)
		}
		if trail.EndAttempt(r.Context(), &start, d, name.Service, result, err); !isEmpty {
			return res, err
		}
		live, dialErr = live&^sdk.LiveOf(d.Color), err
	}
	return t.base.RoundTrip(t.withDecisions(r, trail))
}

// decideCall returns the colour of a call. It adds a missing decision to the trail.
func decideCall(rules *sdk.Rules, caller sdk.Caller, service string, trail *Trail, live sdk.Live) sdk.Decision {
	decide := func() sdk.Decision {
		return rules.Decide(caller, service, sdk.Request{Carried: trail.Decisions(), Seed: trail.seed}, live)
	}
	d := decide()
	if held := trail.Pin(sdk.Decision{Channel: d.Channel, Color: d.From, From: d.From, Reason: sdk.Late, Revision: d.Revision}); held.Color != d.From {
		return decide()
	}
	return d
}

// connectWithRetries sends a request. isEmpty means that no server has seen it, and its body is unread.
func connectWithRetries(base http.RoundTripper, r *http.Request) (res *http.Response, isEmpty bool, err error) {
	for i := 0; i < connectsPerColor && !os.IsTimeout(err); i++ {
		if res, isEmpty, err = attemptbody.Send(base, r); !isEmpty {
			return res, false, err
		}
	}
	return nil, true, err
}

// routeToColor returns the request for the Service of a colour, and its transport. Each colour has its own
// host in the URL, and so its own connections. The header Host, the name in the certificate and the choice of
// a proxy stay those of the program. named must have its own copy of the headers.
func (t *transport) routeToColor(named *http.Request, name *sdk.DNSName, color sdk.Color) (*http.Request, http.RoundTripper) {
	r, host, isTLS := named.WithContext(named.Context()), named.URL.Hostname(), named.URL.Scheme == "https"
	r.Host, r.URL = cmp.Or(named.Host, named.URL.Host), new(*named.URL)
	r.URL.Host = net.JoinHostPort(name.HostOf(host, color), strconv.Itoa(portOf(named)))
	base, isPlain := t.base.(*http.Transport)
	proxied := base
	if !isPlain {
		proxied, _ = http.DefaultTransport.(*http.Transport) // the usual base of a wrapper
	}
	needsClone := isTLS || usesProxy(proxied, r)
	switch {
	case usesProxy(proxied, named), needsClone && !isPlain:
		delete(named.Header, targetHeaderKey) // the called process then reports this caller
		return named, t.base
	case !needsClone:
		return r, t.base
	}
	clone, ok := t.colorTransports.Load(host)
	if !ok {
		clone, _ = t.colorTransports.LoadOrStore(host, cloneForHost(base, host))
	}
	return r, clone.(*http.Transport)
}

// cloneForHost returns a transport without a proxy that expects the certificate of a host.
func cloneForHost(base *http.Transport, host string) *http.Transport {
	clone := base.Clone()
	clone.Proxy, clone.TLSClientConfig = nil, cmp.Or(clone.TLSClientConfig, &tls.Config{MinVersion: tls.VersionTLS12})
	clone.TLSClientConfig.ServerName = cmp.Or(clone.TLSClientConfig.ServerName, host)
	// Clone copies the offer of HTTP/2, but a transport with a TLS configuration does not speak it by default.
	clone.ForceAttemptHTTP2 = slices.Contains(clone.TLSClientConfig.NextProtos, "h2")
	return clone
}

func usesProxy(t *http.Transport, r *http.Request) bool {
	if t == nil || t.Proxy == nil {
		return false
	}
	proxy, err := t.Proxy(r)
	return proxy != nil || err != nil // the transport reports the error
}

// renewConnections closes idle connections after a change of the share. A colour gets more pods before each
// step, and only new connections reach them.
func (t *transport) renewConnections(ch *sdk.Channel) {
	if last, ok := t.lastShares.Load(ch.Name); last != ch.Share {
		if t.lastShares.Store(ch.Name, ch.Share); ok {
			t.CloseIdleConnections()
		}
	}
}
