package differences

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// dubboFleet runs one dubbo-go process for each service and colour, and a gateway that calls them.
type dubboFleet struct {
	*scenario

	registry        string
	nodes           map[sdk.Color][]*dubbotest.Node
	gateway         *dubbotest.Node
	servedByVersion map[string]int // by version
}

func newDubboFleet(s *scenario) *dubboFleet {
	f := &dubboFleet{scenario: s, registry: devstack.RunT(s.t).Addr(), nodes: map[sdk.Color][]*dubbotest.Node{}}
	backend, err := nacos.Open(nacos.Config{Address: f.registry, CacheDir: s.t.TempDir(), LogDir: s.t.TempDir()})
	s.must(err)
	s.t.Cleanup(func() { _ = backend.Close(context.Background()) })
	s.connectOperator(backend)
	return f
}

func (f *dubboFleet) deploy(color sdk.Color, version string) {
	for _, n := range f.nodes[color] {
		n.Stop()
	}
	f.nodes[color] = nil
	for _, s := range f.testCase.code(version).Services {
		cfg := dubbotest.Config{App: s.Name, Color: color.String(), Version: version, Registry: f.registry, Provide: []string{s.Provides}, DefaultCalls: s.Calls, SkipStopNotice: true}
		if s.Calls != "" {
			cfg.Consume = []string{s.Calls}
		}
		f.nodes[color] = append(f.nodes[color], dubbotest.Spawn(f.t, cfg))
	}
	for _, n := range f.nodes[color] {
		n.AwaitReady()
	}
}

func (f *dubboFleet) startLoad() {
	dubbotest.AwaitListed(f.t, slices.Concat(f.nodes[sdk.Blue], f.nodes[sdk.Green])...)
	entry := f.testCase.Old.Services[len(f.testCase.Old.Services)-1].Provides
	f.gateway = dubbotest.Start(f.t, dubbotest.Config{App: "gateway", Registry: f.registry, Consume: []string{entry}, Cluster: "failfast", SkipStopNotice: true, StreamPause: 50 * time.Millisecond})
	eventually.True(f.t, "calls succeed", func() bool { return len(f.gateway.Call(entry, "", 20, 1).Errors) == 0 })
	f.gateway.Stream(entry, "", 2)
}

func (*dubboFleet) migrate() {}

// awaitServed also checks the ledger: no request has failed, and none has met both versions. The
// certificates prove that a drained colour gets nothing: a call would revoke them.
func (f *dubboFleet) awaitServed(version string) {
	f.t.Helper()
	f.countServedRequests()
	before := f.servedByVersion[version]
	eventually.True(f.t, "requests reach "+version, func() bool {
		f.countServedRequests()
		return f.servedByVersion[version] >= before+minRequestsPerVersion
	})
}

func (f *dubboFleet) countServedRequests() {
	f.t.Helper()
	got := f.gateway.StreamResult()
	if len(got.Errors) > 0 {
		f.t.Fatalf("requests have failed: %v", got.Errors)
	}
	f.servedByVersion = map[string]int{}
	for reply, n := range got.Replies {
		switch isOld, isNew := strings.Contains(reply, "/"+oldVersion), strings.Contains(reply, "/"+newVersion); {
		case isOld && isNew:
			f.t.Fatalf("%d requests were handled by both versions: %s", n, reply)
		case isOld:
			f.servedByVersion[oldVersion] += n
		default:
			f.servedByVersion[newVersion] += n
		}
	}
}

func (f *dubboFleet) verify(string) {
	f.countServedRequests()
	f.t.Logf("requests so far: %v", f.servedByVersion)
}
