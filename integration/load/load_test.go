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
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var processCount = soak.Pick(10, 50)

const (
	subscriberCount = 5
	serviceName     = "load-order"
)

// writeCountingClient is a naming client that records the times of its writes.
type writeCountingClient struct {
	naming_client.INamingClient
	redundantWrites atomic.Int64 // writes that change nothing

	mu                  sync.Mutex
	writeTimes          []time.Time
	lastWrite           vo.RegisterInstanceParam
	readsSinceLastWrite int // reads of the registry that could have led to a repair of the last write
}

func (c *writeCountingClient) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	c.mu.Lock()
	if reflect.DeepEqual(p, c.lastWrite) {
		c.redundantWrites.Add(1)
	}
	c.writeTimes, c.lastWrite, c.readsSinceLastWrite = append(c.writeTimes, time.Now()), p, 0
	c.mu.Unlock()
	return c.INamingClient.RegisterInstance(p)
}

func (c *writeCountingClient) copyWriteTimes() []time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.writeTimes)
}

// repairDelay is the time after a write from which a process repairs a record that differs.
const repairDelay = 3 * time.Second

// staleListFilter hides lists that do not contain the last write yet. With a slow server, the process
// would otherwise be right to write again.
type staleListFilter struct {
	registry.Reader
	writer *writeCountingClient
}

func (r staleListFilter) Instances(group, service string) ([]model.Instance, error) {
	list, err := r.Reader.Instances(group, service)
	c := r.writer
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.ContainsFunc(list, func(i model.Instance) bool { return i.Port == c.lastWrite.Port && i.Weight == c.lastWrite.Weight }) {
		return nil, errors.Join(err, errors.New("the list is outdated"))
	}
	if time.Since(c.writeTimes[len(c.writeTimes)-1]) > repairDelay {
		c.readsSinceLastWrite++
	}
	return list, nil
}

// processGroup contains the processes of one service on one Nacos.
type processGroup struct {
	t              *testing.T
	server         *nacos.Server
	rules          *sdk.MemorySource
	namingClients  []*writeCountingClient
	clients        []*sdk.Client
	receivedPushes atomic.Int64 // number of lists that subscribers have received
	rulesRevision  int64
}

func (f *processGroup) nacosClientConfig() ([]constant.ServerConfig, constant.ClientConfig) {
	return []constant.ServerConfig{*constant.NewServerConfig(f.server.Host(), uint64(f.server.Port()))}, constant.ClientConfig{
		TimeoutMs: uint64(eventually.Limit.Milliseconds()), NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, LogLevel: "error", UpdateThreadNum: 1,
		LogDir: tempdir.New(f.t), CacheDir: tempdir.New(f.t), DisableUseSnapShot: true, Username: login.User, Password: login.Password,
	}
}

func (f *processGroup) openNamingClient(servers []constant.ServerConfig, client constant.ClientConfig) (naming_client.INamingClient, error) {
	c, err := clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &client, ServerConfigs: servers})
	if err == nil {
		f.t.Cleanup(c.CloseClient)
	}
	return c, err
}

