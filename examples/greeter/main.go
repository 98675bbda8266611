// Command greeter is a complete service that takes part in blue-green releases. The three lines for
// this are marked.
//
//	go run ./cmd/bluegreen dev                                   # a Nacos, on 127.0.0.1:8848
//	BLUE_GREEN_COLOR=blue  PORT=20001 go run ./examples/greeter
//	BLUE_GREEN_COLOR=green PORT=20002 go run ./examples/greeter
//
// kubernetes.yaml runs both colours in a cluster.
package main

import (
	"cmp"
	"context"
	"log"
	"os"
	"strconv"

	"dubbo.apache.org/dubbo-go/v3"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen"
	_ "github.com/bluegreen-go/bluegreen/rpc" // blue-green: attach dubbo-go
)

// service is the name for dubbo-go and for releases.
const service = "greeter"

// Greeter is the service.
type Greeter struct{}

// Greet answers with the colour of the process.
func (Greeter) Greet(_ context.Context, name string) (string, error) {
	return "hello " + name + " from " + cmp.Or(os.Getenv("BLUE_GREEN_COLOR"), "neutral"), nil
}

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	port, err := strconv.Atoi(cmp.Or(os.Getenv("PORT"), "20000"))
	if err != nil {
		return err
	}
	app, err := bluegreen.Start(service) // blue-green: before dubbo-go
	if err != nil {
		return err
	}
	instance, err := dubbo.NewInstance(
		dubbo.WithName(service),
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(cmp.Or(os.Getenv("NACOS"), "127.0.0.1:8848"))),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithPort(port)),
	)
	if err != nil {
		return err
	}
	srv, err := instance.NewServer()
	if err != nil {
		return err
	}
	if err := srv.RegisterService(Greeter{}, server.WithSerialization("hessian2")); err != nil {
		return err
	}
	return app.Serve(srv.Serve) // blue-green: until SIGTERM, then everything stops in order
}
