package faults_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestClusterLosesAMember kills each of three members of a Nacos cluster in turn, under load, and
// publishes rules while the member is down. The other members must have the rules and the records,
// and the clients must connect to them.
func TestClusterLosesAMember(t *testing.T) {
	if !soak.On() {
		t.Skipf("of the long form, %s=1: three servers take a minute to start", soak.Env)
	}
	members := nacos.RunClusterT(t, 3, nacos.Options{HeapMB: 384})
	w := newTestCluster(t, clustered(members))
	for i, member := range members {
		t.Run(member.Addr(), func(t *testing.T) {
			w.share(t, 1, 1)
			m, began := w.mark(), time.Now()
			member.Kill()
			w.share(t, 1, 3)
			w.logf("cluster: share published and followed by all %.1f s after a member was killed", time.Since(began).Seconds())
			w.progress(t)
			w.follows(t, sdk.PerColor[int]{Blue: 1, Green: 3})
			if i == len(members)-1 {
				w.drains(t)
			}
			if err := member.Restart(t.Context()); err != nil {
				t.Fatal(err)
			}
			w.forgets()
			w.settled(t)
			w.share(t, 1, 1)
			w.progress(t)
			got := w.since(m)
			w.logf("cluster: %s", &got)
			for _, l := range w.below.since(began) {
				w.logf("cluster: payment was shown %.1f s after the kill: %v", l.at.Sub(began).Seconds(), l.ports)
			}
			got.wantWhole(t)
		})
	}
}

// forgets waits until the processes have converged, or until Nacos has removed the records of a
// dead member.
func (w *testCluster) forgets() {
	const shown = 3 * time.Minute
	converged := func() bool {
		return !slices.ContainsFunc(w.nodes(), func(n *dubbotest.Node) bool { return !settled(n) })
	}
	for began := time.Now(); time.Since(began) < shown && !converged(); {
		lasts(time.Second)
	}
}

// drains closes blue and opens it again while a member is down.
func (w *testCluster) drains(t *testing.T) {
	certificate, err := w.store.Close(t.Context(), channel, sdk.Blue)
	if err != nil {
		t.Fatal(err)
	}
	if !certificate.Drained {
		t.Errorf("certificate %+v, want drained", certificate)
	}
	before, from, m := w.starts(), time.Now(), w.mark()
	w.progress(t)
	w.silent(t, sdk.Blue, before, from, w.since(m))
	if _, err := w.store.Open(t.Context(), channel, sdk.Blue); err != nil {
		t.Fatal(err)
	}
}

// clustered returns the network of a cluster. Its lines are never cut.
func clustered(members []*nacos.Server) network {
	var list []string
	for _, m := range members {
		list = append(list, m.Addr())
	}
	addr := strings.Join(list, ",")
	return network{server: members[0], operators: addr, wires: slices.Repeat([]wire{{addr: addr}}, wires)}
}
