package mixed

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/freeport"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/mq/handover"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestMain(m *testing.M) {
	rlog.SetLogLevel("fatal")
	if name := os.Getenv(envService); name != "" {
		if err := runService(name); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	leakcheck.Main(m)
}

var services = []string{"stock", "order", "web"}

// cluster runs the processes, and collects the paths of the requests from their output.
type cluster struct {
	t                 *testing.T
	nacos, nameServer string
	stopFuncs         map[sdk.Color][]func()

	mu                sync.Mutex
	succeededRequests []string          // that have succeeded
	paths             map[string]string // by request
}

func (c *cluster) start(service string, color sdk.Color, version string) error {
	cmd, dir := exec.Command(os.Args[0]), c.t.TempDir()
	cmd.Dir, cmd.Env = dir, append(os.Environ(), envService+"="+service, sdk.EnvColor+"="+color.String(), sdk.EnvVersion+"="+version,
		nacos.EnvAddress+"="+c.nacos, "NAMESRV_ADDR="+c.nameServer, envPort+"="+strconv.Itoa(freeport.New(c.t)), "HOME="+dir, "TMPDIR="+dir, "XDG_CACHE_HOME="+dir)
	_, noInput := cmd.StdinPipe()
	out, noOutput := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := errors.Join(noInput, noOutput, cmd.Start()); err != nil {
		return err
	}
	log := make(chan string, 1)
	go func() { log <- c.readOutput(out) }()
	stop := sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports a process that has ended before
		if text, err := <-log, cmd.Wait(); err != nil {
			c.t.Errorf("%s/%s %s: %v\n%s", service, color, version, err, text)
		}
	})
	c.t.Cleanup(stop)
	c.stopFuncs[color] = append(c.stopFuncs[color], stop)
	return nil
}

// readOutput records the handled messages in the output of a process, and returns its other lines.
func (c *cluster) readOutput(out io.Reader) string {
	var log strings.Builder
	lines := bufio.NewScanner(out)
	for lines.Buffer(nil, 1<<20); lines.Scan(); {
		if line, isHandled := strings.CutPrefix(lines.Text(), handledPrefix); isHandled {
			request, path, _ := strings.Cut(line, " ")
			c.mu.Lock()
			c.paths[request] = path
			c.mu.Unlock()
		} else {
			log.WriteString(lines.Text() + "\n")
		}
	}
	return log.String()
}

// Deploy implements run.Deployer.
func (c *cluster) Deploy(_ context.Context, d run.Deployment) error { return c.deploy(d.Color, "v2") }

func (c *cluster) deploy(color sdk.Color, version string) (err error) {
	c.stop(color)
	for _, service := range services {
		err = errors.Join(err, c.start(service, color, version))
	}
	return err
}

func (c *cluster) stop(color sdk.Color) {
	var all sync.WaitGroup
	for _, stop := range c.stopFuncs[color] {
		all.Go(stop)
	}
	all.Wait()
}

// awaitHandled blocks until the messages of all requests so far are handled. It returns the number of
// these requests by path.
func (c *cluster) awaitHandled() (counts map[string]int) {
	c.t.Helper()
	c.mu.Lock()
	requests := slices.Clone(c.succeededRequests)
	c.mu.Unlock()
	eventually.NoError(c.t, "all messages are handled", func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		counts = map[string]int{}
		for _, request := range requests {
			if c.paths[request] == "" {
				return fmt.Errorf("the message of request %s is not handled", request)
			}
			counts[c.paths[request]]++
		}
		return nil
	})
	return counts
}

// sendLoad sends one request after the other until ctx ends.
func (c *cluster) sendLoad(ctx context.Context, gateway *http.Client) {
	for n := 0; pause.For(ctx, 50*time.Millisecond); n++ {
		if err := request(context.WithoutCancel(ctx), gateway, strconv.Itoa(n)); err != nil {
			c.t.Errorf("request %d: %v", n, err)
			return
		}
		c.mu.Lock()
		c.succeededRequests = append(c.succeededRequests, strconv.Itoa(n))
		c.mu.Unlock()
	}
}

