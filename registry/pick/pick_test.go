package pick

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) {
	leakcheck.Main(m)
}

// clientListing returns the client of a registry that has these instances of order.
func clientListing(instances ...model.Instance) *namingmodel.Client {
	r := &namingmodel.Registry{}
	r.Put("order", instances...)
	return r.NewClient(nil)
}

func instance(ip string, port uint64, color string, weight float64) model.Instance {
	in := model.Instance{Ip: ip, Port: port, Enable: true, Healthy: true, Weight: weight, Metadata: map[string]string{}}
	if color != "" {
		in.Metadata[registry.KeyColor] = color
	}
	return in
}

// setup returns a service order, as its caller sees it, and the caller's client.
func setup(t *testing.T, f *namingmodel.Client, channels ...*sdk.Channel) (*Service, *sdk.Client) {
	t.Helper()
	source, err := sdk.NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "gateway"}, source)
	t.Cleanup(func() {
		if err := client.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
		if f.Conn.IsSubscribed("order", "") {
			t.Error("still subscribed after the shutdown")
		}
	})
	if err := client.WaitLoaded(context.Background()); err != nil {
		t.Fatal(err)
	}
	s, err := Open(tracing.New(client), registry.Decorate(f, client), "", "order")
	if err != nil {
		t.Fatal(err)
	}
	return s, client
}

func checkoutChannel(blue, green int) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
}

func TestPick(t *testing.T) {
	both := []model.Instance{instance("blue", 1, "blue", 100), instance("green", 1, "green", 100)}
	ill := instance("blue", 1, "blue", 100)
	ill.Healthy = false
	for _, c := range []struct {
		name    string
		channel []*sdk.Channel
		list    []model.Instance
		want    map[string]bool
		err     error
	}{
		{"idle: all", nil, both, map[string]bool{"blue": true, "green": true}, nil},
		{"all to blue", []*sdk.Channel{checkoutChannel(1, 0)}, both, map[string]bool{"blue": true}, nil},
		{"all to green", []*sdk.Channel{checkoutChannel(0, 1)}, both, map[string]bool{"green": true}, nil},
		{"no blue", []*sdk.Channel{checkoutChannel(1, 0)}, both[1:], map[string]bool{"green": true}, nil},
		{"an unhealthy blue", []*sdk.Channel{checkoutChannel(1, 0)}, []model.Instance{ill, both[1]}, map[string]bool{"green": true}, nil},
		{"nobody", []*sdk.Channel{checkoutChannel(1, 0)}, nil, nil, ErrNoInstance},
		{"nobody while idle", nil, nil, nil, ErrNoInstance},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _ := setup(t, clientListing(c.list...), c.channel...)
			got := map[string]bool{}
			for range 50 {
				_, call := s.Begin(t.Context())
				in, err := call.Pick()
				call.End()
				if !errors.Is(err, c.err) {
					t.Fatalf("error %v, want %v", err, c.err)
				}
				if err == nil {
					got[in.Ip] = true
				}
			}
			if fmt.Sprint(got) != fmt.Sprint(c.want) && len(got)+len(c.want) > 0 {
				t.Errorf("picked %v, want %v", got, c.want)
			}
		})
	}
}

// All calls of a request stay on its colour, and so do the attempts of one call.
func TestPickIsSticky(t *testing.T) {
	f := clientListing(
		instance("blue", 1, "blue", 100), instance("blue", 2, "blue", 100), instance("green", 1, "green", 100), instance("green", 2, "green", 100),
	)
	s, client := setup(t, f, checkoutChannel(1, 1))
	seen := map[string]int{}
	for range 100 {
		ctx, trail := s.tracer.Start(t.Context(), nil)
		trail.Open(client.Activity())
		first := ""
		for range 4 {
			_, call := s.Begin(ctx)
			for range 3 {
				in, err := call.Pick()
				if err != nil {
					t.Fatal(err)
				}
				if first == "" {
					first = in.Ip
				}
				if in.Ip != first {
					t.Fatalf("a request that began on %s went to %s", first, in.Ip)
				}
			}
			call.End()
		}
		trail.Close()
		seen[first]++
	}
	if len(seen) != 2 {
		t.Errorf("requests went to %v, want both colours", seen)
	}
	if n := client.Activity().Counter("checkout").InFlight(sdk.Blue); n != 0 {
		t.Errorf("%d requests in flight at the end, want 0", n)
	}
}

