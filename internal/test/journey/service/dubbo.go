package main

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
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
	registration, metadata := registry.WithRegisterInterface(), func(*dubbo.InstanceOptions) {}
	if cmp.Or(p.Registration, p.Next.Registration) == script.ByApplication {
		registration, metadata = registry.WithRegisterService(), dubbo.WithRemoteMetadata()
	}
	sharedInstance, err = dubbo.NewInstance(metadata, dubbo.WithName(os.Getenv("BLUE_GREEN_SERVICE")), dubbo.WithLogger(logger.WithZap(), logger.WithLevel("error")),
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(os.Getenv("BLUE_GREEN_NACOS_ADDR")),
			registry.WithUsername(os.Getenv("BLUE_GREEN_NACOS_USERNAME")), registry.WithPassword(os.Getenv("BLUE_GREEN_NACOS_PASSWORD")),
			registry.WithNamespace(os.Getenv("BLUE_GREEN_REGISTRY_NAMESPACE")), registration),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp(address.Addr().String()), protocol.WithPort(int(address.Port()))))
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
	if err := srv.RegisterService(&Provider{p}, server.WithInterface("shop."+p.Name), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
		return err
	}
	if p.ServesJava {
		if err := registerForJava(srv, p); err != nil {
			return err
		}
	}
	return p.app.Serve(srv.Serve)
}

func dialDubbo(p *process) (call, error) {
	instance, err := p.dubboInstance()
	if err != nil {
		return nil, err
	}
	// Retries would hide a lost call.
	dialer, err := instance.NewClient(client.WithClientNoCheck(), client.WithClientRetries(0), client.WithClientRequestTimeout(callTimeout))
	if err != nil {
		return nil, err
	}
	name, opts := "shop."+p.Next.Name, []client.ReferenceOption{client.WithSerialization(constant.Hessian2Serialization)}
	if p.Next.Registration == script.ByApplication {
		if err := awaitFirstProvider(name); err != nil {
			return nil, err
		}
		opts = append(opts, client.WithIDL(constant.NONIDL))
	}
	conn, err := dialer.Dial(name, opts...)
	return func(ctx context.Context, work int64) (path string, err error) {
		err = conn.CallUnary(ctx, []any{work}, &path, "Order")
		return path, err
	}, err
}

// awaitFirstProvider blocks until Nacos has the application of an interface. The manual asks to start
// providers first, because dubbo-go may otherwise need minutes to find them.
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
