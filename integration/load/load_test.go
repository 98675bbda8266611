package load_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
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
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var processes = soak.Pick(10, 50)

const (
	subscribers = 5
	service     = "load-order"
)

// counting is a naming client that records the times of its writes.
type counting struct {
	naming_client.INamingClient
	repeats atomic.Int64 // writes that change nothing

	mu     sync.Mutex
	writes []time.Time
	last   vo.RegisterInstanceParam
	checks int // reads of the registry that could have led to a repair of the last write
}

func (c *counting) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	c.mu.Lock()
	if reflect.DeepEqual(p, c.last) {
		c.repeats.Add(1)
	}
	c.writes, c.last, c.checks = append(c.writes, time.Now()), p, 0
	c.mu.Unlock()
	return c.INamingClient.RegisterInstance(p)
}

func (c *counting) all() []time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.writes)
}

// repairDelay is the time after a write from which a process repairs a record that differs.
const repairDelay = 3 * time.Second

// currentReader hides lists that do not contain the last write yet. With a slow server, the process
// would otherwise be right to write again.
type currentReader struct {
	registry.Reader
	writer *counting
}

func (r currentReader) Instances(group, service string) ([]model.Instance, error) {
	list, err := r.Reader.Instances(group, service)
	c := r.writer
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.ContainsFunc(list, func(i model.Instance) bool { return i.Port == c.last.Port && i.Weight == c.last.Weight }) {
		return nil, errors.Join(err, errors.New("the list is outdated"))
	}
	if time.Since(c.writes[len(c.writes)-1]) > repairDelay {
		c.checks++
	}
	return list, nil
}

// processGroup contains the processes of one service on one Nacos.
type processGroup struct {
	t       *testing.T
	server  *nacos.Server
	rules   *sdk.MemorySource
	naming  []*counting
	clients []*sdk.Client
	pushes  atomic.Int64 // number of lists that subscribers have received
	rev     int64
}

func (f *processGroup) config() ([]constant.ServerConfig, constant.ClientConfig) {
	return []constant.ServerConfig{*constant.NewServerConfig(f.server.Host(), uint64(f.server.Port()))}, constant.ClientConfig{
		TimeoutMs: uint64(eventually.Limit.Milliseconds()), NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, LogLevel: "error", UpdateThreadNum: 1,
		LogDir: tempdir.New(f.t), CacheDir: tempdir.New(f.t), DisableUseSnapShot: true, Username: login.User, Password: login.Password,
	}
}

func (f *processGroup) open(servers []constant.ServerConfig, client constant.ClientConfig) (naming_client.INamingClient, error) {
	c, err := clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &client, ServerConfigs: servers})
	if err == nil {
		f.t.Cleanup(func() { naming.OneByOne(c.CloseClient) })
	}
	return c, err
}

func newFleet(t *testing.T) *processGroup {
	t.Helper()
	f := &processGroup{t: t, server: nacos.Shared(t)}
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
func (f *processGroup) start(i int) {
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
	reader := registry.WithReader(func() (registry.Reader, error) {
		r, err := naming.Open(servers, cfg)
		return currentReader{r, c}, err
	})
	if _, err := registry.Follow(client, c, []vo.RegisterInstanceParam{{ServiceName: service, Ip: "10.0.0.1", Port: uint64(20000 + i)}},
		reader, registry.WithReconcileInterval(soak.Pick(500*time.Millisecond, 2*time.Second)), registry.WithFarewell(0)); err != nil {
		f.t.Error(err)
		return
	}
	f.naming[i], f.clients[i] = c, client
}

// publish publishes the share and the maximum delay of writes.
func (f *processGroup) publish(blue, green int, jitter time.Duration) {
	f.t.Helper()
	f.put(&sdk.Channel{
		Name: "load", Services: []string{service}, Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.Both(sdk.Full),
	}, jitter)
}

func (f *processGroup) put(ch *sdk.Channel, jitter time.Duration) {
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
func (f *processGroup) subscribe() {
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

func (f *processGroup) writes() []time.Time {
	var all []time.Time
	for _, c := range f.naming {
		all = append(all, c.all()...)
	}
	slices.SortFunc(all, time.Time.Compare)
	return all
}

// logged counts the lines that name the service in a log of the server.
func (f *processGroup) logged(file, what string) int {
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
	t.Parallel()
	f := newFleet(t)
	f.subscribe()
	eventually.True(f.t, "all are registered", func() bool {
		list, err := f.server.AdminList(t.Context(), "DEFAULT_GROUP", service)
		return err == nil && len(list) == processes
	})
	f.awaitChecked()
	shares := [][2]int{{1, 3}, {3, 1}}
	for i, jitter := range []time.Duration{0, 2 * time.Second} {
		t.Run(fmt.Sprint("jitter ", jitter), func(t *testing.T) {
			before, changes, pushed := len(f.writes()), f.logged("naming-server.log", writeLine), f.logged("naming-push.log", pushLine)
			heard := f.pushes.Load()
			began := time.Now()
			f.publish(shares[i][0], shares[i][1], jitter)
			eventually.True(f.t, "every record says what the rules say", func() bool { return f.follows(shares[i][0], shares[i][1]) })
			f.awaitChecked()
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
func (f *processGroup) follows(blue, green int) bool {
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

// awaitChecked waits until each process has compared its record with the registry three times
// without another write, and the server has logged all writes.
func (f *processGroup) awaitChecked() {
	f.t.Helper()
	for _, c := range f.naming {
		eventually.True(f.t, "no more writes", func() bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.checks >= 3
		})
		if n := c.repeats.Swap(0); n > 0 {
			f.t.Errorf("a process has repeated %d writes, want none", n)
		}
	}
	eventually.True(f.t, "the server logs the writes", func() bool { return f.logged("naming-server.log", writeLine) >= len(f.writes()) })
}
