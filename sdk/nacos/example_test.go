package nacos_test

import (
	"context"
	"log"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Control reads a document, replaces it unless another publisher has changed it, and reads which
// processes follow it.
func ExampleOpen() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	n, err := nacos.Open(nacos.Config{Address: "127.0.0.1:8848", Namespace: "traffic"})
	if err != nil {
		log.Fatal(err)
	}
	defer n.Close(ctx)

	old, err := n.Load(ctx, sdk.ChannelDataID("checkout"))
	if err != nil {
		log.Print(err)
		return
	}
	ch, err := sdk.ParseChannel(old)
	if err != nil {
		log.Print(err)
		return
	}
	next := ch.Clone()
	next.Revision++
	doc, err := next.Document()
	if err != nil {
		log.Print(err)
		return
	}
	if err := n.Publish(ctx, sdk.ChannelDataID("checkout"), doc, old); err != nil {
		log.Print(err) // nacos.ErrConflict: read the document again and repeat the change
		return
	}
	agents, err := n.Agents(ctx)
	if err != nil {
		log.Print("incomplete: ", err)
	}
	for _, a := range agents {
		log.Print(a.Identity.Service, a.Identity.Color, a.Channels)
	}
}
