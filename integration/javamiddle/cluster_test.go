package javamiddle_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/javaprovider"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	rulesGroup      = "BG_JAVA_MIDDLE"
	checkoutChannel = "checkout"
	billingChannel  = "billing.eu" // Dubbo cannot match an attachment with a dot in its name

	orderService  = "middle-order"
	stockService  = "middle-stock"
	ledgerService = "middle-ledger"

	interfaceDiscoveryApp   = "middle-java-a"
	applicationDiscoveryApp = "middle-java-b"
)

var (
	servicesByChannel  = map[string][]string{checkoutChannel: {orderService, stockService}, billingChannel: {ledgerService}}
	javaApps           = []string{interfaceDiscoveryApp, applicationDiscoveryApp}
	interfaceByService = map[string]string{
		orderService: "bluegreen.middle.Order", stockService: "bluegreen.middle.Stock", ledgerService: "bluegreen.middle.Ledger",
		interfaceDiscoveryApp: "bluegreen.middle.JavaA", applicationDiscoveryApp: "bluegreen.middle.JavaB",
	}
)

// cluster has these calls. The Java services have no colour; all others have the SDK.
//
//	gateway → order → ledger
//	                → Java, discovery by interface   → stock, ledger
//	                → Java, discovery by application → stock, ledger
type cluster struct {
	t       *testing.T
	server  *nacos.Server
	store   *store.Store
	gateway *dubbotest.Node
	nodes   map[string]*dubbotest.Node // by service/colour
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, server: nacos.Shared(t), nodes: map[string]*dubbotest.Node{}}
	c.store = store.New(rulestest.Open(t, c.server.Addr(), rulesGroup), store.WithPoll(250*time.Millisecond), store.WithSettle(500*time.Millisecond),
		store.WithQuiet(time.Second), store.WithTimeout(eventually.Limit), store.WithAbortLimit(eventually.Limit))
	for channel, services := range servicesByChannel {
		c.failOnError(c.store.Create(t.Context(), channel, services))
	}
	c.failOnError(nil, c.store.SetJitter(t.Context(), 0))
	for _, color := range sdk.Colors {
		c.deployColor(color, "v1", stockService, ledgerService)
	}
	java := make([]*javaprovider.Provider, 0, len(javaApps))
	for app, discovery := range map[string]string{interfaceDiscoveryApp: javaprovider.Interface, applicationDiscoveryApp: javaprovider.Application} {
		java = append(java, javaprovider.Spawn(t, javaprovider.Config{
			Registry: c.server.Addr(), Application: app, Interface: interfaceByService[app], Methods: []string{dubbotest.Method}, Port: freeport.New(t),
			Reply: app, Calls: []string{interfaceByService[stockService], interfaceByService[ledgerService]}, Discovery: discovery,
		}))
	}
	for _, p := range java {
		p.Ready(t)
	}
	for _, color := range sdk.Colors {
		c.deployColor(color, "v1", orderService)
	}
	c.gateway = dubbotest.Start(t, dubbotest.Config{
		App: "middle-gateway", Registry: c.server.Addr(), RulesGroup: rulesGroup, SkipStopNotice: true,
		Consume: []string{interfaceByService[orderService], interfaceByService[interfaceDiscoveryApp], interfaceByService[applicationDiscoveryApp]},
	})
	return c
}

// deployColor starts the processes of a colour, after it has stopped the previous ones.
func (c *cluster) deployColor(color sdk.Color, version string, services ...string) {
	c.t.Helper()
	started := make([]*dubbotest.Node, 0, len(services))
	for _, service := range services {
		key := service + "/" + color.String()
		if old := c.nodes[key]; old != nil {
			old.Stop()
		}
		cfg := dubbotest.Config{
			App: service, Color: color.String(), Version: version, Registry: c.server.Addr(), RulesGroup: rulesGroup,
			Mode: dubbotest.All, Provide: []string{interfaceByService[service]}, SkipStopNotice: true,
		}
		if service == orderService {
			cfg.Mode, cfg.Consume = dubbotest.Interface, []string{interfaceByService[ledgerService], interfaceByService[interfaceDiscoveryApp], interfaceByService[applicationDiscoveryApp]}
			cfg.DefaultCalls = strings.Join(cfg.Consume, ";")
		}
		c.nodes[key] = dubbotest.Spawn(c.t, cfg)
		started = append(started, c.nodes[key])
	}
	for _, n := range started {
		n.AwaitReady()
	}
	// Open records the version that control sees, and the report of a stopped process stays for a
	// moment.
	eventually.True(c.t, "control sees only "+version+" on "+color.String(), func() bool {
		reports, err := c.store.Agents(c.t.Context())
		current := 0
		for i := range reports {
			if id := reports[i].Identity; id.Color == color && slices.Contains(services, id.Service) {
				if id.Version != version {
					return false
				}
				current++
			}
		}
		return err == nil && current == len(services)
	})
}

func (c *cluster) failOnError(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// runRegistryJavaCommand runs `bluegreen registry java` and returns its output.
func (c *cluster) runRegistryJavaCommand(args ...string) (string, error) {
	exe, err := bluegreenCommand.Path()
	if err != nil {
		return "", err
	}
	args = append([]string{"registry", "java", "--nacos", c.server.Addr(), "--group", rulesGroup}, args...)
	out, err := exec.CommandContext(c.t.Context(), exe, args...).CombinedOutput()
	return string(out), err
}

func (c *cluster) mustRunRegistryJavaCommand(args ...string) {
	c.t.Helper()
	if out, err := c.runRegistryJavaCommand(args...); err != nil {
		c.t.Fatalf("registry java %q: %v\n%s", args, err, out)
	}
}

// awaitJavaRoutes waits until both Java services send all calls with this attachment to the wanted
// colour of a service. Java does not report, and the quiet time of `open` is too short for a busy
// machine.
func (c *cluster) awaitJavaRoutes(attachment, service string, want sdk.Color) {
	c.t.Helper()
	const calls = 20
	for _, app := range javaApps {
		eventually.True(c.t, app+" calls "+want.String()+" for "+attachment, func() bool {
			got := 0
			for reply, n := range c.gateway.Call(interfaceByService[app], attachment, calls, 1).Replies {
				if strings.Contains(reply, service+"/"+want.String()+"/") {
					got += n
				}
			}
			return got == calls
		})
	}
}

// requestCounts counts requests.
type requestCounts struct {
	total, mixedColor int
	byChannel         map[string]sdk.PerColor[int] // by channel: requests that have reached the colour
}

func countRequests(replies map[string]int) requestCounts {
	sum := requestCounts{byChannel: map[string]sdk.PerColor[int]{}}
	for reply, n := range replies {
		isMixed := false
		for channel, services := range servicesByChannel {
			colors := 0
			for _, color := range sdk.Colors {
				if hasReachedColor(reply, services, color) {
					colors++
					sum.byChannel[channel] = sum.byChannel[channel].With(color, sum.byChannel[channel].Of(color)+n)
				}
			}
			isMixed = isMixed || colors != 1
		}
		if sum.total += n; isMixed {
			sum.mixedColor += n
		}
	}
	return sum
}

func hasReachedColor(reply string, services []string, color sdk.Color) bool {
	for _, service := range services {
		if strings.Contains(reply, service+"/"+color.String()+"/") {
			return true
		}
	}
	return false
}
