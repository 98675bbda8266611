package directory

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// process has its rules in memory, and "release" as their namespace.
type process struct {
	client *sdk.Client
	source *sdk.MemorySource
	config nacos.Config
}

func (p process) Tracer() *tracing.Tracer            { return tracing.New(p.client) }
func (p process) OnNacos(f func(nacos.Config) error) { _ = f(p.config) }

func stockChannel() *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Idle, Services: []string{"stock"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
}

func start(t *testing.T, address string, color sdk.Color) process {
	t.Helper()
	source, err := sdk.NewMemorySource(stockChannel())
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "stock", Color: color, Version: "v1"}, source)
	return process{client, source, nacos.Config{Address: address, Namespace: "release"}}
}

func (p process) register(t *testing.T, kind Kind, listener string) {
	t.Helper()
	if err := Of(p).Register(kind, listener, registry.Record{}); err != nil {
		t.Fatal(err)
	}
}

// watch subscribes, and returns a function that waits for a list of "port*weight".
func (p process) watch(t *testing.T, name string) func(want ...string) {
	t.Helper()
	var last atomic.Value
	err := Of(p).Subscribe(Location{Name: name}, func(list []model.Instance) {
		var texts []string
		for _, in := range list {
			texts = append(texts, fmt.Sprint(in.Port, "*", in.Weight))
		}
		slices.Sort(texts)
		last.Store(fmt.Sprint(texts))
	})
	if err != nil {
		t.Fatal(err)
	}
	return func(want ...string) {
		t.Helper()
		eventually.NoError(t, "the caller has the instances", func() error {
			if got := last.Load(); got != fmt.Sprint(want) {
				return fmt.Errorf("got %v, want %v", got, want)
			}
			return nil
		})
	}
}

