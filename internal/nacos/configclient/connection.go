package configclient

import (
	"context"
	"crypto/rand"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/nacos_server"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_request"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
)

// Connection is the layer of nacos-sdk-go that sends requests and reconnects.
type Connection interface {
	naming.Requester
	Start()
	IsRunning() bool
	Shutdown()
}

// OpenSimulated replaces the connection of [Open] unless it is nil. Only tests set it, before any use.
var OpenSimulated func(cfg constant.ClientConfig, onPush func(dataID string)) Connection

func newConnection(ctx context.Context, server *nacos_server.NacosServer, cfg constant.ClientConfig, listener *Listener) (Connection, error) {
	if OpenSimulated != nil {
		return OpenSimulated(cfg, listener.notePush), nil
	}
	labels := map[string]string{constant.LABEL_SOURCE: constant.LABEL_SOURCE_SDK, constant.LABEL_MODULE: constant.LABEL_MODULE_CONFIG}
	client, err := rpc.CreateClient(ctx, "config-"+rand.Text(), rpc.GRPC, labels, server, &cfg.TLSCfg, nil)
	if err != nil {
		return nil, err
	}
	c := client.GetRpcClient()
	c.Tenant = cfg.NamespaceId
	c.RegisterConnectionListener(serverEvents{listener})
	c.RegisterServerRequestHandler(func() rpc_request.IRequest { return rpc_request.NewConfigChangeNotifyRequest("", "", "") }, serverEvents{listener})
	return c, nil
}

// serverEvents passes pushes and reconnects from nacos-sdk-go to a listener.
type serverEvents struct{ listener *Listener }

func (serverEvents) Name() string   { return "ConfigChangeNotifyRequestHandler" }
func (serverEvents) OnDisConnect()  {}
func (e serverEvents) OnConnected() { e.listener.checkAll() }

func (e serverEvents) RequestReply(request rpc_request.IRequest, _ *rpc.RpcClient) rpc_response.IResponse {
	if push, ok := request.(*rpc_request.ConfigChangeNotifyRequest); ok {
		e.listener.notePush(push.DataId)
	}
	return &rpc_response.NotifySubscriberResponse{Response: &rpc_response.Response{ResultCode: constant.RESPONSE_CODE_SUCCESS}}
}
