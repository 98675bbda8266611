// Defect: dubbo-go v3.3.3 recovers the panic of a handler that it calls by reflection, and returns it
// as an ordinary error. Filters cannot tell it from a business error.
//
// Workaround: for its metrics, dubbo-go notes the kind of each error that a handler returns. An error without a kind
// therefore comes from a panic. TestProviderCountsWhatItsCallerGot of package rpc shows it.
//
// Obsolete when: callLocalMethod returns an error of a type of its own.

package workaround

import (
	"context"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/rpcerror"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// InvokeHandler calls the handler of a service, and reports whether dubbo-go has made an error from its panic.
func InvokeHandler(ctx context.Context, handler base.Invoker, inv base.Invocation) (res result.Result, hasPanicked bool) {
	if !isCalledByReflection(handler.GetURL()) {
		return handler.Invoke(ctx, inv), false
	}
	observed, observation := rpcerror.WithObservation(ctx)
	if res = handler.Invoke(observed, inv); res == nil || res.Error() == nil || rpcerror.KindOf(res.Error()) != rpcerror.KindUnknown {
		return res, false
	}
	var kind rpcerror.Kind
	observation.OnComplete(func(c rpcerror.Completion) { kind = c.Kind })
	observation.FinishInvoke(res.Error(), true)
	rpcerror.RecordKind(ctx, kind) // for the observation of dubbo-go's own filters
	return res, kind == rpcerror.KindUnknown
}

// isCalledByReflection reports whether dubbo-go's default factory of proxies calls the handler without a description
// of the service. Other factories note no kinds.
func isCalledByReflection(service *common.URL) bool {
	if service == nil {
		return false
	}
	if _, isDescribed := service.GetAttribute(constant.ServiceInfoKey); isDescribed && service.Protocol == constant.TriProtocol {
		return false
	}
	attribute, _ := service.GetAttribute(constant.ProviderConfigKey)
	provider, _ := attribute.(*global.ProviderConfig)
	return provider == nil || provider.ProxyFactory == "" || provider.ProxyFactory == constant.DefaultKey
}
