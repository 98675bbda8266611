package rpc

import (
	"context"
	"errors"
	"slices"
	"time"

	"dubbo.apache.org/dubbo-go/v3/cluster/cluster"
	"dubbo.apache.org/dubbo-go/v3/cluster/loadbalance"
	"dubbo.apache.org/dubbo-go/v3/cluster/loadbalance/random"
	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/metadata"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/mapping"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/protocolwrapper"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
)

// A configuration that names the SDK's load balancer must also work with a local App.
func init() { setPlainLoadBalancer() }

func setPlainLoadBalancer() {
	extension.SetLoadbalance(LoadBalancer, func() loadbalance.LoadBalance { return random.NewRandomLoadBalance() })
}

// onUninstall adds a step to [Installed.uninstall]. The step that was added last runs first.
func (in *Installed) onUninstall(step func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.uninstallSteps = append(in.uninstallSteps, step)
}

// endWithTest makes the stop of a test's App end a reference or a service. In a service, the shutdown of dubbo-go ends
// them.
func (in *Installed) endWithTest(end func()) {
	if in.isInTest {
		in.onUninstall(end)
	}
}

// unexportLimit is the time in which the calls of a service must end after the stop of a test has waited for them.
const unexportLimit = time.Second

// unexport ends the export of a service. triple first waits for all its calls, so a stream that a test has left open
// would block all later tests. The next test then only needs the name of the service.
func unexport(exporter base.Exporter, service *common.URL) {
	ctx, cancel := context.WithTimeout(context.Background(), unexportLimit)
	defer cancel()
	go func() {
		exporter.UnExport()
		cancel()
	}()
	if <-ctx.Done(); errors.Is(ctx.Err(), context.DeadlineExceeded) {
		_ = common.ServiceMap.UnRegister(interfaceOfService(service), service.Protocol, service.ServiceKey()) // it fails if the export has just ended
	}
}

// uninstall removes a stopped adapter from dubbo-go.
func (in *Installed) uninstall() {
	in.mu.Lock()
	steps := in.uninstallSteps
	in.uninstallSteps = nil
	in.mu.Unlock()
	for _, step := range slices.Backward(steps) {
		step()
	}
	if len(in.Naming()) > 0 {
		forgetRegistries()
	}
}

// forgetRegistries drops dubbo-go's registries and the services that it has published there. dubbo-go would register
// each later server in all of them.
func forgetRegistries() {
	for _, r := range dubboRegistries() {
		if published := metadata.GetMetadataInfo(r.GetURL().GetParam(constant.RegistryIdKey, constant.DefaultKey)); published != nil {
			published.ReplaceExportedServices(nil)
		}
	}
	private.ClearRegistries()
}

// saveExtensions returns a function that restores the parts of dubbo-go that an adapter replaces. The SDK's filters stay
// registered, because only the URLs of that adapter name them.
func saveExtensions() (restore func()) {
	var steps []func()
	for _, name := range []string{constant.RegistryProtocol, protocolwrapper.FILTER} {
		saved := extension.GetProtocol(name)
		steps = append(steps, func() { extension.SetProtocol(name, func() base.Protocol { return saved }) })
	}
	for _, name := range clusterNames {
		if saved, err := extension.GetCluster(name); err == nil {
			steps = append(steps, func() { extension.SetCluster(name, func() cluster.Cluster { return saved }) })
		}
	}
	for name, saved := range extension.GetRouterFactories() {
		steps = append(steps, func() { extension.SetRouterFactory(name, saved) })
	}
	for _, name := range metadataReportProtocols {
		if saved := extension.GetMetadataReportFactory(name); saved != nil {
			steps = append(steps, func() {
				extension.SetMetadataReportFactory(name, func() report.MetadataReportFactory { return saved })
			})
		}
	}
	if info.IncludeKeys.Contains(constant.WeightKey) {
		steps = append(steps, func() { info.IncludeKeys.Add(constant.WeightKey) })
	}
	names, areURLsEqual := extension.GetGlobalServiceNameMapping(), common.GetCompareURLEqualFunc()
	return func() {
		for _, step := range steps {
			step()
		}
		extension.SetGlobalServiceNameMapping(func() mapping.ServiceNameMapping { return names })
		common.SetCompareURLEqualFunc(areURLsEqual)
		cluster.SetClusterInterceptor(extensionName, func() cluster.Interceptor { return noExtension{} })
		extension.SetRouterFactory(extensionName, func() router.PriorityRouterFactory { return noExtension{} })
		extension.SetConfigPostProcessor(extensionName, noExtension{})
		setPlainLoadBalancer()
	}
}

// noExtension takes the place of the extensions that dubbo-go cannot remove. It changes nothing.
type noExtension struct{}

// Invoke implements cluster.Interceptor.
func (noExtension) Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) result.Result {
	return next.Invoke(ctx, inv)
}

// NewPriorityRouter implements router.PriorityRouterFactory.
func (noExtension) NewPriorityRouter(*common.URL) (router.PriorityRouter, error) {
	return noExtension{}, nil
}

// Route implements router.PriorityRouter.
func (noExtension) Route(all []base.Invoker, _ *common.URL, _ base.Invocation) []base.Invoker {
	return all
}

// URL implements router.PriorityRouter.
func (noExtension) URL() *common.URL { return nil }

// Priority implements router.PriorityRouter.
func (noExtension) Priority() int64 { return 0 }

// Notify implements router.PriorityRouter.
func (noExtension) Notify([]base.Invoker) {}

// PostProcessReferenceConfig implements config.ConfigPostProcessor.
func (noExtension) PostProcessReferenceConfig(*common.URL) {}

// PostProcessServiceConfig implements config.ConfigPostProcessor.
func (noExtension) PostProcessServiceConfig(*common.URL) {}
