package frameworks

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	kratoshttp "github.com/go-kratos/kratos/v2/transport/http"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const channelName = "checkout"

var (
	services = []string{"web", "order", "stock"}
	programs = []string{"kratos-http", "go-zero", "kratos-grpc"}
)

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func TestSDKNeedsAtMostTenChangedLines(t *testing.T) {
	for _, program := range programs {
		changed := 0
		for line := range strings.Lines(string(must(os.ReadFile(program + "/main.go"))(t))) {
			if strings.HasSuffix(line, " bluegreen\n") {
				changed++
				continue
			}
			for _, word := range []string{"bluegreen", "bggrpc", "bghttp", "app.", "nacos"} {
				if strings.Contains(line, word) {
					t.Errorf("%s: this line has no mark: %s", program, line)
				}
			}
		}
		if changed == 0 || changed > 10 {
			t.Errorf("%s has %d changed lines, want 1 to 10", program, changed)
		}
	}
}

// processLauncher runs the programs as processes.
type processLauncher struct {
	t            *testing.T
	binaryDir    string
	nacosAddress string
}

// startPrograms starts one process of each program. stop sends SIGTERM to some of them, and expects them to end
// without an error.
func (f *processLauncher) startPrograms(color sdk.Color, version string) (stop func(programs ...string)) {
	commands := map[string]*exec.Cmd{}
	for _, program := range programs {
		dir := f.t.TempDir()
		log := must(os.Create(filepath.Join(dir, "log")))(f.t)
		cmd := exec.CommandContext(f.t.Context(), filepath.Join(f.binaryDir, program))
		cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
		cmd.Env = []string{
			"HOME=" + dir, "TMPDIR=" + dir, "LISTEN=" + freeport.Addr(f.t), "NAME=" + color.String() + "/" + version,
			nacos.EnvAddress + "=" + f.nacosAddress, sdk.EnvColor + "=" + color.String(), sdk.EnvVersion + "=" + version,
		}
		if err := cmd.Start(); err != nil {
			f.t.Fatal(err)
		}
		f.t.Cleanup(func() {
			_ = cmd.Wait() // the context has killed it, unless stop has ended it
			_ = log.Close()
			if text, _ := os.ReadFile(log.Name()); f.t.Failed() {
				f.t.Logf("%s %s %s:\n%s", program, color, version, text[max(0, len(text)-2000):])
			}
		})
		commands[program] = cmd
	}
	return func(programs ...string) {
		for _, program := range programs {
			_ = commands[program].Process.Signal(syscall.SIGTERM) // Wait returns the error
		}
		for _, program := range programs {
			if err := commands[program].Wait(); err != nil {
				f.t.Errorf("%s: %v", program, err)
			}
		}
	}
}

// gateway sends requests to web, and checks their responses.
type gateway struct {
	app      *bluegreen.App
	client   *kratoshttp.Client
	isSticky atomic.Bool // all processes know the release

	mu               sync.Mutex
	responsesByRoute map[string]int // number of responses, by the processes that they name
}

func newGateway(t *testing.T, address string) *gateway {
	app := startApp(t, "gateway", bluegreen.WithNacos(nacos.Config{Address: address}))
	client := must(kratoshttp.NewClient(t.Context(), kratoshttp.WithEndpoint("http://web"), kratoshttp.WithTimeout(time.Minute),
		kratoshttp.WithTransport(bghttp.Transport(app, nil, "web"))))(t)
	return &gateway{app: app, client: client, responsesByRoute: map[string]int{}}
}

func startApp(t *testing.T, service string, opts ...bluegreen.Option) *bluegreen.App {
	app := must(bluegreen.Start(service, append(opts, bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))))...))(t)
	t.Cleanup(func() { _ = app.Stop() })
	return app
}

