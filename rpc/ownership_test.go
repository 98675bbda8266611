package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// isInOwnProcess runs the test again in a process of its own, and returns true there. Such a test may change dubbo-go's
// global maps.
func isInOwnProcess(t *testing.T) bool {
	t.Helper()
	if os.Getenv(envOwnProcess) != "" {
		return true
	}
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=5m")
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), envOwnProcess+"=1", "XDG_CACHE_HOME="+cmd.Dir, "HOME="+cmd.Dir, "DUBBO_IP_TO_REGISTRY=127.0.0.1")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

func startApp(t *testing.T, service string, opts ...bluegreen.Option) *bluegreen.App {
	t.Helper()
	app, err := bluegreen.Start(service, opts...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := app.Stop(); err != nil {
			t.Error(err)
		}
	})
	return app
}

func hasDubbo(app *bluegreen.App) bool {
	return slices.Contains(app.Client().State().Caps, "rpc")
}

func TestDubboBelongsToOneAppAtATime(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	withSource := bluegreen.WithSource(must(sdk.NewMemorySource()))
	local := startApp(t, "order", bluegreen.WithLocal())
	if _, err := rpc.Install(local.Tracer(), []rpc.Registry{{Address: "127.0.0.1:1"}}); err != nil || hasDubbo(local) {
		t.Errorf("a local App: Install returns %v, and the App has dubbo-go: %t; want neither", err, hasDubbo(local))
	}
	for _, opts := range [][]bluegreen.Option{nil, {withSource}, nil} {
		first := startApp(t, "order", opts...)
		if second := startApp(t, "order", withSource); !hasDubbo(first) || hasDubbo(second) {
			t.Errorf("the first App has dubbo-go: %t, the second: %t; want only the first", hasDubbo(first), hasDubbo(second))
		}
		for range 2 { // a refused Start must not release dubbo-go
			if _, err := bluegreen.Start("order"); !errors.Is(err, rpc.ErrInstalled) {
				t.Errorf("got %v, want %v", err, rpc.ErrInstalled)
			}
		}
		first.Stop()
	}
	var tests sync.WaitGroup
	for i := range 20 {
		tests.Go(func() {
			app, err := bluegreen.Start("order", []bluegreen.Option{withSource, bluegreen.WithLocal()}[i%2])
			if err != nil || app.Stop() != nil {
				t.Errorf("a parallel App has failed: %v", err)
			}
		})
	}
	tests.Wait()
}

// Palette is a provider that answers with the colour of each call.
type Palette struct{ round string }

func (p *Palette) Color(ctx context.Context, channel string) (string, error) {
	return p.round + " " + bluegreen.ColorOf(ctx, channel).String(), nil
}

// newInstance keeps the metadata in Nacos, because dubbo-go would serve them on all interfaces.
func newInstance(name string, port int, opts ...dubbo.InstanceOption) *dubbo.Instance {
	return must(dubbo.NewInstance(append(opts, dubbo.WithName(name), dubbo.WithRemoteMetadata(),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp("127.0.0.1"), protocol.WithPort(port)))...))
}

func withRegistry(srv *devstack.Server, by registry.Option) dubbo.InstanceOption {
	return dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(srv.Addr()), registry.WithTimeout(time.Minute), by)
}

func dial(instance *dubbo.Instance, iface string, opts ...client.ReferenceOption) *client.Connection {
	return must(must(instance.NewClient()).NewService(&Order{}, append(opts, client.WithInterface(iface), client.WithSerialization(constant.Hessian2Serialization))...))
}

func TestEachTestServesAndCallsThroughItsOwnApp(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	shared, samePort := devstack.RunT(t), freePort()
	withSource := bluegreen.WithSource(must(sdk.NewMemorySource()))
	byInterface, byApplication := registry.WithRegisterInterface(), registry.WithRegisterService()
	for i, c := range []struct {
		option   bluegreen.Option
		by       registry.Option // nil: a direct address
		hasNacos bool            // of its own
		port     int
		want     string
	}{
		{option: withSource, port: samePort, want: "blue"},
		{option: withSource, port: samePort, want: "blue"},
		{by: byInterface, want: "blue"},
		{by: byInterface, want: "blue"},
		{by: byApplication, hasNacos: true, want: "blue"},
		{by: byApplication, want: "blue"},
		{by: byApplication, want: "blue"},
		{option: bluegreen.WithLocal(), by: byInterface, want: sdk.Neutral.String()},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			srv, port := shared, c.port
			if c.hasNacos {
				srv = devstack.RunT(t)
			}
			if port == 0 {
				port = freePort()
			}
			if c.option == nil {
				c.option = bluegreen.WithClient()
			}
			app := startApp(t, "order", c.option)
			reference := []client.ReferenceOption{client.WithLoadBalance(rpc.LoadBalancer)}
			var settings []dubbo.InstanceOption
			if c.by != nil {
				settings = append(settings, withRegistry(srv, c.by))
			} else {
				reference = append(reference, client.WithURL(fmt.Sprint("tri://127.0.0.1:", port)))
			}
			instance := newInstance("order", port, settings...)
			provider := must(instance.NewServer())
			if err := provider.RegisterService(&Palette{t.Name()}, server.WithInterface("shop.Palette"), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
				t.Fatal(err)
			}
			go func() {
				if err := app.Serve(provider.Serve); err != nil {
					t.Error(err)
				}
			}()
			eventually.True(t, "the provider is registered", func() bool {
				for _, name := range []string{"providers:shop.Palette::", "order"} {
					for _, in := range srv.Instances("DEFAULT_GROUP", name) {
						if in.Port == uint64(port) {
							return true
						}
					}
				}
				return c.by == nil
			})
			conn := dial(instance, "shop.Palette", reference...)
			eventually.NoError(t, "the call arrives", func() error {
				var got string
				err := conn.CallUnary(app.ContextWithColor(t.Context(), "shop", sdk.Blue), []any{"shop"}, &got, "Color")
				if want := t.Name() + " " + c.want; err == nil && got != want {
					return fmt.Errorf("got %q, want %q", got, want)
				}
				return err
			})
		})
	}
}

