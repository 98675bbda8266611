// Defect: dubbo-go v3.3.2 does not close the triple connection of an instance that has left the
// registry. If the provider keeps running, as in a drain without a restart, the connection stays.
//
// Workaround: when dubbo-go destroys the invoker, its connection is closed as soon as no call uses
// it. TestConnectionOfRemovedInstanceIsClosed fails if the fields that lead to it change.
//
// Obsolete when: clientManager.close closes the connection.

package workaround

import (
	"time"
	"weak"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/protocolwrapper"
	"golang.org/x/net/http2"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
)

// NewConnectionClosingProtocol returns the replacement of dubbo-go's protocol "filter", which creates the invoker
// of each instance in a registry. It calls reportLoss for each triple invoker whose connection it cannot find.
func NewConnectionClosingProtocol(reportLoss func(libversion.Loss)) base.Protocol {
	return connectionClosingProtocol{protocolwrapper.GetProtocol(), reportLoss}
}

type tripleTransport = http2.Transport //nolint:staticcheck // dubbo-go has chosen the type

type connectionClosingProtocol struct {
	base.Protocol
	reportLoss func(libversion.Loss)
}

// Refer implements base.Protocol.
func (p connectionClosingProtocol) Refer(url *common.URL) base.Invoker {
	invoker := p.Protocol.Refer(url)
	if invoker == nil {
		return nil
	}
	if url.Protocol == constant.DubboProtocol {
		return &drainingInvoker{Invoker: invoker}
	}
	p.closeOnDestroy(invoker)
	return invoker
}

// closeOnDestroy extends the function with which Destroy ends the health watch of a triple invoker.
// It does nothing for other invokers.
func (p connectionClosingProtocol) closeOnDestroy(invoker base.Invoker) {
	cancel, roundTripper, err := private.TripleInvoker(invoker)
	if err != nil {
		p.reportLoss(private.Library.NewLoss(err, "a caller keeps its connections to drained instances"))
	}
	transport, ok := roundTripper.(*tripleTransport)
	if !ok {
		return
	}
	endWatch, connections := *cancel, weak.Make(transport)
	*cancel = func() {
		if endWatch != nil {
			endWatch()
		}
		closeWhenIdle(connections, 0)
	}
}

// closeBackoff spaces the attempts to close a connection.
var closeBackoff = backoff.Policy{First: time.Second, Max: 30 * time.Second}

// closeWhenIdle closes the idle connections of the transport after a delay. It repeats this until
// the garbage collector has freed the transport, which an open connection prevents.
func closeWhenIdle(transport weak.Pointer[tripleTransport], attempts int) {
	time.AfterFunc(closeBackoff.Delay(attempts), func() {
		if t := transport.Value(); t != nil {
			t.CloseIdleConnections() //nolint:staticcheck // dubbo-go has chosen the type
			closeWhenIdle(transport, attempts+1)
		}
	})
}
