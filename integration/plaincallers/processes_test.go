package plaincallers_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
)

const registryGroup = "DEFAULT_GROUP"

// caller is one kind of caller, which is a row of the table.
type caller struct {
	framework, discoveryMode, balancer string
	makeCalls                          func(t *testing.T, n int) (byPort map[int]int, failed int)
}

func (c *caller) name() string {
	return c.framework + " | " + c.discoveryMode + " | `" + c.balancer + "`"
}

var (
	discoveryModes = []string{dubbotest.Interface, dubbotest.Application}
	balancers      = []string{"random", "roundrobin"}
)

// processGroup contains the providers of one service and callers of all kinds.
type processGroup struct {
	server                 *nacos.Server
	service, interfaceName string   // the service's name is also the group of its rules
	registrationMode       string   // of registration
	discoveryModes         []string // modes in which callers can find the providers
	recordNames            []string // of the providers' records
	providers              []*dubbotest.Node
	callers                []*caller
	watcher                *javacaller.Caller
}

// processGroupCount numbers the process groups. Their names are the same in each run, so that the
// Java interfaces are compiled only once.
var processGroupCount atomic.Int32

// newProcessGroup starts providers and callers without the SDK.
func newProcessGroup(t *testing.T, mode string, providers int) *processGroup {
	t.Helper()
	id := fmt.Sprint("n", processGroupCount.Add(1))
	f := &processGroup{server: nacos.Shared(t), service: "plain-" + id, interfaceName: "bluegreen." + id + ".Order", registrationMode: mode}
	for i, name := range []string{"providers:" + f.interfaceName + "::", f.service} {
		if mode == dubbotest.All || mode == discoveryModes[i] {
			f.discoveryModes, f.recordNames = append(f.discoveryModes, discoveryModes[i]), append(f.recordNames, name)
		}
	}
	// If two providers of a new interface start at the same time, one of them fails in dubbo-go,
	// because both try to create the document with the name of the application.
	for i := range providers {
		f.providers = append(f.providers, f.startProvider(t, ""))
		f.awaitProvidersListed(t, len(f.providers))
		if i == 0 {
			f.startGoCallers(t)
		}
	}
	f.startJavaCallers(t)
	return f
}

// startProvider starts a provider. It has the SDK if it has a colour.
func (f *processGroup) startProvider(t *testing.T, color string) *dubbotest.Node {
	t.Helper()
	cfg := dubbotest.Config{
		App: f.service, Color: color, WithoutSDK: color == "", Registry: f.server.Addr(), RulesGroup: f.service,
		Mode: f.registrationMode, Provide: []string{f.interfaceName}, SkipStopNotice: true,
	}
	if !cfg.WithoutSDK { // shares are measured with these; otherwise callers prefer the older provider for 10 minutes
		cfg.Overrides.WarmUp = time.Second
	}
	return dubbotest.Start(t, cfg)
}

// awaitProvidersListed waits until the registry contains this number of providers under each name.
func (f *processGroup) awaitProvidersListed(t *testing.T, providers int) {
	t.Helper()
	for _, name := range f.recordNames {
		eventually.NoError(t, name+" is registered", func() error {
			list, err := f.server.AdminList(t.Context(), registryGroup, name)
			if err == nil && len(list) != providers {
				err = fmt.Errorf("%d providers, want %d", len(list), providers)
			}
			return err
		})
	}
}

// startGoCallers starts the callers of dubbo-go without the SDK. Only one provider may be listed: nacos-sdk-go
// sorts its list in place when a push arrives, so a caller that is reading a longer first list can miss a provider.
func (f *processGroup) startGoCallers(t *testing.T) {
	t.Helper()
	if f.registrationMode != dubbotest.Interface {
		rulestest.AwaitProvider(t, f.server.Addr(), f.interfaceName)
	}
	var nodes []*dubbotest.Node
	for _, mode := range f.discoveryModes {
		for _, balancer := range balancers {
			n := dubbotest.Spawn(t, dubbotest.Config{
				App: "plain-caller", WithoutSDK: true, Registry: f.server.Addr(), Mode: mode, Balancer: balancer, Consume: []string{f.interfaceName},
			})
			nodes = append(nodes, n)
			f.callers = append(f.callers, &caller{"dubbo-go 3.3.3", mode, balancer, goCallFunc(n)})
		}
	}
	for _, n := range nodes {
		n.AwaitReady()
	}
}

// startJavaCallers starts the callers of Java Dubbo. The last one also watches the lists of instances.
func (f *processGroup) startJavaCallers(t *testing.T) {
	t.Helper()
	for _, mode := range f.discoveryModes {
		java := javacaller.Start(t, javacaller.Config{
			Registry: f.server.Addr(), Timeout: eventually.Limit, Interface: f.interfaceName, Methods: []string{dubbotest.Method}, Request: ";",
			Mode: mode, LoadBalance: strings.Join(balancers, ","),
		})
		f.watcher = java
		for _, balancer := range balancers {
			f.callers = append(f.callers, &caller{"Java Dubbo " + javacaller.DubboVersion, mode, balancer, javaCallFunc(java, balancer)})
		}
	}
	for _, name := range f.recordNames {
		if err := f.watcher.Watch(name, registryGroup); err != nil {
			t.Fatal(err)
		}
	}
}

func goCallFunc(n *dubbotest.Node) func(*testing.T, int) (map[int]int, int) {
	return func(t *testing.T, times int) (map[int]int, int) {
		t.Helper()
		got, byPort, failed := n.Call(n.Cfg.Consume[0], "", times, 1), map[int]int{}, 0
		for reply, n := range got.Replies {
			byPort[portFromReply(t, reply)] += n
		}
		for text, n := range got.Errors {
			t.Logf("%d calls: %s", n, text)
			failed += n
		}
		return byPort, failed
	}
}

func javaCallFunc(c *javacaller.Caller, balancer string) func(*testing.T, int) (map[int]int, int) {
	return func(t *testing.T, times int) (map[int]int, int) {
		t.Helper()
		tally, err := c.CallBy(balancer, times, 0)
		if err != nil {
			t.Fatal(err)
		}
		byPort := map[int]int{}
		for reply, n := range tally.Replies {
			byPort[portFromReply(t, reply)] += n.N
		}
		return byPort, tally.Failed()
	}
}

// portFromReply returns the port in a reply, which has the form service/colour/port/version.
func portFromReply(t *testing.T, reply string) int {
	t.Helper()
	parts := strings.Split(reply, "/")
	if len(parts) != 4 {
		t.Fatalf("reply %q", reply)
	}
	p, err := strconv.Atoi(parts[2])
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// awaitPushedInstances waits until the Java client of Nacos has received lists for all names that
// satisfy ok.
func (f *processGroup) awaitPushedInstances(t *testing.T, what string, ok func(byPort map[int]javacaller.PushInstance) bool) {
	t.Helper()
	for _, name := range f.recordNames {
		eventually.True(t, name+" is shown "+what, func() bool {
			pushes := f.watcher.Pushes(name, registryGroup)
			if len(pushes) == 0 {
				return false
			}
			byPort := map[int]javacaller.PushInstance{}
			for _, i := range pushes[len(pushes)-1].Instances {
				byPort[i.Port] = i
			}
			return ok(byPort)
		})
	}
}
