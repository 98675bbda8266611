// Command gateway is the HTTP entry of docs/connect-calls.md.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/registry"

	"github.com/bluegreen-go/bluegreen"
	_ "github.com/bluegreen-go/bluegreen/rpc"
)

func main() {
	app, err := bluegreen.Start("gateway")
	check(err)

	instance, err := dubbo.NewInstance(
		dubbo.WithName("gateway"),
		dubbo.WithRemoteMetadata(),
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(os.Getenv("BLUE_GREEN_NACOS_ADDR")),
			registry.WithNamespace(os.Getenv("BLUE_GREEN_NACOS_NAMESPACE"))),
	)
	check(err)
	caller, err := instance.NewClient()
	check(err)
	order, err := caller.Dial("shop.Order", client.WithSerialization("hessian2"))
	check(err)

	mux := http.NewServeMux()
	mux.HandleFunc("POST /buy/{item}", func(w http.ResponseWriter, r *http.Request) {
		var reply string
		if err := order.CallUnary(r.Context(), []any{r.PathValue("item")}, &reply, "Buy"); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		_ = json.NewEncoder(w).Encode(reply)
	})
	server := &http.Server{Addr: ":" + os.Getenv("PORT"), Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	check(app.ListenAndServe(server)) // gives each request its colour
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
