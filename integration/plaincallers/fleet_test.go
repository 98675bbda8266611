package plaincallers_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

const (
	service    = "plain-order"
	iface      = "bluegreen.plain.Order"
	registered = "providers:" + iface + "::"
	group      = "DEFAULT_GROUP"
	rulesGroup = "BG_PLAIN"
)

// names lists the service names under which each provider is registered: by interface and by
// application.
var names = []string{registered, service}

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

// fleet contains callers of all kinds, and one that only watches.
type fleet struct {
	server  *nacos.Server
	callers []*caller
	watcher *javacaller.Caller
}

// newFleet starts the callers. The providers must already be registered.
func newFleet(t *testing.T, s *nacos.Server) *fleet {
	t.Helper()
	f := &fleet{server: s}
	var nodes []*dubbotest.Node
	for _, mode := range modes {
		for _, balancer := range balancers {
			n := dubbotest.Spawn(t, dubbotest.Config{
				App: "plain-caller", Plain: true, Registry: s.Addr(), Mode: mode, Balancer: balancer, Consume: []string{iface},
			})
			nodes = append(nodes, n)
			f.callers = append(f.callers, &caller{"dubbo-go 3.3.2", mode, balancer, goCalls(n)})
		}
	}
	for _, mode := range modes {
		java := javacaller.Start(t, javacaller.Config{
			Registry: s.Addr(), Interface: iface, Methods: []string{dubbotest.Method}, Request: ";",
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
	for _, name := range names {
		if err := f.watcher.Watch(name, group); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

func goCalls(n *dubbotest.Node) func(*testing.T, int) (map[int]int, int) {
	return func(t *testing.T, times int) (map[int]int, int) {
		t.Helper()
		got, byPort, failed := n.Call(iface, "", times, 1), map[int]int{}, 0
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

// pushed waits until the Java client of Nacos has received lists for both names that satisfy ok.
func (f *fleet) pushed(t *testing.T, what string, ok func(byPort map[int]javacaller.PushInstance) bool) {
	t.Helper()
	for _, name := range names {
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