func newProcessGroup(t *testing.T) *processGroup {
	t.Helper()
	f := &processGroup{t: t, server: nacos.Shared(t)}
	var err error
	// Use rules in memory. Other tests measure the delivery of rules, and a connection to Nacos can
	// read a document at most five times per second.
	if f.rules, err = sdk.NewMemorySource(); err != nil {
		t.Fatal(err)
	}
	f.publishShare(3, 1, 0)
	f.namingClients, f.clients = make([]*writeCountingClient, processCount), make([]*sdk.Client, processCount)
	var wg sync.WaitGroup
	for worker := range 10 {
		wg.Go(func() {
			for i := worker; i < processCount; i += 10 {
				f.startProcess(i)
			}
		})
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return f
}

// startProcess starts one process. It runs in a goroutine, where t.Fatal is not allowed.
func (f *processGroup) startProcess(i int) {
	id := sdk.Identity{Service: serviceName, Color: sdk.Colors[i%2], Host: "host", PID: i + 1}
	client, err := sdk.NewClient(id, f.rules, sdk.WithLogger(slog.New(slog.DiscardHandler)), sdk.WithLastGoodFile(""))
	if err != nil {
		f.t.Error(err)
		return
	}
	f.t.Cleanup(func() { _ = client.Shutdown(context.Background()) })
	servers, cfg := f.nacosClientConfig()
	inner, err := f.openNamingClient(servers, cfg)
	if err != nil {
		f.t.Error(err)
		return
	}
	c := &writeCountingClient{INamingClient: inner}
	reader := registry.WithReader(func() (registry.Reader, error) {
		r, err := naming.Open(servers, cfg)
		return staleListFilter{r, c}, err
	})
	if _, err := registry.Follow(client, c, []vo.RegisterInstanceParam{{ServiceName: serviceName, Ip: "10.0.0.1", Port: uint64(20000 + i)}},
		reader, registry.WithReconcileInterval(soak.Pick(500*time.Millisecond, 2*time.Second)), registry.WithFarewell(0)); err != nil {
		f.t.Error(err)
		return
	}
	f.namingClients[i], f.clients[i] = c, client
}

// publishShare publishes the share and the maximum delay of writes.
func (f *processGroup) publishShare(blue, green int, jitter time.Duration) {
	f.t.Helper()
	f.publishChannel(&sdk.Channel{
		Name: "load", Services: []string{serviceName}, Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.Both(sdk.Full),
	}, jitter)
}

func (f *processGroup) publishChannel(ch *sdk.Channel, jitter time.Duration) {
	f.t.Helper()
	f.rulesRevision++
	ch.APIVersion, ch.Revision, ch.State, ch.WhenEmpty = sdk.APIVersion, f.rulesRevision, sdk.Active, sdk.UseOther
	bound := sdk.Duration(jitter)
	ix := sdk.Index{APIVersion: sdk.APIVersion, Revision: f.rulesRevision, Channels: map[string]int64{ch.Name: f.rulesRevision}, Settings: sdk.Settings{JitterMax: &bound}}
	doc, err := ch.Document()
	if err != nil {
		f.t.Fatal(err)
	}
	index, err := ix.Document()
	if err != nil {
		f.t.Fatal(err)
	}
	f.rules.Put(catalog.Index, index) // before the channel, so that its change uses the new delay
	f.rules.Put(sdk.ChannelDataID(ch.Name), doc)
}

// addSubscribers adds subscribers of the service.
func (f *processGroup) addSubscribers() {
	for range subscriberCount {
		c, err := f.openNamingClient(f.nacosClientConfig())
		if err != nil {
			f.t.Fatal(err)
		}
		err = c.Subscribe(&vo.SubscribeParam{ServiceName: serviceName, SubscribeCallback: func([]model.Instance, error) { f.receivedPushes.Add(1) }})
		if err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f *processGroup) sortedWriteTimes() []time.Time {
	var all []time.Time
	for _, c := range f.namingClients {
		all = append(all, c.copyWriteTimes()...)
	}
	slices.SortFunc(all, time.Time.Compare)
	return all
}

// countServerLogLines counts the lines that name the service in a log of the server.
func (f *processGroup) countServerLogLines(file, what string) int {
	f.t.Helper()
	if f.server.Home() == "" {
		f.t.Skip("the logs of an external server are unknown")
	}
	b, err := os.ReadFile(filepath.Join(f.server.Home(), "logs", file))
	if err != nil {
		f.t.Fatal(err)
	}
	n := 0
	for line := range strings.Lines(string(b)) {
		if strings.Contains(line, what) && strings.Contains(line, serviceName) {
			n++
		}
	}
	return n
}

// The texts by which the server's logs identify a write of a client and a push to a client.
const (
	writeLogMarker = "Client change for service"
	pushLogMarker  = "[PUSH-SUCC]"
)

// TestShareChangeWritesEachRecordOnce changes the larger share, so that every record changes, and
// counts the writes on the server.
func TestShareChangeWritesEachRecordOnce(t *testing.T) {
	t.Parallel()
	f := newProcessGroup(t)
	f.addSubscribers()
	eventually.True(f.t, "all are registered", func() bool {
		list, err := f.server.AdminList(t.Context(), "DEFAULT_GROUP", serviceName)
		return err == nil && len(list) == processCount
	})
	f.awaitNoMoreWrites()
	shares := [][2]int{{1, 3}, {3, 1}}
	for i, jitter := range []time.Duration{0, 2 * time.Second} {
		t.Run(fmt.Sprint("jitter ", jitter), func(t *testing.T) {
			before, changes, pushed := len(f.sortedWriteTimes()), f.countServerLogLines("naming-server.log", writeLogMarker), f.countServerLogLines("naming-push.log", pushLogMarker)
			heard := f.receivedPushes.Load()
			began := time.Now()
			f.publishShare(shares[i][0], shares[i][1], jitter)
			eventually.True(f.t, "every record says what the rules say", func() bool { return f.recordsMatchShare(shares[i][0], shares[i][1]) })
			f.awaitNoMoreWrites()
			all := f.sortedWriteTimes()[before:]
			if len(all) != processCount {
				t.Errorf("%d writes, want %d, one for each record", len(all), processCount)
			}
			if got := f.countServerLogLines("naming-server.log", writeLogMarker) - changes; got != processCount {
				t.Errorf("the server logged %d writes, want %d", got, processCount)
			}
			t.Logf("jitter %v: %d writes from %v to %v after the publish began; %d pushes sent to %d subscribers, who were called %d times",
				jitter, len(all), all[0].Sub(began).Round(time.Millisecond), all[len(all)-1].Sub(began).Round(time.Millisecond),
				f.countServerLogLines("naming-push.log", pushLogMarker)-pushed, subscriberCount, f.receivedPushes.Load()-heard)
		})
	}
}

// recordsMatchShare reports whether all records on the server match the share.
func (f *processGroup) recordsMatchShare(blue, green int) bool {
	list, err := f.server.AdminList(f.t.Context(), "DEFAULT_GROUP", serviceName)
	if err != nil || len(list) != processCount {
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

// awaitNoMoreWrites waits until each process has compared its record with the registry three times
// without another write, and the server has logged all writes.
func (f *processGroup) awaitNoMoreWrites() {
	f.t.Helper()
	for _, c := range f.namingClients {
		eventually.True(f.t, "no more writes", func() bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.readsSinceLastWrite >= 3
		})
		if n := c.redundantWrites.Swap(0); n > 0 {
			f.t.Errorf("a process has repeated %d writes, want none", n)
		}
	}
	eventually.True(f.t, "the server logs the writes", func() bool {
		return f.countServerLogLines("naming-server.log", writeLogMarker) >= len(f.sortedWriteTimes())
	})
}
