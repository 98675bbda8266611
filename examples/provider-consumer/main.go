// Command provider-consumer is an ordinary dubbo-go provider, or with -call a consumer, that takes
// part in blue-green releases. The lines for this are marked; all others are unchanged.
//
//	go run ./cmd/bluegreen dev                                             # a Nacos, on 127.0.0.1:8848
//	BLUE_GREEN_COLOR=blue  go run ./examples/provider-consumer -port 20001
//	BLUE_GREEN_COLOR=green go run ./examples/provider-consumer -port 20002
//	go run ./examples/provider-consumer -call
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"

	"github.com/bluegreen-go/bluegreen"
	_ "github.com/bluegreen-go/bluegreen/rpc" // blue-green: attach dubbo-go
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	addr := flag.String("nacos", "127.0.0.1:8848", "host:port of Nacos")
	port := flag.Int("port", 20001, "port of the provider")
	call := flag.Bool("call", false, "run as a consumer instead of a provider")
	flag.Parse()
	name := map[bool]string{false: "greeter", true: "caller"}[*call]

	app, err := bluegreen.Start(name) // blue-green: before dubbo-go starts
	if err != nil {
		return err
	}
	ins, err := dubbo.NewInstance(dubbo.WithName(name),
		dubbo.WithRegistry(dubboregistry.WithNacos(), dubboregistry.WithAddress(*addr), dubboregistry.WithRegisterInterface()),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp("127.0.0.1"), protocol.WithPort(*port)))
	if err != nil {
		return err
	}
	if *call {
		return app.Serve(func() error { return runConsumer(ins) }) // blue-green: until SIGTERM, then everything stops in order
	}
	srv, err := ins.NewServer()
	if err != nil {
		return err
	}
	if err := srv.Register(&Greeter{fmt.Sprintf("%s on port %d", app.Client().Identity().Color, *port)}, &serviceInfo); err != nil {
		return err
	}
	return app.Serve(srv.Serve) // blue-green: until SIGTERM, then everything stops in order
}

func runConsumer(ins *dubbo.Instance) error {
	cli, err := ins.NewClient()
	if err != nil {
		return err
	}
	greeter, err := newClient(cli)
	if err != nil {
		return err
	}
	for ; ; time.Sleep(500 * time.Millisecond) {
		answer, err := greeter.Greet(context.Background(), "caller")
		fmt.Println(answer, err)
	}
}
