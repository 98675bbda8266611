package naming

import (
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// A client suspends its reconnects while the leading connection is down. After that it reconnects and
// registers again.
func TestReconnectsAreSuspendedWhilePeerIsDown(t *testing.T) {
	tier.Processes(t)
	server := devstack.RunT(t)
	c, err := Open([]constant.ServerConfig{server.ServerConfig()}, constant.ClientConfig{TimeoutMs: 30_000, CacheDir: tempdir.New(t), NotLoadCacheAtStart: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var isUp atomic.Bool
	c.ReconnectOnlyWhenPeerConnected(isUp.Load)
	eventually.True(t, "the client registers", func() bool {
		ok, _ := c.RegisterInstance("order", "g", model.Instance{Ip: "127.0.0.1", Port: 1, Weight: 1, Enable: true, Healthy: true, Ephemeral: true})
		return ok
	})
	server.Refuse(true)
	eventually.True(t, "the reconnects are suspended", func() bool {
		return atomic.LoadInt32(private.ConnectionOf(c.Proxy).Status()) == int32(rpc.SHUTDOWN)
	})
	writes := len(server.Writes())
	server.Refuse(false)
	isUp.Store(true)
	eventually.True(t, "the client registers again", func() bool { return IsConnected(c.Proxy) && len(server.Writes()) > writes })
}

// The check of a lost connection sends nothing to the HTTP port.
func TestIsConnectedSendsNothing(t *testing.T) {
	var requests atomic.Int64
	web := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer web.Close()
	server := devstack.RunT(t)
	config := server.ServerConfig()
	config.Port = uint64(web.Listener.Addr().(*net.TCPAddr).Port)
	dir := tempdir.New(t)
	c, err := clients.NewNamingClient(vo.NacosClientParam{ServerConfigs: []constant.ServerConfig{config}, ClientConfig: &constant.ClientConfig{CacheDir: dir, LogDir: dir}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.CloseClient()
	server.Refuse(true)
	eventually.True(t, "the client has lost its connection", func() bool { return !IsConnected(c) })
	if n := requests.Load(); n != 0 {
		t.Errorf("got %d requests, want none", n)
	}
}
