package bgconfig

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

const (
	channel = "checkout"
	dataID  = "shop.txt"
	// The services refuse the first content, panic at the second, and hang at the third.
	refusedContent, panickingContent, hangingContent = "secret-refused", "secret-panic", "secret-hang"
)

// fakeNacos has the rules, and one group with configuration.
type fakeNacos struct {
	*store.Memory

	configs     *store.Memory
	dropsPushes atomic.Bool // of the configuration
	afterWrite  func(dataID string)

	obstacle, rehearsalErr error
}

func (n *fakeNacos) ConfigGroup(_, _, _ string) (appconfig.Group, error) {
	return fakeGroup{n.configs, n}, nil
}

func (n *fakeNacos) Publish(ctx context.Context, id, content, old string) error {
	return fakeGroup{n.Memory, n}.Publish(ctx, id, content, old)
}

type fakeGroup struct {
	*store.Memory

	nacos *fakeNacos
}

func (g fakeGroup) Publish(ctx context.Context, id, content, old string) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	defer g.nacos.afterWrite(id)
	return g.Memory.Publish(ctx, id, content, old)
}

func (g fakeGroup) Remove(ctx context.Context, id, old string) error {
	return g.Publish(ctx, id, "", old)
}

func (g fakeGroup) FindObstacle(context.Context, string, string) (obstacle, err error) {
	return g.nacos.obstacle, nil
}

func (g fakeGroup) Rehearse(context.Context, string, string) error { return g.nacos.rehearsalErr }

type fakeClient struct {
	config_client.IConfigClient

	nacos *fakeNacos
}

func (c fakeClient) GetConfig(p vo.ConfigParam) (string, error) {
	return c.nacos.configs.Load(context.Background(), p.DataId)
}

func (c fakeClient) ListenConfig(p vo.ConfigParam) error {
	_, err := c.nacos.configs.Watch(p.DataId, func(content string) {
		if !c.nacos.dropsPushes.Load() {
			p.OnChange("", p.Group, p.DataId, content)
		}
	})
	return err
}

func (fakeClient) CancelListenConfig(vo.ConfigParam) error { return nil }
func (fakeClient) CloseClient()                            {}

type fakeApp struct{ client *sdk.Client }

func (a fakeApp) Client() *sdk.Client            { return a.client }
func (fakeApp) OnNacos(func(nacos.Config) error) {}

// cluster has the service order on both colours, and a gateway. All read the document.
type cluster struct {
	t         *testing.T
	dir       string
	nacos     *fakeNacos
	store     *store.Store
	clients   map[sdk.Color]*sdk.Client
	readsOnce bool // new processes close their client after the first read

	mu   sync.Mutex
	used map[sdk.Color][]string // all contents in their order; the first of a process has its version
}

func withCluster(t *testing.T, f func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNacos{Memory: store.NewMemory(), configs: store.NewMemory(), afterWrite: func(string) {}}
		c := &cluster{t: t, dir: t.TempDir(), nacos: n, store: store.New(n, store.WithPoll(time.Second)), clients: map[sdk.Color]*sdk.Client{}, used: map[sdk.Color][]string{}}
		n.configs.Put(dataID, "old")
		_, err := c.store.Create(t.Context(), channel, []string{"order"})
		c.must(errors.Join(err, c.start(sdk.Blue, "v1"), c.start(sdk.Green, "v1"), c.start(sdk.Neutral, "v1")))
		time.Sleep(10 * time.Second)
		f(c)
	})
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) wantError(err error, want string) {
	c.t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		c.t.Fatalf("got the error %v, want %q", err, want)
	}
}

// start replaces the process of a colour.
func (c *cluster) start(color sdk.Color, version string) error {
	if old := c.clients[color]; old != nil {
		sdktest.Shutdown(c.t, old)
	}
	id := sdk.Identity{Service: "order", Color: color, Version: version, Host: "h"}
	if color == sdk.Neutral {
		id.Service = "gateway"
	}
	c.clients[color] = sdktest.NewClient(c.t, id, c.nacos.Memory, sdk.WithReporter(c.nacos.Reporter()), sdk.WithLastGoodFile(filepath.Join(c.dir, color.String())))
	use := func(content string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.used[color] = append(c.used[color], content)
	}
	client := Wrap(fakeApp{c.clients[color]}, fakeClient{nacos: c.nacos}, WithReload(c.check))
	param := vo.ConfigParam{DataId: dataID, Group: appconfig.DefaultGroup}
	content, err := client.GetConfig(param)
	if err != nil {
		return err
	}
	if use(version + ":" + content); c.readsOnce {
		client.CloseClient()
		return nil
	}
	param.OnChange = func(_, _, _, _ string) {
		content, _ := client.GetConfig(vo.ConfigParam{DataId: dataID}) // many listeners read the document again
		use(content)
	}
	return client.ListenConfig(param)
}