func TestPickFailsForEmptyColorWithPolicyFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ch := checkoutChannel(1, 0)
		ch.WhenEmpty = sdk.Fail
		f := clientListing(instance("blue", 1, "blue", 1), instance("green", 1, "green", 1))
		s, client := setup(t, f, ch)
		synctest.Wait()
		if !client.HasConverged("checkout") {
			t.Fatal("sees both colours and has not converged")
		}
		f.Conn.Registry.Put("order", instance("green", 1, "green", 1))
		synctest.Wait()
		_, call := s.Begin(context.Background())
		defer call.End()
		in, err := call.Pick()
		if !errors.Is(err, errEmptyColor) {
			t.Fatalf("picked %+v, %v, want ErrEmptyColor", in, err)
		}
		for _, word := range []string{"order", "checkout", "blue", "revision 1"} {
			if !strings.Contains(err.Error(), word) {
				t.Errorf("%q does not name %q", err, word)
			}
		}
	})
}

func TestPickByWeight(t *testing.T) {
	a, b, c := instance("a", 1, "", 1), instance("b", 1, "", 0), instance("c", 1, "", 3)
	weighted := []*model.Instance{&a, &b, &c}
	zero := []*model.Instance{&b, &b}
	for _, tt := range []struct {
		list []*model.Instance
		at   float64
		want string
	}{
		{weighted, 0, "a"}, {weighted, 0.249, "a"}, {weighted, 0.25, "c"}, {weighted, 0.999999, "c"},
		{zero, 0.7, "b"},
	} {
		if got := pickByWeight(tt.list, tt.at); got.Ip != tt.want {
			t.Errorf("at %g: %s, want %s", tt.at, got.Ip, tt.want)
		}
	}
	if pickByWeight(nil, 0.5) != nil {
		t.Error("an instance out of nothing")
	}
}

// serve starts a server of a colour. Its response contains the colour, the host and the received
// decisions.
func serve(t *testing.T, color string) model.Instance {
	t.Helper()
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, "%s %s %s", color, r.Host, r.Header.Get(tracing.Key))
	}))
	t.Cleanup(srv.Close)
	host, port, err := net.SplitHostPort(srv.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		t.Fatal(err)
	}
	return instance(host, n, color, 100)
}

func TestTransport(t *testing.T) {
	f := clientListing(serve(t, "blue"), serve(t, "green"))
	s, client := setup(t, f, checkoutChannel(0, 1))
	c := &http.Client{Transport: s.Transport(&http.Transport{})}
	t.Cleanup(c.CloseIdleConnections)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://order/path", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	res, err := c.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	if n := client.Activity().Counter("checkout").InFlight(sdk.Green); n != 1 {
		t.Errorf("%d requests in flight while the answer is read, want 1", n)
	}
	answer, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	var color, host, text string
	if _, err := fmt.Sscan(string(answer), &color, &host, &text); err != nil || color != "green" || host != "order" {
		t.Errorf("answer %q (%v), want green, asked as order, with decisions", answer, err)
	}
	if _, _, ds, err := tracing.Parse(text, nil); err != nil || len(ds) != 1 || ds[0].Color != sdk.Green {
		t.Errorf("sent %q: %v, %v, want one decision for green", text, ds, err)
	}
	if n := client.Activity().Counter("checkout").InFlight(sdk.Green); n != 0 {
		t.Errorf("%d requests in flight after the answer, want 0", n)
	}
	if err := res.Body.Close(); err != nil {
		t.Error(err)
	}
}

