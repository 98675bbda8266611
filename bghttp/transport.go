package bghttp

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/directory"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Transport returns a transport for HTTP calls that keeps each request on its colour. A nil base means
// [http.DefaultTransport]. The host of the URL decides what happens to a call:
//
//   - A service in Nacos: name it in services, and call http://SERVICE/…. The call goes to an instance
//     with the colour of the request, and carries the request's decisions. See [pick.Service.Transport].
//   - A Kubernetes Service of a channel: call its usual DNS name, and leave it out of services. The call
//     carries the decisions. During a release, it goes to the Service of the request's colour, see [sdk.DNSName].
//   - Any other host counts as a third party. The call goes to base without decisions, also in its baggage.
//
// So the transport does not pass the colour to a fixed host of your own, such as an internal load
// balancer. Call such a host with a second client that has App.Transport of package bluegreen.
//
// A service is the name of a record, optionally followed by ?group=GROUP&namespace=ID. The port of a URL
// is ignored: the instance has its own.
//
// The process watches the services from now on. A request waits until the address of Nacos is known.
// A local App finds no instances: it gives a call to a service to base, with its URL and its decisions.
func Transport(app App, base http.RoundTripper, services ...string) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	t := &transport{client: app.Tracer().Client(), base: base, byDNSName: app.Tracer().Transport(base), transportByService: map[string]http.RoundTripper{}, ready: make(chan struct{})}
	for _, service := range services {
		name, _, _ := strings.Cut(service, "?")
		t.serviceNames = append(t.serviceNames, name)
	}
	if len(services) == 0 {
		return t
	}
	if t.client.Process().Mode.IsLocal {
		for _, name := range t.serviceNames {
			t.transportByService[name] = t.byDNSName
		}
		close(t.ready)
		return t
	}
	records := directory.Of(app)
	done := records.ExpectSubscription()
	app.OnNacos(func(nacos.Config) error {
		defer done()
		defer close(t.ready)
		t.err = t.watch(app, records, services)
		return t.err
	})
	return t
}

type transport struct {
	base         http.RoundTripper
	byDNSName    http.RoundTripper
	client       *sdk.Client
	serviceNames []string

	ready              chan struct{} // closed when the fields below are set
	transportByService map[string]http.RoundTripper
	searchByService    map[string]string // see [directory.Directory.DescribeSearch]
	err                error
}

func (t *transport) watch(app App, records *directory.Directory, services []string) error {
	t.searchByService = map[string]string{}
	for _, service := range services {
		name, query, _ := strings.Cut(service, "?")
		at, err := directory.ParseLocation(name, query)
		if err != nil {
			return fmt.Errorf("bghttp: %w", err)
		}
		s, err := pick.OpenFunc(app.Tracer(), name, func(deliver func([]model.Instance)) error { return records.Subscribe(at, deliver) })
		if err != nil {
			return err
		}
		t.transportByService[name] = s.Transport(t.base)
		t.searchByService[name] = records.DescribeSearch(at)
	}
	return nil
}

// RoundTrip implements [http.RoundTripper].
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !t.SelectsInstance(r.URL.Hostname()) {
		if t.client.Rules().FindDNSName(r.URL.Hostname()) != nil {
			return t.byDNSName.RoundTrip(r)
		}
		return tracing.SendToThirdParty(t.base, r)
	}
	if err := t.awaitReady(r.Context()); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // required of a RoundTripper
		}
		return nil, fmt.Errorf("bluegreen: service %s: %w", r.URL.Hostname(), err)
	}
	response, err := t.transportByService[r.URL.Hostname()].RoundTrip(r)
	if errors.Is(err, pick.ErrNoInstance) {
		err = fmt.Errorf("%w%s", err, t.searchByService[r.URL.Hostname()])
	}
	return response, err
}

// SelectsInstance reports whether the transport finds the instances of a host in Nacos.
func (t *transport) SelectsInstance(host string) bool { return slices.Contains(t.serviceNames, host) }

func (t *transport) awaitReady(ctx context.Context) error {
	if t.client.Rules().Origin() == sdk.NotLoaded {
		t.client.Process().Readiness.EndWarmUp()
	}
	select {
	case <-t.ready:
		return t.err
	case <-ctx.Done():
		return fmt.Errorf("the instance list has not arrived from Nacos yet: %w", context.Cause(ctx))
	}
}

// CloseIdleConnections closes the idle connections of the base transport.
func (t *transport) CloseIdleConnections() {
	if base, ok := t.byDNSName.(interface{ CloseIdleConnections() }); ok {
		base.CloseIdleConnections()
	}
}
