package plaincallers_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
)

const group = "DEFAULT_GROUP"

// caller is one kind of caller, which is a row of the table.
type caller struct {
	what, mode, balancer string
	call                 func(t *testing.T, n int) (byPort map[int]int, failed int)
}

func (c *caller) name() string { return c.what + " | " + c.mode + " | `" + c.balancer + "`" }

var (
	modes     = []string{dubbotest.Interface, dubbotest.Application}
	balancers = []string{"random", "roundrobin"}
)

// processGroup contains the providers of one service and callers of all kinds.
type processGroup struct {
	server         *nacos.Server
	service, iface string   // the service's name is also the group of its rules
	mode           string   // of registration
	discovery      []string // modes in which callers can find the providers
	names          []string // of the providers' records
	providers      []*dubbotest.Node
	callers        []*caller
	watcher        *javacaller.Caller
}

// fleets numbers the fleets. Their names are the same in each run, so that the Java interfaces are
// compiled only once.
var fleets atomic.Int32

// newFleet starts providers and callers without the SDK.
func newFleet(t *testing.T, mode string, providers int) *processGroup {
	t.Helper()
	id := fmt.Sprint("n", fleets.Add(1))
	f := &processGroup{server: nacos.Shared(t), service: "plain-" + id, iface: "bluegreen." + id + ".Order", mode: mode}
	for i, name := range []string{"providers:" + f.iface + "::", f.service} {
		if mode == dubbotest.All || mode == modes[i] {
			f.discovery, f.names = append(f.discovery, modes[i]), append(f.names, name)
		}
	}
	// If two providers of a new interface start at the same time, one of them fails in dubbo-go,
	// because both try to create the document with the name of the application.
	for range providers {
		f.providers = append(f.providers, f.startProvider(t, ""))
		f.awaitListed(t, len(f.providers))
	}
	f.startCallers(t)
	return f
}

// startProvider starts a provider. It has the SDK if it has a colour.
func (f *processGroup) startProvider(t *testing.T, color string) *dubbotest.Node {
	t.Helper()
	return dubbotest.Start(t, dubbotest.Config{
		App: f.service, Color: color, Plain: color == "", Registry: f.server.Addr(), RulesGroup: f.service,
		Mode: f.mode, Provide: []string{f.iface}, Quick: true,
	})
}

// awaitListed waits until the registry contains this number of providers under each name.
func (f *processGroup) awaitListed(t *testing.T, providers int) {
	t.Helper()
	for _, name := range f.names {
		eventually.NoError(t, name+" is registered", func() error {
			list, err := f.server.AdminList(t.Context(), group, name)
			if err == nil && len(list) != providers {
				err = fmt.Errorf("%d providers, want %d", len(list), providers)
			}
			return err
		})
	}
}

// startCallers starts the callers without the SDK.
func (f *processGroup) startCallers(t *testing.T) {
	t.Helper()
	if f.mode != dubbotest.Interface {
		rulestest.AwaitProvider(t, f.server.Addr(), f.iface)
	}
	var nodes []*dubbotest.Node
	for _, mode := range f.discovery {
		for _, balancer := range balancers {
			n := dubbotest.Spawn(t, dubbotest.Config{
				App: "plain-caller", Plain: true, Registry: f.server.Addr(), Mode: mode, Balancer: balancer, Consume: []string{f.iface},
			})
			nodes = append(nodes, n)
			f.callers = append(f.callers, &caller{"dubbo-go 3.3.2", mode, balancer, goCalls(n)})
		}
	}
	for _, mode := range f.discovery {
		java := javacaller.Start(t, javacaller.Config{
			Registry: f.server.Addr(), Timeout: eventually.Limit, Interface: f.iface, Methods: []string{dubbotest.Method}, Request: ";",
			Mode: mode, LoadBalance: strings.Join(balancers, ","),
		})
		f.watcher = java
		for _, balancer := range balancers {
			f.callers = append(f.callers, &caller{"Java Dubbo " + javacaller.DubboVersion, mode, balancer, javaCalls(java, balancer)})
		}
	}
	for _, n := range nodes {
		n.Ready()
	}
	for _, name := range f.names {
		if err := f.watcher.Watch(name, group); err != nil {
			t.Fatal(err)
		}
	}
}

func goCalls(n *dubbotest.Node) func(*testing.T, int) (map[int]int, int) {
	return func(t *testing.T, times int) (map[int]int, int) {
		t.Helper()
		got, byPort, failed := n.Call(n.Cfg.Consume[0], "", times, 1), map[int]int{}, 0
		for reply, n := range got.Replies {
			byPort[port(t, reply)] += n
		}
		for _, n := range got.Errors {
			failed += n
		}
		return byPort, failed
	}
}

func javaCalls(c *javacaller.Caller, balancer string) func(*testing.T, int) (map[int]int, int) {
	return func(t *testing.T, times int) (map[int]int, int) {
		t.Helper()
		tally, err := c.CallBy(balancer, times, 0)
		if err != nil {
			t.Fatal(err)
		}
		byPort := map[int]int{}
		for reply, n := range tally.Replies {
			byPort[port(t, reply)] += n.N
		}
		return byPort, tally.Failed()
	}
}

// port returns the port in a reply, which has the form service/colour/port/version.
func port(t *testing.T, reply string) int {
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

// pushed waits until the Java client of Nacos has received lists for all names that satisfy ok.
func (f *processGroup) pushed(t *testing.T, what string, ok func(byPort map[int]javacaller.PushInstance) bool) {
	t.Helper()
	for _, name := range f.names {
		eventually.True(t, name+" is shown "+what, func() bool {
			pushes := f.watcher.Pushes(name, group)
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
