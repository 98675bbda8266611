package rpc

import (
	"context"
	"errors"
	"slices"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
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
	client.Process().Readiness.Add(func() error {
		if in.exportedServices.Load() > 0 && !in.hasBegunExport.Load() {
			return errors.New("the server of dubbo-go is starting")
		}
		return listeners.Err()
	})
	client.OnShutdown(stopphase.Deregister, "dubbo-go listeners", func(context.Context) error {
		listeners.Close()
		return nil
	})
}

// listenerProtocol wraps the protocol that starts the servers of dubbo-go. A server's time to listen begins only here,
// because the waits for the rules and for Nacos come before.
type listenerProtocol struct {
	base.Protocol
	adapter *Installed
}

// Export implements base.Protocol.
func (p listenerProtocol) Export(invoker base.Invoker) base.Exporter {
	if url := invoker.GetURL(); !builtinServices[interfaceOfService(url)] {
		if slices.Contains(tcpProtocols, url.Protocol) {
			p.adapter.registrations.listeners.Expect(url.Ip, url.Port)
		}
		p.adapter.hasBegunExport.Store(true)
	}
	exporter := p.Protocol.Export(invoker)
	// dubbo-go exports its metadata services only once in a process.
	if name := interfaceOfService(invoker.GetURL()); exporter != nil && name != constant.MetadataServiceName && name != constant.MetadataServiceV2Name {
		url := invoker.GetURL().Clone() // the end of the export clears the original
		p.adapter.endWithTest(func() { unexport(exporter, url) })
	}
	return exporter
}

func interfaceOfService(url *common.URL) string {
	return url.GetParam(constant.InterfaceKey, strings.TrimPrefix(url.Path, "/"))
}

// onListenerChange reports a server that does not listen. failure is nil when a server has begun to listen.
func (in *Installed) onListenerChange(failure error) {
	client := in.tracer.Client()
	defer client.Recheck()
	if failure == nil {
		in.sendDelayedRegistrations()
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
