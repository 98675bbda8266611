//go:build !no_dubbo

package main

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/filter"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/logger"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	_ "github.com/bluegreen-go/bluegreen/rpc"
)

var sharedInstance *dubbo.Instance

// dubboInstance returns the instance that the provider and the caller of a process share.
func (p *process) dubboInstance() (_ *dubbo.Instance, err error) {
	if sharedInstance != nil {
		return sharedInstance, nil
	}
	address := netip.MustParseAddrPort(os.Getenv("LISTEN"))
	nacos := []registry.Option{
		registry.WithNacos(), registry.WithAddress(registryAddress), registry.WithNamespace(os.Getenv("BLUE_GREEN_REGISTRY_NAMESPACE")),
		registry.WithUsername(os.Getenv("BLUE_GREEN_NACOS_USERNAME")), registry.WithPassword(os.Getenv("BLUE_GREEN_NACOS_PASSWORD")),
	}
	metadata := dubbo.WithRemoteMetadata() // otherwise dubbo-go opens a port on all network interfaces
	if cmp.Or(p.Registration, p.Next.Registration) == script.ByInterface {
		nacos = append(nacos, registry.WithRegisterInterface())
		metadata = func(*dubbo.InstanceOptions) {}
	}
	registries := func(o *dubbo.InstanceOptions) {
		switch p.Mistake {
		case script.TestGroup:
			nacos = append(nacos, registry.WithGroup("TEST"))
		case script.SecondRegistry, script.OtherRules:
			dubbo.WithRegistry(append(slices.Clip(nacos), registry.WithID(otherNamespace), registry.WithNamespace(otherNamespace))...)(o)
		}
		dubbo.WithRegistry(nacos...)(o)
	}
	var wire protocol.ServerOption = protocol.WithTriple()
	if p.Wire == script.DubboProtocol {
		wire = protocol.WithDubbo()
	}
	sharedInstance, err = dubbo.NewInstance(metadata, dubbo.WithName(os.Getenv("BLUE_GREEN_SERVICE")), dubbo.WithLogger(logger.WithZap(), logger.WithLevel("error")),
		registries, dubbo.WithProtocol(wire, protocol.WithIp(address.Addr().String()), protocol.WithPort(int(address.Port()))))
	return sharedInstance, err
}

// Provider is the dubbo-go service.
type Provider struct{ process *process }

// Order does the work of a request.
func (s *Provider) Order(ctx context.Context, work int64) (string, error) {
	return s.process.work(ctx, work)
}

func serveDubbo(p *process) error {
	instance, err := p.dubboInstance()
	if err != nil {
		return err
	}
	srv, err := instance.NewServer()
	if err != nil {
		return err
	}
	extension.SetFilter(loginFilterName, func() filter.Filter { return loginFilter{p} })
	name := "shop." + p.Name
	opts := []server.ServiceOption{server.WithInterface(name), server.WithFilter(constant.DefaultServiceFilters + "," + loginFilterName)}
	switch p.Wire {
	case script.ServerStream:
		err = srv.Register(&Provider{p}, streamService(name, p), opts...)
	case script.Protobuf:
		err = registerProtobuf(srv, p)
	default:
		err = srv.RegisterService(&Provider{p}, append(opts, server.WithSerialization(constant.Hessian2Serialization))...)
	}
	if err != nil {
		return err
	}
	if p.ServesJava {
		if err := registerForJava(srv, p); err != nil {
			return err
		}
	}
	if p.app == nil {
		return srv.Serve()
	}
	return p.app.Serve(srv.Serve)
}

func dialDubbo(p *process) (call, error) {
	instance, err := p.dubboInstance()
	if err != nil {
		return nil, err
	}
	retries := 0 // they would hide a lost call
	if p.Adapter == script.Plain && p.Next.HasPlainCaller || p.Next.IsJava {
		retries = 2 // the manual asks such callers to keep dubbo-go's default
	}
	dialer, err := instance.NewClient(client.WithClientNoCheck(), client.WithClientRetries(retries), client.WithClientRequestTimeout(callTimeout))
	if err != nil {
		return nil, err
	}
	name, opts := "shop."+p.Next.Name, []client.ReferenceOption{client.WithSerialization(constant.Hessian2Serialization)}
	if p.Adapter == script.Plain && p.Next.Registration != script.ByInterface {
		if err := awaitFirstProvider(name); err != nil {
			return nil, err
		}
	}
	switch p.Next.Wire {
	case script.ServerStream:
		return dialStream(dialer, name)
	case script.Protobuf:
		return dialProtobuf(dialer, p.Next.Name)
	case script.DubboProtocol:
		opts = append(opts, client.WithProtocolDubbo())
	}
	if p.Mistake == script.WrongReference {
		opts = append(opts, client.WithGroup("staging"))
	}
	if p.Next.Oversight == script.PlainClient {
		opts = append(opts, client.WithURL("tri://"+p.NextAddress), client.WithIDL(constant.NONIDL)) //nolint:staticcheck // no registry tells the mode
	}
	if p.adoption == script.SetsIDLMode || p.adoption == script.WithoutSDK {
		opts = append(opts, client.WithIDL(constant.NONIDL)) //nolint:staticcheck // a provider without the SDK registers the wrong mode
	}
	conn, err := dialer.Dial(name, opts...)
	return func(ctx context.Context, work int64) (path string, err error) {
		if err = conn.CallUnary(ctx, []any{work}, &path, "Order"); err == nil && path == "" {
			return "", errors.New("the reply is empty")
		}
		return path, err
	}, err
}

// awaitFirstProvider blocks until Nacos has the application of an interface. The manual asks to start
// providers first, because a caller without the SDK may otherwise need minutes to find them.
func awaitFirstProvider(name string) error {
	configs, err := newConfigClient()
	if err != nil {
		return err
	}
	defer configs.CloseClient()
	for {
		if application, _ := configs.GetConfig(vo.ConfigParam{DataId: name, Group: "mapping"}); application != "" {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
}