func (g *gateway) sendRequest(ctx context.Context) error {
	wasSticky, route := g.isSticky.Load(), ""
	if err := g.client.Invoke(ctx, http.MethodGet, "/order", nil, &route); err != nil {
		return err
	}
	if hops := strings.Fields(route); wasSticky && g.isSticky.Load() && route != singleColorRoute(hops[0]) {
		return fmt.Errorf("a request left its colour: %s", route)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.responsesByRoute[route]++
	return nil
}

func singleColorRoute(name string) string { return name + " " + name + " " + name }

// startLoad sends requests until stop is called. Every error fails the test.
func (g *gateway) startLoad(t *testing.T) (stop func()) {
	var wg sync.WaitGroup
	var isOver atomic.Bool
	for range 4 {
		wg.Go(func() {
			for pace := time.Tick(20 * time.Millisecond); !isOver.Load(); <-pace {
				if err := g.sendRequest(t.Context()); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	return func() { isOver.Store(true); wg.Wait() }
}

// servedCount returns the number of requests that processes with the name have handled from end to end.
func (g *gateway) servedCount(name string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.responsesByRoute[singleColorRoute(name)]
}

func (g *gateway) awaitRequests(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		before := g.servedCount(name)
		eventually.True(t, name+" handles 50 requests", func() bool { return t.Failed() || g.servedCount(name) >= before+50 })
	}
}

// TestReleaseUnderLoadLosesNoRequests replaces both colours under load. No request may fail or leave its colour.
func TestReleaseUnderLoadLosesNoRequests(t *testing.T) {
	f := &processLauncher{t: t, binaryDir: t.TempDir(), nacosAddress: devstack.RunT(t).Addr()}
	// Without the tag, go-zero links the client of Kubernetes, which takes minutes to compile.
	build := exec.CommandContext(t.Context(), "go", "build", "-tags=no_k8s", "-buildvcs=false", "-ldflags=-s -w", "-o", f.binaryDir, "./...")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	ctx := t.Context()
	control := store.New(rulestest.Open(t, f.nacosAddress, sdk.Group), store.WithPoll(50*time.Millisecond), store.WithQuiet(time.Second),
		store.WithClientTimeout(time.Second), store.WithTimeout(2*time.Minute))
	must(control.Create(ctx, channelName, services))(t)
	if err := control.SetJitter(ctx, 0); err != nil {
		t.Fatal(err)
	}
	stop := sdk.PerColor[func(...string)]{Blue: f.startPrograms(sdk.Blue, "1"), Green: f.startPrograms(sdk.Green, "1")}
	g := newGateway(t, f.nacosAddress)
	eventually.True(t, "both colours answer", func() bool {
		_ = g.sendRequest(ctx) // fails until all services have started
		return g.servedCount("blue/1") > 0 && g.servedCount("green/1") > 0
	})
	defer g.startLoad(t)()

	must(control.Activate(ctx, channelName, sdk.Release{ID: "2", Stable: sdk.Green}))(t)
	g.isSticky.Store(true)
	g.awaitRequests(t, "blue/1", "green/1")
	other := "green/1"
	for _, color := range []sdk.Color{sdk.Blue, sdk.Green} {
		if certificate := must(control.Close(ctx, channelName, color))(t); !certificate.Drained {
			t.Fatalf("%s is not drained: %+v", color, certificate)
		}
		before, old, next := g.servedCount(color.String()+"/1"), color.String()+"/1", color.String()+"/2"
		g.awaitRequests(t, other)
		stop.Of(color)(programs...)
		stop = stop.With(color, f.startPrograms(color, "2"))
		deployment := store.Deployment{Services: services, Version: "2"}
		must(control.WaitDeployed(ctx, channelName, color, deployment))(t)
		must(control.OpenDeployed(ctx, channelName, color, deployment))(t)
		if n := g.servedCount(old) - before + g.servedCount(next); n != 0 {
			t.Errorf("%s handled %d requests without a share", color, n)
		}
		must(control.Share(ctx, channelName, sdk.Both(1)))(t)
		g.awaitRequests(t, next, other)
		must(control.Promote(ctx, channelName, color))(t)
		other = next
	}
	g.isSticky.Store(false)
	must(control.Finish(ctx, channelName))(t)

	// A gRPC server that stops without a drain loses no request either.
	stop.Blue("go-zero", "kratos-grpc")
	g.awaitRequests(t, "green/2")
	t.Logf("requests: blue/1 %d, green/1 %d, blue/2 %d, green/2 %d", g.servedCount("blue/1"), g.servedCount("green/1"), g.servedCount("blue/2"), g.servedCount("green/2"))
}
