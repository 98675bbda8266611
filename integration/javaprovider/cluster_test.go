package javaprovider_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/javaprovider"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	channelName          = "checkout"
	orderService         = "shop-order" // with the SDK
	stockService         = "java-stock" // without the SDK
	orderInterface       = "bluegreen.java.Order"
	stockInterface       = "bluegreen.java.Stock"
	stockInterfaceRecord = "providers:" + stockInterface + "::"
	registryGroup        = "DEFAULT_GROUP"
	rulesGroup           = "BG_JAVA"
	bluePort             = 21101
	greenPort            = 21102
)

// discoveryModes lists the modes of discovery.
var discoveryModes = []string{dubbotest.Interface, dubbotest.Application}

// testCluster contains a Java service with two colours, a service with the SDK that calls it, and
// callers of all kinds.
type testCluster struct {
	server  *nacos.Server
	store   *store.Store
	callers []*caller
	events  []string
}

// caller calls the Java service directly or through order.
type caller struct {
	name       string
	makeCalls  func(n int) (byReply map[string]int, failed int)
	sdkProcess *dubbotest.Node // nil for a caller without the SDK
}

func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	s := &testCluster{server: nacos.Shared(t)}
	s.openStore(t)
	for color, port := range map[string]int{"blue": bluePort, "green": greenPort} {
		javaprovider.Spawn(t, javaprovider.Config{
			Registry: s.server.Addr(), Application: stockService, Interface: stockInterface, Methods: []string{dubbotest.Method}, Port: port,
			Reply: fmt.Sprintf("%s/%s/%d/", stockService, color, port), Parameters: map[string]string{"zone": color},
		})
	}
	for _, name := range []string{stockInterfaceRecord, stockService} {
		eventually.True(t, name+" has both", func() bool {
			list, err := s.server.AdminList(t.Context(), registryGroup, name)
			return err == nil && len(list) == 2
		})
	}
	nodes := make([]*dubbotest.Node, 0, 2+2*len(discoveryModes))
	for _, color := range sdk.Colors {
		nodes = append(nodes, dubbotest.Spawn(t, dubbotest.Config{
			App: orderService, Color: color.String(), Registry: s.server.Addr(), RulesGroup: rulesGroup, Mode: dubbotest.All,
			Provide: []string{orderInterface}, Consume: []string{stockInterface}, SkipStopNotice: true,
		}))
	}
	dubbotest.AwaitListed(t, nodes...)
	for _, mode := range discoveryModes {
		nodes = append(nodes, s.startGoCaller(t, mode, false), s.startGoCaller(t, mode, true))
	}
	for _, mode := range discoveryModes {
		s.startJavaCaller(t, mode)
	}
	for _, n := range nodes {
		n.AwaitReady()
	}
	return s
}

// startGoCaller starts a caller without waiting for it.
func (s *testCluster) startGoCaller(t *testing.T, mode string, plain bool) *dubbotest.Node {
	t.Helper()
	c := &caller{name: "Go with the SDK by " + mode}
	n := dubbotest.Spawn(t, dubbotest.Config{
		App: "gateway-" + mode, Registry: s.server.Addr(), RulesGroup: rulesGroup, Mode: mode, WithoutSDK: plain,
		Consume: []string{orderInterface, stockInterface}, SkipStopNotice: true,
	})
	if c.sdkProcess = n; plain {
		c.name, c.sdkProcess = "plain Go by "+mode, nil
	}
	c.makeCalls = func(times int) (map[string]int, int) {
		got, failed := n.Call(stockInterface, "", times, 1), 0
		for text, x := range got.Errors {
			t.Logf("%s: %s", c.name, text)
			failed += x
		}
		return got.Replies, failed
	}
	s.callers = append(s.callers, c)
	return n
}

func (s *testCluster) startJavaCaller(t *testing.T, mode string) {
	t.Helper()
	c := &caller{name: "Java by " + mode}
	java := javacaller.Start(t, javacaller.Config{
		Registry: s.server.Addr(), Interface: stockInterface, Methods: []string{dubbotest.Method}, Request: ";", Mode: mode,
	})
	c.makeCalls = func(times int) (map[string]int, int) {
		tally, err := java.Call(times, 0)
		if err != nil {
			t.Fatal(err)
		}
		replies := map[string]int{}
		for text, x := range tally.Replies {
			replies[text] = x.N
		}
		return replies, tally.Failed() - tally.GivenUp()
	}
	s.callers = append(s.callers, c)
}

// openStore creates the operator's store and the channel.
func (s *testCluster) openStore(t *testing.T) {
	t.Helper()
	n := rulestest.Open(t, s.server.Addr(), rulesGroup)
	began := time.Now()
	s.store = store.New(n, store.WithAuthor("java test"), store.WithPoll(250*time.Millisecond), store.WithSettle(500*time.Millisecond),
		store.WithQuiet(time.Second), store.WithTimeout(eventually.Limit), store.WithObserver(func(e store.Event) {
			t.Logf("%6.2f s  %s", time.Since(began).Seconds(), e)
			s.events = append(s.events, e.String())
		}))
	if _, err := s.store.Create(t.Context(), channelName, []string{orderService, stockService}); err != nil {
		t.Fatal(err)
	}
	if err := s.store.SetJitter(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
}

// hasEventWithWords reports whether an event of control contains all these words.
func (s *testCluster) hasEventWithWords(words ...string) bool {
	return slices.ContainsFunc(s.events, func(e string) bool {
		return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(e, w) })
	})
}

// countRepliesByColor returns the number of answers from each colour of a service.
func countRepliesByColor(service string, replies map[string]int) (by sdk.PerColor[int]) {
	for text, n := range replies {
		for _, c := range sdk.Colors {
			if strings.Contains(text, service+"/"+c.String()+"/") {
				by = by.With(c, by.Of(c)+n)
			}
		}
	}
	return by
}

type instance = nacos.Instance

// allInstancesMatch reports whether a condition is true for both instances under both names.
func (s *testCluster) allInstancesMatch(t *testing.T, ok func(instance) bool) bool {
	t.Helper()
	for _, name := range []string{stockInterfaceRecord, stockService} {
		list, err := s.server.AdminList(t.Context(), registryGroup, name)
		if err != nil {
			t.Fatal(err)
		}
		if len(list) != 2 || !ok(list[0]) || !ok(list[1]) {
			return false
		}
	}
	return true
}

// startGuard runs `bluegreen registry guard` for the Java service.
func (s *testCluster) startGuard(t *testing.T) *proc.Process {
	t.Helper()
	return s.startCommand(t, "registry", "guard", stockService, "--poll", "250ms", "--record", stockInterfaceRecord, "--record", stockService,
		"--blue", fmt.Sprint("127.0.0.1:", bluePort), "--green", fmt.Sprint("127.0.0.1:", greenPort))
}

// startCommand starts the bluegreen command with the address of the shared Nacos.
func (s *testCluster) startCommand(t *testing.T, args ...string) *proc.Process {
	t.Helper()
	exe, err := bluegreenCommand.Path()
	if err != nil {
		t.Fatal(err)
	}
	p, err := proc.Start(proc.Config{Path: exe, Dir: t.TempDir(), Args: append(args, "--nacos", s.server.Addr(), "--group", rulesGroup)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Stop(10 * time.Second)
		if t.Failed() {
			t.Logf("last lines of bluegreen %s:\n%s", strings.Join(args, " "), p.Tail(40))
		}
	})
	return p
}
