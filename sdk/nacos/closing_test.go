package nacos

import (
	"context"
	"sync"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// Connections close while another client uses nacos-sdk-go's map of connections, as each request of
// a config client does. Without the lock, the runtime ends the process.
func TestCloseWhileOtherClientsWork(t *testing.T) {
	srv := devstack.RunT(t)
	ctx, cancel := context.WithCancel(testContext(t))
	var other sync.WaitGroup
	defer other.Wait()
	defer cancel()
	other.Go(func() {
		for ctx.Err() == nil {
			_, _ = rpc.CreateClient(ctx, t.Name(), rpc.GRPC, nil, nil, &constant.TLSConfig{}, nil)
		}
	})
	for range soak.Pick(3, 300) {
		n := open(t, testConfig(t, srv))
		eventually.NoError(t, "the config client connects", func() error { return n.put(ctx, "doc", "text", "") })
		eventually.NoError(t, "the naming client connects", func() error {
			_, err := n.Agents(ctx)
			return err
		})
		if err := n.Close(ctx); err != nil {
			t.Fatal(err)
		}
	}
	eventually.True(t, "all connections are closed", func() bool { return len(srv.Clients()) == 0 })
}
