package registry_test

import (
	"log"
	"net"
	"net/http"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// An HTTP server that registers itself follows the rules. It starts disabled if its colour is
// drained, and Client.Shutdown removes its registration before the server stops.
func ExampleFollow() {
	client, err := nacos.Start("stock", nacos.Config{Address: "127.0.0.1:8848"})
	if err != nil {
		log.Fatal(err)
	}
	servers := []constant.ServerConfig{{IpAddr: "127.0.0.1", Port: 8848}}
	config := constant.ClientConfig{NotLoadCacheAtStart: true}
	naming, err := clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &config, ServerConfigs: servers})
	if err != nil {
		log.Fatal(err)
	}

	listener, err := net.Listen("tcp", "127.0.0.1:8080")
	if err != nil {
		log.Fatal(err)
	}
	tracer := tracing.New(client)
	server := &http.Server{Handler: tracer.Middleware(tracing.WithTrust())(http.DefaultServeMux), ReadHeaderTimeout: 5 * time.Second}
	go func() { log.Print(server.Serve(listener)) }()
	client.OnShutdown(sdk.StopRPC, "http", server.Shutdown)

	// In place of naming.RegisterInstance:
	instance := vo.RegisterInstanceParam{ServiceName: "stock", Ip: "127.0.0.1", Port: 8080}
	if _, err := registry.Follow(client, naming, []vo.RegisterInstanceParam{instance}, registry.WithServers(servers, config)); err != nil {
		log.Fatal(err)
	}
}
