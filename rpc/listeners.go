package rpc

import (
	"context"
	"slices"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/inventory"
	"github.com/bluegreen-go/bluegreen/internal/readiness"
	"github.com/bluegreen-go/bluegreen/internal/stopphase"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// tcpProtocols are the protocols whose servers listen on the TCP port in their URL.
var tcpProtocols = []string{constant.TriProtocol, constant.DubboProtocol, "grpc", "jsonrpc"}

// watchListeners makes the readiness and the registrations of the process depend on its listeners.
func (in *Installed) watchListeners() {
	client := in.tracer.Client()
	listeners := workaround.NewListeners(in.onListenerChange)
	in.registrations.listeners = listeners
	readiness.Of(client).Add(listeners.Err)
	client.OnShutdown(stopphase.Deregister, "dubbo-go listeners", func(context.Context) error {
		listeners.Close()
		return nil
	})
}

// expectListener watches the address at which dubbo-go is about to serve a service.
func (in *Installed) expectListener(url *common.URL) {
	if slices.Contains(tcpProtocols, url.Protocol) {
		in.registrations.listeners.Expect(url.Ip, url.Port)
	}
}

// onListenerChange reports a server that does not listen. failure is nil when a server has begun to listen.
func (in *Installed) onListenerChange(failure error) {
	client := in.tracer.Client()
	defer client.Recheck()
	if failure == nil {
		if err := in.registrations.flush(); err != nil && !in.isStopping.Load() {
			client.Logger().Error("bluegreen: the server listens now, but its registration in Nacos has failed, so callers cannot find it; remove the cause, and restart this process", "error", err)
		}
		return
	}
	client.Logger().Error("bluegreen: this process is neither registered nor ready", "error", failure)
	in.reportListenErrorOnce.Do(func() {
		client.AddPart(inventory.ListenErrorSection, sdk.SectionFunc(func() any {
			if err := in.registrations.listeners.Failure(); err != nil {
				return err.Error()
			}
			return nil
		}))
	})
}