func registerWithoutSDK(t *testing.T, cfg nacos.Config, name string, port uint64) {
	t.Helper()
	c, err := libraryclient.Open("", cfg.ClientParam)
	if err == nil {
		t.Cleanup(func() { _ = c.Close() })
		_, err = c.Client.RegisterInstance(vo.RegisterInstanceParam{ServiceName: name, Ip: "127.0.0.1", Port: port, Weight: 40, Enable: true, Healthy: true, Ephemeral: true})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestAdoptedServerJoinsItsNeighbours(t *testing.T) {
	address := devstack.RunT(t).Addr()
	registerWithoutSDK(t, nacos.Config{Address: address}, "stock.http", 1)
	registerWithoutSDK(t, nacos.Config{Address: address, Namespace: "release"}, "stock.http", 9) // another environment
	t.Setenv(envNamespace, "public")
	p := start(t, address, sdk.Neutral)
	p.register(t, HTTP, "127.0.0.1:2")
	p.watch(t, "stock.http")("1*40", "2*40")
	p.watch(t, "stock")("2*1")
	got := fmt.Sprintf("%s", p.client.State().Sections["provider"])
	if want := `[{"namespace":"public","groups":{"DEFAULT_GROUP":["stock","stock.http"]},"addresses":["127.0.0.1:2"]}]`; got != want {
		t.Errorf("reported %s, want %s", got, want)
	}
}

func TestEnvironmentsStayApart(t *testing.T) {
	for _, variable := range []string{envGroup, envNamespace} {
		t.Run(variable, func(t *testing.T) {
			server := devstack.RunT(t)
			live, test := start(t, server.Addr(), sdk.Neutral), start(t, server.Addr(), sdk.Neutral)
			live.register(t, GRPC, "127.0.0.1:1")
			t.Setenv(variable, "test")
			test.register(t, GRPC, "127.0.0.1:2")
			test.watch(t, "stock.grpc")("2*1")
			t.Setenv(variable, "")
			live.watch(t, "stock.grpc")("1*1")
		})
	}
}

func TestRecordsOfAServerWithANameFromAVariable(t *testing.T) {
	for copies, want := range map[string]string{
		"":      `{"shop":["stock.grpc","stock.rpc"]}`,
		"false": `{"shop":["stock.rpc"]}`,
		"true":  `{"DEFAULT_GROUP":["stock.grpc"],"shop":["stock.grpc","stock.rpc"]}`,
	} {
		t.Run("copy="+copies, func(t *testing.T) {
			t.Setenv(envCopy, copies)
			t.Setenv(envGroup, "shop")
			t.Setenv(envGRPCName, "stock.rpc")
			p := start(t, devstack.RunT(t).Addr(), sdk.Neutral)
			p.register(t, GRPC, "127.0.0.1:1")
			if got := fmt.Sprintf("%s", p.client.State().Sections["provider"]); !strings.Contains(got, `"groups":`+want) {
				t.Errorf("reported %s, want the groups %s", got, want)
			}
		})
	}
}

func TestProcessesWithAndWithoutSettingsWorkTogether(t *testing.T) {
	tier.Processes(t)
	server := devstack.RunT(t)
	green, blue := start(t, server.Addr(), sdk.Green), start(t, server.Addr(), sdk.Blue)
	green.register(t, GRPC, "127.0.0.1:1")
	awaitAtGreen := green.watch(t, "stock.grpc")
	t.Setenv(envNamespace, "prod")
	t.Setenv(envGroup, "shop")
	t.Setenv(envCopy, "true")
	blue.register(t, GRPC, "127.0.0.1:2")
	awaitAtGreen("1*1", "2*1")
	blue.watch(t, "stock.grpc")("1*1", "2*1")

	ch := stockChannel()
	ch.Revision, ch.State, ch.Share.Blue, ch.Stage.Blue = 2, sdk.Active, 0, sdk.Out
	text, err := ch.Document()
	if err != nil {
		t.Fatal(err)
	}
	blue.source.Put(sdk.ChannelDataID("shop"), text)
	eventually.True(t, "blue is disabled where green is not listed", func() bool {
		return !slices.ContainsFunc(server.Namespace("prod").Instances("shop", "stock.grpc"), func(in model.Instance) bool { return in.Enable })
	})
	awaitAtGreen("1*1")
}

func TestSettings(t *testing.T) {
	for _, tt := range []struct {
		listener, variable, value string
		record                    registry.Record
		want                      string
	}{
		{listener: "192.0.2.1:80", variable: "POD_IP", value: "192.0.2.2", want: "192.0.2.1 80 DEFAULT 0 map[kind:https version:v1 zone:blue]"},
		{listener: ":80", variable: envMetadata, value: "zone=east", want: "version:v1 zone:east]"},
		{listener: "[::]:80", variable: "POD_IP", value: "fd00::5", want: "fd00::5 80 "},
		{listener: ":80", variable: envAddress, value: "stock.example:8080", want: "stock.example 8080 "},
		{listener: ":80", variable: envAddress, value: "192.0.2.2", record: registry.Record{Address: "[fd00::6]"}, want: "fd00::6 80 "},
		{listener: ":80", variable: envCluster, value: "east", want: " east "},
		{listener: ":80", variable: envWeight, value: "0.5", want: " 0.5 "},
		{listener: ":80", variable: envMetadata, value: "a=1, kind=x,b=2=3,", record: registry.Record{Metadata: map[string]string{"a": "own"}}, want: "map[a:own b:2=3 kind:x version:v1 zone:blue]"},
		{listener: ":80", variable: envAddress, value: "http://stock", want: envAddress + ": invalid address"},
		{listener: ":80", variable: envAddress, value: "0.0.0.0", want: envAddress + ": invalid address"},
		{listener: ":80", variable: envWeight, value: "NaN", want: envWeight + ": invalid weight"},
		{listener: ":80", variable: envMetadata, value: "zone", want: envMetadata + ": invalid entry"},
		{listener: ":80", variable: envMetadata, value: "bg.color=blue", want: "is reserved"},
		{listener: ":80", record: registry.Record{Weight: -1}, want: "Record.Weight: invalid weight"},
		{listener: "stock", want: "missing port"},
		{listener: ":0", want: "want a port"},
		{listener: ":70000", want: "want a port"},
	} {
		t.Run(tt.want, func(t *testing.T) {
			if tt.variable != "" {
				t.Setenv(tt.variable, tt.value)
			}
			in, err := Of(start(t, "", sdk.Blue)).instanceOf(HTTPS, tt.listener, &tt.record)
			got := fmt.Sprintln(in.Ip, in.Port, in.ClusterName, in.Weight, in.Metadata)
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, tt.want) || err == nil && isAnyHost(in.Ip) {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

func FuzzAddress(f *testing.F) {
	for _, seed := range []string{"stock", "[fd00::5]:80", "fd00::5", ":0", "[]"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, address string) {
		if host, port, err := addressOf(&registry.Record{Address: address}, "192.0.2.1:80"); err == nil && (isAnyHost(host) || port == 0 || port > 65535) {
			t.Errorf("got %q and %d, want an error or an address to connect to", host, port)
		}
	})
}
