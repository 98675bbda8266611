// Package dubbogo_test runs the suites of dubbo-go processes with a real Nacos. They also run with
// the devstack.
package dubbogo_test

import (
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/integration/internal/proxy"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/converge"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/leaksuite"
	"github.com/bluegreen-go/bluegreen/internal/test/regsuite"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	os.Exit(loopback.Shared(m, nacos.Prepare))
}

// parallelUnlessSoak runs the default form of a test in parallel with others, because it mostly waits.
// The long form needs both processors.
func parallelUnlessSoak(t *testing.T) {
	if !soak.On() {
		t.Parallel()
	}
}

// TestAllProcessesFollowRuleChanges measures how fast all processes follow changes of the rules.
func TestAllProcessesFollowRuleChanges(t *testing.T) {
	target := soak.Pick(
		converge.Target{Readers: 10, Callers: 2, PlainCallers: 1, ShareChanges: 2, Aborts: 1},
		converge.Target{Readers: 50, Callers: 6, PlainCallers: 2, ShareChanges: 2, Aborts: 1})
	target.Addr = nacos.Shared(t).Addr()
	shares, aborts := converge.Run(t, target)
	t.Logf("shares\n%saborts\n%s", shares, aborts)
}

// TestRuleChangesDoNotLeak makes fewer changes than the long form with the devstack, because a push
// takes half a second with a real Nacos.
func TestRuleChangesDoNotLeak(t *testing.T) {
	parallelUnlessSoak(t)
	leaksuite.Run(t, leaksuite.Target{Addr: nacos.Shared(t).Addr(), Changes: 25, Cycles: 3})
}

func TestRestartsUnderLoadFailNoCalls(t *testing.T) {
	journey.Run(t, journey.Servers{Nacos: nacos.Shared(t).Addr()}, journey.RowsNamed(t, "restarts/by application"))
}

// outageDuration is how long the connections are cut.
const outageDuration = 5 * time.Second

// TestRegistrationFollowsRules checks that the registrations of processes follow the rules.
func TestRegistrationFollowsRules(t *testing.T) {
	parallelUnlessSoak(t)
	server := nacos.Shared(t)
	through, port, err := proxy.StartForNacos(server.Host(), server.Port())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(through.Close)
	regsuite.Run(t, regsuite.Target{
		Addr:          "127.0.0.1:" + strconv.Itoa(port),
		Server:        constant.ServerConfig{IpAddr: "127.0.0.1", Port: uint64(port)},
		Restarts:      soak.Pick(3, 100), // in each mode
		ListInstances: func(t *testing.T, service string) []model.Instance { return listInstances(t, server, service) },
		CutConnections: func(*testing.T) {
			through.Cut()
			time.Sleep(outageDuration) // real clock: Nacos must notice the outage
			through.Resume()
		},
	})
}

func listInstances(t *testing.T, server *nacos.Server, service string) []model.Instance {
	t.Helper()
	list, err := server.AdminList(t.Context(), "DEFAULT_GROUP", service)
	if err != nil {
		t.Fatal(err)
	}
	var out []model.Instance
	for _, i := range list {
		out = append(out, model.Instance{Ip: i.IP, Port: uint64(i.Port), Weight: i.Weight, Enable: i.Enabled, Metadata: i.Metadata})
	}
	return out
}