func (c *cluster) check(_, _, content string) error {
	switch content {
	case refusedContent:
		return errors.New(content)
	case panickingContent:
		panic(content)
	case hangingContent:
		<-c.t.Context().Done()
		return errors.New(content)
	}
	return nil
}

// Deploy implements steps.Deployer.
func (c *cluster) Deploy(_ context.Context, d record.Deployment) error {
	time.Sleep(10 * time.Second) // the running process has time to see the pin
	if d.Restore {
		return c.start(d.Color, "v1")
	}
	return c.start(d.Color, "v2")
}

func (c *cluster) runner(opts ...release.Option) *release.Runner {
	return release.NewRunner(c.store, append(opts, release.WithDeployer(c), release.WithFailFast(true), release.WithPoll(time.Second), release.WithLogger(slog.New(slog.DiscardHandler)))...)
}

func (c *cluster) runnerWith(content string) *release.Runner {
	return c.runner(release.WithConfigFiles("", map[string]string{"f": content}))
}

const (
	withConfig = "config: [{dataId: shop.txt, file: f}]\n"
	withCode   = "deploy: {command: none}\n"
)

func planOf(release, fields string) string {
	return fmt.Sprintf("apiVersion: bluegreen/v1\nchannel: %s\nrelease: %s\nfirst: blue\nramp: {steps: [12.5], hold: 10s}\n"+
		"gates: [{name: a, headroom: {off: true}}, {name: b, split: {off: true}}]\n%s", channel, release, fields)
}

// begin begins or replaces a release that has the name of its content.
func (c *cluster) begin(content, fields string) {
	c.t.Helper()
	_, err := c.runnerWith(content).Replace(c.t.Context(), planOf("r"+appconfig.Hash(content), fields), "")
	c.must(err)
}

// runTo runs the release until it stops, and checks its status and reason.
func (c *cluster) runTo(status record.Status, why string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 20*time.Minute)
	defer cancel()
	rec, err := c.runner().Run(ctx, channel)
	if c.must(err); rec.State.Status != status || !strings.Contains(rec.State.Why, why) {
		c.t.Fatalf("got %+v in step %s, want %s because %q", rec.State, rec.Step(), status, why)
	}
	reports, _ := c.nacos.Agents(ctx)
	rules, _ := c.store.Backup(ctx)
	if text, _ := json.Marshal([]any{reports, rules}); strings.Contains(string(text), "secret") {
		c.t.Errorf("the reports or the rules have a value: %s", text)
	}
}

// runUntilWrite stops the runner directly after the first write for which isLast returns true.
func (c *cluster) runUntilWrite(isLast func(dataID string) bool) (hasEnded bool) {
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel()
	c.nacos.afterWrite = func(id string) {
		if !strings.HasPrefix(id, catalog.Runners) && isLast(id) {
			cancel()
		}
	}
	_, _ = c.runner().Run(ctx, channel)
	c.nacos.afterWrite = func(string) {}
	time.Sleep(10 * time.Second)
	return ctx.Err() == nil
}

func (c *cluster) runUntilStep(step string) {
	c.runUntilWrite(func(string) bool {
		rec, _ := c.runner().Get(c.t.Context(), channel)
		return rec.Step().String() == step
	})
}

func (c *cluster) submit(in record.Input) {
	c.t.Helper()
	_, err := c.runner().Submit(c.t.Context(), channel, in, "")
	c.must(err)
}

func (c *cluster) rollBack() {
	c.t.Helper()
	c.submit(record.Rollback)
	c.runTo(record.GivenUp, "")
}

// wantUsed checks the contents that blue, green and the gateway have used since the first one.
func (c *cluster) wantUsed(blue, green, gateway string) {
	c.t.Helper()
	time.Sleep(time.Second)
	c.mu.Lock()
	defer c.mu.Unlock()
	for color, want := range map[sdk.Color]string{sdk.Blue: blue, sdk.Green: green, sdk.Neutral: gateway} {
		if got := strings.Join(c.used[color][1:], " "); got != want {
			c.t.Errorf("%s has used %q, want %q", color, got, want)
		}
	}
}

// wantEverywhere checks the original, and the content that each process uses now.
func (c *cluster) wantEverywhere(want string) {
	c.t.Helper()
	time.Sleep(time.Second)
	c.mu.Lock()
	defer c.mu.Unlock()
	if got, _ := c.nacos.configs.Load(c.t.Context(), dataID); got != want {
		c.t.Errorf("the original is %q, want %q", got, want)
	}
	for color, used := range c.used {
		if !strings.HasSuffix(used[len(used)-1], want) {
			c.t.Errorf("%s has used %q, want %q at the end", color, used, want)
		}
	}
}