// Stuck is a provider whose calls end with the test.
type Stuck struct {
	test     context.Context
	hasBegun chan struct{}
}

func (s *Stuck) Wait(context.Context, string) (string, error) {
	s.hasBegun <- struct{}{}
	<-s.test.Done()
	return "", nil
}

// Each caller watches the health of its provider for as long as it lives, and a handler may hang.
func TestOpenCallsDoNotBlockTheNextTest(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	for range 3 {
		app := must(bluegreen.Start("order", bluegreen.WithSource(must(sdk.NewMemorySource())), bluegreen.WithStopLimit(2*time.Second)))
		port, stuck := freePort(), &Stuck{t.Context(), make(chan struct{})}
		instance := newInstance("order", port)
		provider := must(instance.NewServer())
		if err := provider.RegisterService(stuck, server.WithInterface("shop.Stuck"), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
			t.Fatal(err)
		}
		go func() { _ = app.Serve(provider.Serve) }() // it returns the call that still runs
		eventually.True(t, "the server listens", func() bool {
			c, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
			return err == nil && c.Close() == nil
		})
		conn := dial(instance, "shop.Stuck", client.WithURL(fmt.Sprint("tri://127.0.0.1:", port)), client.WithRequestTimeout(time.Hour))
		go func() { _ = conn.CallUnary(t.Context(), []any{""}, new(string), "Wait") }() // it ends with the test
		eventually.Received(t, "the call has arrived", stuck.hasBegun)
		if app.Stop() == nil {
			t.Error("the stop does not name the running call")
		}
	}
}

// The built-in service of this test starts slowly, when the server already answers calls.
func TestStopOfATestWaitsForItsStartingServer(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	var hasEnded atomic.Bool
	hasBegun := make(chan struct{})
	server.SetProviderServices(&server.InternalService{Name: "slow", Init: func(*server.ServiceOptions) (*server.ServiceDefinition, bool) {
		close(hasBegun)
		time.Sleep(300 * time.Millisecond) // real clock: a stop that does not wait for the server is faster
		hasEnded.Store(true)
		return nil, false
	}})
	app := startApp(t, "order", bluegreen.WithSource(must(sdk.NewMemorySource())))
	provider := must(newInstance("order", freePort()).NewServer())
	if err := provider.RegisterService(&Palette{}, server.WithInterface("shop.Palette"), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
		t.Fatal(err)
	}
	go func() { _ = app.Serve(provider.Serve) }() // startApp checks the result
	<-hasBegun
	if err := app.Stop(); err != nil || !hasEnded.Load() {
		t.Errorf("the stop has returned %v, and the server has started: %t; want no error, after the start", err, hasEnded.Load())
	}
}

// logLines receives the lines of a log.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

// The caller has no address of Nacos, so only its early clients lead to the rules.
func TestClientFromBeforeStartIsNamed(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	w.awaitConverged(1, w.start("order", "blue"))
	w.start("user", "")
	instance := newInstance("gateway", freePort(), withRegistry(w.nacosServer, registry.WithRegisterInterface()))
	dial(instance, "x.order")
	dial(instance, "x.user")

	lines := make(logLines, 100)
	logger := slog.New(slog.NewTextHandler(lines, &slog.HandlerOptions{Level: slog.LevelError}))
	app := startApp(t, "gateway", bluegreen.WithClient(sdk.WithLogger(logger)))
	go func() { _ = app.Serve(nil) }() // startApp checks the result
	if line := eventually.Received(t, "an error in the log", lines); !strings.Contains(line, "before bluegreen.Start") || !strings.Contains(line, "interface=x.order service=order") {
		t.Errorf("got %q, want the cause, the interface and the service", line)
	}
	eventually.True(t, "the report has both clients", func() bool {
		report := app.Client().State()
		sections, _ := sdk.ReadSections[[]inventory.EarlyClient](&report, inventory.EarlyClientsSection)
		return len(sections) == 1 && len(sections[0]) == 2
	})
	if app.Stop(); len(lines) > 0 {
		t.Errorf("got the further error %q, want none for a service without a channel", <-lines)
	}
}
