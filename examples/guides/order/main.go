// Command order is the dubbo-go service of docs/connect-calls.md.
package main

import (
	"context"
	"log"
	"os"
	"strconv"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen"
	_ "github.com/bluegreen-go/bluegreen/rpc" // 1. attaches the SDK to dubbo-go
)

func main() {
	app, err := bluegreen.Start("order") // 2. before any call of dubbo-go
	check(err)

	port, err := strconv.Atoi(os.Getenv("PORT"))
	check(err)
	instance, err := dubbo.NewInstance(
		dubbo.WithName("order"),
		dubbo.WithRemoteMetadata(),
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(os.Getenv("BLUE_GREEN_NACOS_ADDR")),
			registry.WithNamespace(os.Getenv("BLUE_GREEN_NACOS_NAMESPACE"))),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithPort(port)),
	)
	check(err)
	caller, err := instance.NewClient()
	check(err)
	stock, err := caller.Dial("shop.Stock", client.WithSerialization("hessian2"))
	check(err)
	provider, err := instance.NewServer()
	check(err)
	check(provider.RegisterService(&Order{stock}, server.WithInterface("shop.Order"), server.WithSerialization("hessian2")))

	check(app.Serve(provider.Serve)) // 3. in place of provider.Serve()
}

type Order struct{ stock *client.Connection }

func (o *Order) Buy(ctx context.Context, item string) (reply string, err error) {
	err = o.stock.CallUnary(ctx, []any{item}, &reply, "Reserve") // ctx carries the colour
	return reply, err
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
