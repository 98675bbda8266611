// Package regsuite tests that the registrations of dubbo-go follow the rules. The same suite runs
// with the devstack and with a real Nacos.
package regsuite

import (
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Target is the server under test.
type Target struct {
	Addr   string // host:port; the gRPC port is 1000 higher
	Server constant.ServerConfig
	// ListInstances returns all records of a service, including disabled ones.
	ListInstances func(t *testing.T, service string) []model.Instance
	// Restarts is how often a drained process is restarted in each mode.
	Restarts int
	// CutConnections disconnects all clients for a while. It is nil if this is not possible.
	CutConnections func(t *testing.T)
}

// Run runs the suite.
func Run(t *testing.T, target Target) {
	t.Run("born drained", func(t *testing.T) { testDrainedProcessStaysHidden(t, target) })
	t.Run("follows the rules", func(t *testing.T) { testRegistrationFollowsRules(t, target) })
	t.Run("keeps its state after a disconnect", func(t *testing.T) { testDisconnect(t, target) })
	t.Run("stops clean", func(t *testing.T) { testStopRemovesRecords(t, target) })
}

var modes = []string{dubbotest.Interface, dubbotest.Application, dubbotest.All}

// registeredNames returns the names under which a node registers.
func registeredNames(mode, app, iface string) []string {
	byInterface := "providers:" + iface + "::"
	switch mode {
	case dubbotest.Application:
		return []string{app}
	case dubbotest.All:
		return []string{app, byInterface}
	}
	return []string{byInterface}
}

func activeChannel(service string, blue, green int, stageBlue, stageGreen sdk.Stage) *sdk.Channel {
	return rulestest.Active("release", service, sdk.PerColor[int]{Blue: blue, Green: green}, sdk.PerColor[sdk.Stage]{Blue: stageBlue, Green: stageGreen})
}

// watcher is a plain subscriber of nacos-sdk-go that stores all received lists.
type watcher struct {
	t       *testing.T
	target  Target
	service string

	mu         sync.Mutex
	lists      [][]model.Instance
	lastListAt time.Time // time of the last list
}

// maxListAge is the age of the last list from which a watcher queries the server itself. With
// nacos-sdk-go v2.3.6, the first list may arrive after a newer push.
const maxListAge = 10 * time.Second

func watch(t *testing.T, target Target, service string) *watcher {
	t.Helper()
	client := namingtest.Open(t, target.Server.IpAddr, target.Server.Port)
	w := &watcher{t: t, target: target, service: service, lastListAt: time.Now()}
	namingtest.Subscribe(t, client, &vo.SubscribeParam{ServiceName: service, GroupName: "DEFAULT_GROUP", SubscribeCallback: w.storeList})
	return w
}

// storeList stores a list. nacos-sdk-go reports an empty list as an error.
func (w *watcher) storeList(list []model.Instance, err error) {
	if err != nil {
		list = nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lists, w.lastListAt = append(w.lists, slices.Clone(list)), time.Now()
}

// refresh queries the server as a new subscriber would, if the last list is old.
func (w *watcher) refresh() {
	w.mu.Lock()
	old := time.Since(w.lastListAt) > maxListAge
	w.mu.Unlock()
	if old {
		w.storeList(namingtest.Open(w.t, w.target.Server.IpAddr, w.target.Server.Port).SelectInstances(vo.SelectInstancesParam{ServiceName: w.service, GroupName: "DEFAULT_GROUP", HealthyOnly: true}))
	}
}

// seenPorts returns all ports that were ever in a list.
func (w *watcher) seenPorts() map[uint64]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	seen := map[uint64]bool{}
	for _, list := range w.lists {
		for _, i := range list {
			seen[i.Port] = true
		}
	}
	return seen
}

// currentInstance returns the instance of a port in the newest list.
func (w *watcher) currentInstance(port int) (model.Instance, bool) {
	w.refresh()
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.lists) == 0 {
		return model.Instance{}, false
	}
	for _, i := range w.lists[len(w.lists)-1] {
		if i.Port == uint64(port) {
			return i, true
		}
	}
	return model.Instance{}, false
}