// A caller counts what it sees of a service, and the whole request if it has begun it.
func TestTransportCountsFailures(t *testing.T) {
	s, client := setup(t, clientListing(instance("10.0.0.1", 80, "green", 100)), checkoutChannel(0, 1))
	sdktest.Outcomes(t, client, "checkout")
	for i, status := range []int{http.StatusOK, http.StatusNotFound, http.StatusBadGateway, 0} {
		ctx := trace.ContextWithSpanContext(t.Context(), trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{byte(i + 1)}}))
		res, err := s.Transport(fixedStatusTransport(status)).RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "http://order/", nil))
		if err == nil {
			_ = res.Body.Close()
		}
	}
	if got, want := sdktest.Outcomes(t, client, "checkout"), "attempt order green 2/4, entry green 2/4"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// fixedStatusTransport is a transport that answers with a status; 0 is an error.
type fixedStatusTransport int

func (status fixedStatusTransport) RoundTrip(*http.Request) (*http.Response, error) {
	if status == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	return &http.Response{StatusCode: int(status), Body: http.NoBody}, nil
}

func TestReportsInvisibleColors(t *testing.T) {
	f := clientListing(instance("green", 1, "green", 100))
	s, client := setup(t, f, checkoutChannel(1, 1))
	if got := s.instanceList.Blind(client.Rules().Channel("checkout")); len(got) != 1 || got[0] != wiretext.NoInstance.New("order/blue") {
		t.Errorf("blind to %v, want order/blue", got)
	}
	f.Conn.Registry.Put("order", instance("blue", 1, "blue", 100), instance("green", 1, "green", 100))
	if got := s.instanceList.Blind(client.Rules().Channel("checkout")); len(got) != 0 {
		t.Errorf("blind to %v, want nothing", got)
	}
}

// Callers report instances without a colour to control.
func TestReportsUncolouredInstances(t *testing.T) {
	f := clientListing(instance("10.0.0.1", 80, "", 100), instance("10.0.0.2", 80, "green", 100))
	_, client := setup(t, f, checkoutChannel(1, 1))
	want := []sdk.Sighting{{Service: "order", Address: "10.0.0.1:80"}}
	sees := func(want []sdk.Sighting) func() bool {
		return func() bool { return slices.Equal(client.State().Uncoloured, want) }
	}
	eventually.True(t, "one without a colour is reported", sees(want))
	f.Conn.Registry.Put("order", instance("10.0.0.1", 80, "", 100))
	eventually.True(t, "it is also when it is alone", sees(want))
	f.Conn.Registry.Put("order", instance("10.0.0.1", 80, "blue", 100))
	eventually.True(t, "it has a colour now", sees(nil))
}

// slowNaming is a registry that does not answer the first subscriptions in time.
type slowNaming struct {
	*namingmodel.Client
	timeouts atomic.Int64
}

func (s *slowNaming) Subscribe(p *vo.SubscribeParam) error {
	if s.timeouts.Add(-1) >= 0 {
		return status.Error(codes.DeadlineExceeded, "context deadline exceeded")
	}
	return s.Client.Subscribe(p)
}

func TestOpenWhileNacosIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource(checkoutChannel(1, 1))
		if err != nil {
			t.Fatal(err)
		}
		client := sdktest.NewClient(t, sdk.Identity{Service: "gateway"}, source)
		nacos := &slowNaming{Client: clientListing(instance("blue", 1, "blue", 100), instance("green", 1, "green", 100))}
		nacos.timeouts.Store(3)
		s, err := Open(tracing.New(client), registry.Decorate(nacos, client), "", "order")
		if err != nil {
			t.Fatal(err)
		}
		pick := func() error {
			synctest.Wait()
			_, call := s.Begin(t.Context())
			defer call.End()
			_, err := call.Pick()
			return err
		}
		if err := pick(); !errors.Is(err, ErrNoInstance) || client.Converged("checkout") {
			t.Errorf("before the first list: got %v, converged %t, want ErrNoInstance and false", err, client.Converged("checkout"))
		}
		time.Sleep(time.Minute)
		if err := pick(); err != nil || !client.Converged("checkout") {
			t.Errorf("after the first list: got %v, converged %t, want an instance and true", err, client.Converged("checkout"))
		}
	})
}