// awaitNextRequest blocks until a request has succeeded that began after the call.
func (c *cluster) awaitNextRequest() {
	c.t.Helper()
	count := func() int {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.succeededRequests)
	}
	before := count()
	eventually.True(c.t, "a request succeeds", func() bool { return count() > before+1 })
}

func request(ctx context.Context, gateway *http.Client, id string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://web/"+id, http.NoBody)
	if err != nil {
		return err
	}
	res, err := gateway.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if body, _ := io.ReadAll(res.Body); res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", res.Status, body)
	}
	return nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// migrate gives the subscription its coloured groups, when both processes have reported it.
func migrate(t *testing.T, operator *store.Store, nameServer string) {
	t.Helper()
	eventually.True(t, "both consumers report", func() bool {
		reports, _ := operator.Agents(t.Context())
		return len(slices.DeleteFunc(reports, func(r sdk.Report) bool { return len(r.Messages.Consumers) == 0 })) == 2
	})
	admin, err := rmq.NewAdmin([]string{nameServer}, primitive.Credentials{})
	must(t, err)
	defer admin.Close()
	desk, target := handover.New(operator, admin), handover.Target{Channel: "checkout"}
	_, err = desk.Prepare(t.Context(), target)
	must(t, err)
	_, err = desk.Commit(t.Context(), target)
	must(t, err)
}

const plan = `{apiVersion: bluegreen/v1, channel: checkout, release: r1, first: blue, deploy: {command: none}, ramp: {steps: [50], hold: 2s},
  waits: {clientTimeout: 1ms}, gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}, {name: health, health: {off: true}}]}`

func TestMixedRequestStaysOnItsVersion(t *testing.T) {
	broker := rocketmq.RunT(t, rocketmq.WithTopic(topic, 4))
	c := &cluster{t: t, nacos: devstack.RunT(t).Addr(), nameServer: broker.NameServerAddr(), stopFuncs: map[sdk.Color][]func(){}, paths: map[string]string{}}
	operator := store.New(rulestest.Open(t, c.nacos, ""))
	_, err := operator.Create(t.Context(), "checkout", services)
	must(t, errors.Join(err, operator.SetJitter(t.Context(), time.Millisecond), c.deploy(sdk.Blue, "v1"), c.deploy(sdk.Green, "v1")))
	migrate(t, operator, c.nameServer)
	app := bluegreen.MustStart("gateway", bluegreen.WithoutAdapters(), bluegreen.WithNacos(nacos.Config{Address: c.nacos, CacheDir: t.TempDir()}),
		bluegreen.WithClient(sdk.WithLastGoodFile("")))
	defer func() { must(t, app.Stop()) }()
	gateway := &http.Client{Transport: bghttp.Transport(app, &http.Transport{DisableKeepAlives: true}, "web")}
	eventually.NoError(t, "all processes see each other", func() (err error) {
		for i := 0; i < 30 && err == nil; i++ {
			err = request(t.Context(), gateway, "first")
		}
		return err
	})

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	load.Go(func() { c.sendLoad(ctx, gateway) })
	r := run.NewRunner(operator, run.WithDeployer(c), run.WithFailFast(true), run.WithObserver(func(change run.Change) {
		if c.awaitNextRequest(); change.Step == "promote blue" { // when green is drained, blue takes its backlog
			c.awaitHandled()
		}
	}))
	rec, err := r.Begin(t.Context(), plan)
	if err == nil {
		rec, err = r.Run(t.Context(), "checkout")
	}
	if must(t, err); rec.State.Status != run.Completed {
		t.Fatalf("the release is %s: %s", rec.State.Status, rec.State.Why)
	}
	counts := c.awaitHandled()
	if t.Log(counts); len(counts) != 2 || counts["web/v1 order/v1 stock/v1 stock/v1"] == 0 || counts["web/v2 order/v2 stock/v2 stock/v2"] == 0 {
		t.Errorf("got the paths %v, want both versions and never both in one request", counts)
	}
}
