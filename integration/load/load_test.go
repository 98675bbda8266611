package load_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	processes   = 50
	subscribers = 5
	service     = "load-order"
)

// counting is a naming client that records the times of its writes.
type counting struct {
	naming_client.INamingClient

	mu     sync.Mutex
	writes []time.Time
}

func (c *counting) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	c.mu.Lock()
	c.writes = append(c.writes, time.Now())
	c.mu.Unlock()
	return c.INamingClient.RegisterInstance(p)
}

func (c *counting) all() []time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.writes)
}

// fleet contains the processes of one service on one Nacos.
type fleet struct {
	t       *testing.T
	server  *nacos.Server
	rules   *sdk.MemorySource
	naming  []*counting
	clients []*sdk.Client
	pushes  atomic.Int64 // number of lists that subscribers have received
	rev     int64
}

func (f *fleet) config() ([]constant.ServerConfig, constant.ClientConfig) {
	return []constant.ServerConfig{*constant.NewServerConfig(f.server.Host(), uint64(f.server.Port()))}, constant.ClientConfig{
		TimeoutMs: 10000, NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, LogLevel: "error", UpdateThreadNum: 1,
		LogDir: tempdir.New(f.t), CacheDir: tempdir.New(f.t), DisableUseSnapShot: true,
	}
}

func (f *fleet) open(servers []constant.ServerConfig, client constant.ClientConfig) (naming_client.INamingClient, error) {
	c, err := clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &client, ServerConfigs: servers})
	if err == nil {
		f.t.Cleanup(c.CloseClient)
	}
	return c, err
}

func newFleet(t *testing.T) *fleet {
	t.Helper()
	f := &fleet{t: t, server: nacos.Shared(t)}
	var err error
	// Use rules in memory. Other tests measure the delivery of rules, and a connection to Nacos can
	// read a document at most five times per second.
	if f.rules, err = sdk.NewMemorySource(); err != nil {
		t.Fatal(err)
	}
	f.publish(3, 1, 0)
	f.naming, f.clients = make([]*counting, processes), make([]*sdk.Client, processes)
	var wg sync.WaitGroup
	for worker := range 10 {
		wg.Go(func() {
			for i := worker; i < processes; i += 10 {
				f.start(i)
			}
		})
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return f
}

// start starts one process. It runs in a goroutine, where t.Fatal is not allowed.
func (f *fleet) start(i int) {
	id := sdk.Identity{Service: service, Color: sdk.Colors[i%2], Host: "host", PID: i + 1}
	client, err := sdk.NewClient(id, f.rules, sdk.WithLogger(slog.New(slog.DiscardHandler)), sdk.WithLastGoodFile(""))
	if err != nil {
		f.t.Error(err)
		return
	}
	f.t.Cleanup(func() { _ = client.Shutdown(context.Background()) })
	servers, cfg := f.config()
	inner, err := f.open(servers, cfg)
	if err != nil {
		f.t.Error(err)
		return
	}
	c := &counting{INamingClient: inner}
	if _, err := registry.Follow(client, c, []vo.RegisterInstanceParam{{ServiceName: service, Ip: "10.0.0.1", Port: uint64(20000 + i)}},
		registry.WithServers(servers, cfg), registry.WithReconcileInterval(2*time.Second), registry.WithFarewell(0)); err != nil {
		f.t.Error(err)
		return
	}
	f.naming[i], f.clients[i] = c, client
}

// publish publishes the share and the maximum delay of writes.
func (f *fleet) publish(blue, green int, jitter time.Duration) {
	f.t.Helper()
	f.put(&sdk.Channel{
		Name: "load", Services: []string{service}, Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.Both(sdk.Full),
	}, jitter)
}

func (f *fleet) put(ch *sdk.Channel, jitter time.Duration) {
	f.t.Helper()
	f.rev++
	ch.APIVersion, ch.Revision, ch.State, ch.WhenEmpty = sdk.APIVersion, f.rev, sdk.Active, sdk.UseOther
	bound := sdk.Duration(jitter)
	ix := sdk.Index{APIVersion: sdk.APIVersion, Revision: f.rev, Channels: map[string]int64{ch.Name: f.rev}, Settings: sdk.Settings{JitterMax: &bound}}
	doc, err := ch.Document()
	if err != nil {
		f.t.Fatal(err)
	}
	index, err := ix.Document()
	if err != nil {
		f.t.Fatal(err)
	}
	f.rules.Put(sdk.IndexDataID, index) // before the channel, so that its change uses the new delay
	f.rules.Put(sdk.ChannelDataID(ch.Name), doc)
}

// subscribe adds subscribers of the service.
func (f *fleet) subscribe() {
	for range subscribers {
		c, err := f.open(f.config())
		if err != nil {
			f.t.Fatal(err)
		}
		err = c.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: func([]model.Instance, error) { f.pushes.Add(1) }})
		if err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f *fleet) writes() []time.Time {
	var all []time.Time
	for _, c := range f.naming {
		all = append(all, c.all()...)
	}
	slices.SortFunc(all, time.Time.Compare)
	return all
}

