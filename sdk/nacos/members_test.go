package nacos

import (
	"context"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Two independent servers represent two cluster members that replicate late. Control reads the
// newest report of each process from either member, and continues if one member is unavailable.
func TestAgentsOfACluster(t *testing.T) {
	servers := []*devstack.Server{devstack.RunT(t), devstack.RunT(t)}
	ctx := testContext(t)
	report := func(srv *devstack.Server, boot string, seq int64) {
		t.Helper()
		r := sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Blue, Boot: boot}, Seq: seq}
		if err := open(t, testConfig(t, srv)).Report(ctx, r); err != nil {
			t.Fatal(err)
		}
	}
	report(servers[0], "moved", 7)
	report(servers[1], "moved", 6) // the outdated copy of the other member
	report(servers[0], "first", 1)
	report(servers[1], "second", 1)
	cfg := testConfig(t, servers[0])
	cfg.Address += "," + servers[1].Addr()
	n := open(t, cfg)
	seen := func() map[string]int64 {
		reports, err := n.Agents(ctx)
		if err != nil {
			t.Log(err) // not connected yet, or disconnected
			return nil
		}
		seqs := map[string]int64{}
		for _, r := range reports {
			seqs[r.Identity.Boot] = r.Seq
		}
		return seqs
	}
	eventually.True(t, "both members' reports, the newest of each", func() bool {
		got := seen()
		return len(got) == 3 && got["moved"] == 7 && got["first"] == 1 && got["second"] == 1
	})
	servers[1].Refuse(true)
	eventually.True(t, "those of the member that is there", func() bool {
		got := seen()
		return len(got) == 2 && got["moved"] == 7 && got["first"] == 1
	})
	servers[0].Refuse(true)
	eventually.True(t, "an error, since none is there", func() bool {
		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, err := n.Agents(short)
		return err != nil
	})
	servers[0].Refuse(false)
	servers[1].Refuse(false)
	eventually.True(t, "all of them once both are back", func() bool { return len(seen()) == 3 })
}