// testDrainedProcessStaysHidden repeatedly restarts a process of a drained colour, alternately killed and stopped. No
// subscriber may ever see it.
func testDrainedProcessStaysHidden(t *testing.T, target Target) {
	for _, mode := range modes {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			app, iface := "drained-"+mode, "reg.Drained"+mode
			group := "BG_DRAINED_" + mode
			r := rulestest.New(t, target.Addr, group)
			r.Publish(activeChannel(app, 0, 1, sdk.Out, sdk.Full))
			names := registeredNames(mode, app, iface)
			var watchers []*watcher
			for _, name := range names {
				watchers = append(watchers, watch(t, target, name))
			}
			green := dubbotest.Start(t, dubbotest.Config{
				App: app, Color: "green", Registry: target.Addr, RulesGroup: group, Mode: mode, Provide: []string{iface},
			})
			for _, w := range watchers {
				eventually.True(t, "green is listed", func() bool { _, ok := w.currentInstance(green.Cfg.Port); return ok })
			}
			restartDrainedProcess(t, target, mode, group, app, iface, names)
			for i, w := range watchers {
				if seen := w.seenPorts(); len(seen) != 1 || !seen[uint64(green.Cfg.Port)] {
					t.Errorf("%s: ports %v were shown, want only %d", names[i], seen, green.Cfg.Port)
				}
			}
			green.Stop()
		})
	}
}

func restartDrainedProcess(t *testing.T, target Target, mode, group, app, iface string, names []string) {
	port := freeport.New(t)
	for i := range target.Restarts {
		blue := dubbotest.Start(t, dubbotest.Config{
			App: app, Color: "blue", Version: fmt.Sprint(i), Registry: target.Addr, RulesGroup: group,
			Mode: mode, Port: port, Provide: []string{iface}, SkipStopNotice: true,
		})
		for _, name := range names {
			awaitDisabled(t, target, blue, name)
		}
		if i%2 == 0 {
			blue.Kill()
		} else {
			blue.Stop()
		}
	}
}

// awaitDisabled waits until the registry has a disabled record of the restarted process. The
// version of the process is the number of the restart.
func awaitDisabled(t *testing.T, target Target, n *dubbotest.Node, name string) {
	t.Helper()
	port, version := uint64(n.Cfg.Port), n.Cfg.Version
	defer func() {
		if t.Failed() {
			t.Logf("port %d: the registry has %+v; the process has %+v", port, target.ListInstances(t, name), n.Naming())
		}
	}()
	eventually.True(t, fmt.Sprintf("restart %s: %s has a disabled record", version, name), func() bool {
		for _, x := range target.ListInstances(t, name) {
			if x.Port == port && x.Enable {
				t.Fatalf("restart %s: %s: registered enabled", version, name)
			}
			// Ignore the record of the previous process, which was killed.
			if x.Port == port && x.Metadata[registry.KeyVersion] == version {
				return true
			}
		}
		return false
	})
}

// testRegistrationFollowsRules moves a colour through its stages and checks the lists that subscribers receive.
func testRegistrationFollowsRules(t *testing.T, target Target) {
	for _, mode := range modes {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			app, iface, group := "follow-"+mode, "reg.Follow"+mode, "BG_FOLLOW_"+mode
			r := rulestest.New(t, target.Addr, group)
			r.Publish(activeChannel(app, 1, 1, sdk.Full, sdk.Full))
			start := func(color string) *dubbotest.Node {
				return dubbotest.Start(t, dubbotest.Config{
					App: app, Color: color, Registry: target.Addr, RulesGroup: group, Mode: mode, Provide: []string{iface},
				})
			}
			blue, green := start("blue"), start("green")
			for _, name := range registeredNames(mode, app, iface) {
				checkStages(t, target, r, watch(t, target, name), app, blue, green)
			}
			for _, n := range []*dubbotest.Node{blue, green} {
				n.Stop()
			}
		})
	}
}