// logged counts the lines that name the service in a log of the server.
func (f *fleet) logged(file, what string) int {
	f.t.Helper()
	b, err := os.ReadFile(filepath.Join(f.server.Home(), "logs", file))
	if err != nil {
		f.t.Fatal(err)
	}
	n := 0
	for line := range strings.Lines(string(b)) {
		if strings.Contains(line, what) && strings.Contains(line, service) {
			n++
		}
	}
	return n
}

// The texts by which the server's logs identify a write of a client and a push to a client.
const (
	writeLine = "Client change for service"
	pushLine  = "[PUSH-SUCC]"
)

// TestOneWritePerRecord changes the larger share, so that every record changes, and counts the
// writes on the server.
func TestOneWritePerRecord(t *testing.T) {
	f := newFleet(t)
	f.subscribe()
	eventually.True(f.t, "all are registered", func() bool {
		list, err := f.server.AdminList(t.Context(), "DEFAULT_GROUP", service)
		return err == nil && len(list) == processes
	})
	f.quiet()
	shares := [][2]int{{1, 3}, {3, 1}}
	for i, jitter := range []time.Duration{0, 2 * time.Second} {
		t.Run(fmt.Sprint("jitter ", jitter), func(t *testing.T) {
			before, changes, pushed := len(f.writes()), f.logged("naming-server.log", writeLine), f.logged("naming-push.log", pushLine)
			heard := f.pushes.Load()
			began := time.Now()
			f.publish(shares[i][0], shares[i][1], jitter)
			eventually.True(f.t, "every record says what the rules say", func() bool { return f.follows(shares[i][0], shares[i][1]) })
			f.quiet()
			all := f.writes()[before:]
			if len(all) != processes {
				t.Errorf("%d writes, want %d, one for each record", len(all), processes)
			}
			if got := f.logged("naming-server.log", writeLine) - changes; got != processes {
				t.Errorf("the server logged %d writes, want %d", got, processes)
			}
			t.Logf("jitter %v: %d writes from %v to %v after the publish began; %d pushes sent to %d subscribers, who were called %d times",
				jitter, len(all), all[0].Sub(began).Round(time.Millisecond), all[len(all)-1].Sub(began).Round(time.Millisecond),
				f.logged("naming-push.log", pushLine)-pushed, subscribers, f.pushes.Load()-heard)
		})
	}
}

// follows reports whether all records on the server match the share.
func (f *fleet) follows(blue, green int) bool {
	list, err := f.server.AdminList(f.t.Context(), "DEFAULT_GROUP", service)
	if err != nil || len(list) != processes {
		return false
	}
	for _, i := range list {
		want := 100.0
		if small := blue < green; small == (i.Metadata[registry.KeyColor] == "blue") {
			want = 33
		}
		if i.Weight != want || !i.Enabled {
			return false
		}
	}
	return true
}

// quietTime is longer than a reconcile interval and the check that follows a write.
const quietTime = 7 * time.Second

// quiet waits until there were no writes for quietTime.
func (f *fleet) quiet() {
	f.t.Helper()
	n, since := len(f.writes()), time.Now()
	eventually.True(f.t, "no more writes", func() bool {
		if now := len(f.writes()); now != n {
			n, since = now, time.Now()
		}
		return time.Since(since) > quietTime
	})
}
