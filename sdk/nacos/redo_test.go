package nacos

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRepeatedReportDoesNotReplaceANewerOne(t *testing.T) {
	srv, ctx := devstack.RunT(t), testContext(t)
	n, report := open(t, testConfig(t, srv)), sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "b"}, Seq: 1}
	if err := n.Report(ctx, report); err != nil {
		t.Fatal(err)
	}
	var requests atomic.Int64
	isRepeated, mayApply := make(chan struct{}), make(chan struct{})
	srv.Control("BatchInstanceRequest", func(devstack.Request) (bool, error) {
		if requests.Add(1) == 1 {
			close(isRepeated)
			<-mayApply
		}
		return false, nil
	})
	srv.DropConnections()
	<-isRepeated
	report.Seq++
	early, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	err := n.Report(early, report)
	if close(mayApply); err != nil {
		err = n.Report(ctx, report)
	}
	client, _ := n.reporter.client.GetIfReady()
	client.AwaitRedo()
	if got, readErr := n.Agents(ctx); err != nil || len(got) != 1 || got[0].Seq != report.Seq {
		t.Errorf("got %+v, %v, %v; want report %d", got, err, readErr, report.Seq)
	}
}

func TestReportIsWrittenAgainAfterAReconnect(t *testing.T) {
	srv, ctx := devstack.RunT(t), testContext(t)
	n := open(t, testConfig(t, srv))
	n.reporter.rewrite.minDelay = time.Millisecond
	if err := n.Report(ctx, sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "b"}, Seq: 1}); err != nil {
		t.Fatal(err)
	}
	var requests atomic.Int64
	srv.Control("BatchInstanceRequest", func(devstack.Request) (bool, error) { return requests.Add(1) == 1, nil })
	srv.DropConnections()
	eventually.True(t, "the report is back", func() bool {
		got, _ := n.Agents(ctx)
		return requests.Load() > 1 && len(got) == 1
	})
}