func checkStages(t *testing.T, target Target, r *rulestest.Rules, w *watcher, app string, blue, green *dubbotest.Node) {
	t.Helper()
	expect := func(what string, n *dubbotest.Node, weight float64, meta string) {
		t.Helper()
		var got model.Instance
		defer func() {
			if t.Failed() {
				t.Logf("%s: last seen %+v; the registry has %+v; the process has %+v", what, got, target.ListInstances(t, w.service), n.Naming())
			}
		}()
		eventually.True(t, what, func() bool {
			var ok bool
			got, ok = w.currentInstance(n.Cfg.Port)
			return ok && got.Weight == weight && got.Metadata["weight"] == meta
		})
	}
	r.Publish(activeChannel(app, 1, 1, sdk.Full, sdk.Full))
	expect("blue 1:1", blue, 100, "100")
	expect("green 1:1", green, 100, "100")
	r.Publish(activeChannel(app, 1, 3, sdk.Full, sdk.Full))
	expect("blue 1:3", blue, 33, "33")
	r.Publish(activeChannel(app, 0, 1, sdk.Registered, sdk.Full))
	expect("blue 0:1", blue, 1, "0")
	r.Publish(activeChannel(app, 0, 1, sdk.Out, sdk.Full))
	eventually.True(t, "blue is out", func() bool { _, ok := w.currentInstance(blue.Cfg.Port); return !ok })
	r.Publish(activeChannel(app, 9, 1, sdk.Full, sdk.Full))
	expect("blue 9:1", blue, 100, "100")
	expect("green 9:1", green, 11, "11")
}

// testDisconnect disconnects all clients. A drained process must stay hidden, and later changes of the rules
// must still take effect.
func testDisconnect(t *testing.T, target Target) {
	if target.CutConnections == nil {
		t.Skip("this target cannot cut connections")
	}
	app, iface, group := "cut", "reg.Cut", "BG_CUT"
	r := rulestest.New(t, target.Addr, group)
	r.Publish(activeChannel(app, 0, 1, sdk.Out, sdk.Full))
	w := watch(t, target, "providers:"+iface+"::")
	start := func(color string) *dubbotest.Node {
		return dubbotest.Start(t, dubbotest.Config{
			App: app, Color: color, Registry: target.Addr, RulesGroup: group, Provide: []string{iface},
		})
	}
	green, blue := start("green"), start("blue")
	eventually.True(t, "green is listed", func() bool { _, ok := w.currentInstance(green.Cfg.Port); return ok })
	target.CutConnections(t)
	eventually.True(t, "green is back", func() bool {
		_, ok := w.currentInstance(green.Cfg.Port)
		return ok && len(target.ListInstances(t, "providers:"+iface+"::")) == 2
	})
	if w.seenPorts()[uint64(blue.Cfg.Port)] {
		t.Error("blue was listed, although it is at stage out")
	}
	r.Publish(activeChannel(app, 1, 1, sdk.Full, sdk.Full))
	eventually.True(t, "blue is listed after it is opened", func() bool { _, ok := w.currentInstance(blue.Cfg.Port); return ok })
	green.Stop()
	blue.Stop()
}

// testStopRemovesRecords stops processes in service. All their records must disappear before the process ends,
// in mode `all` both of them, and none may return.
func testStopRemovesRecords(t *testing.T, target Target) {
	for _, mode := range modes {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			app, iface, group := "stop-"+mode, "reg.Stop"+mode, "BG_STOP_"+mode
			n := dubbotest.Start(t, dubbotest.Config{
				App: app, Color: "blue", Registry: target.Addr, RulesGroup: group, Mode: mode, Provide: []string{iface},
			})
			var watchers []*watcher
			for _, name := range registeredNames(mode, app, iface) {
				w := watch(t, target, name)
				watchers = append(watchers, w)
				eventually.True(t, "shown", func() bool { _, ok := w.currentInstance(n.Cfg.Port); return ok })
			}
			n.Signal(syscall.SIGTERM)
			// Query the server, because a watcher may receive the push late.
			eventually.True(t, "deregistered before the process exits", func() bool {
				left := slices.ContainsFunc(watchers, func(w *watcher) bool {
					return slices.ContainsFunc(target.ListInstances(t, w.service), func(i model.Instance) bool { return i.Port == uint64(n.Cfg.Port) })
				})
				select {
				case <-n.Exited():
					t.Fatal("the process exited before its instances were deregistered")
				default:
				}
				return !left
			})
			<-n.Exited()
			for _, w := range watchers {
				eventually.True(t, "watchers no longer list the instance", func() bool { _, ok := w.currentInstance(n.Cfg.Port); return !ok })
			}
			for _, w := range watchers {
				if _, back := w.currentInstance(n.Cfg.Port); back {
					t.Error("the instance was listed again after the stop")
				}
			}
		})
	}
}
