// The service web is an HTTP server with Kratos that calls order with gRPC.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/go-kratos/kratos/v3/transport/grpc"
	"github.com/go-kratos/kratos/v3/transport/http"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen"        // bluegreen
	"github.com/bluegreen-go/bluegreen/bggrpc" // bluegreen
	"github.com/bluegreen-go/bluegreen/bghttp" // bluegreen
)

func main() {
	app, err := bluegreen.Start("web") // bluegreen
	if err != nil {
		log.Fatal(err)
	}
	conn, err := grpc.NewClient(context.Background(),
		grpc.WithTimeout(time.Minute),
		grpc.WithEndpoint("nacos:///order.grpc"),     // bluegreen
		grpc.WithOptions(bggrpc.DialOptions(app)...), // bluegreen
	)
	if err != nil {
		log.Fatal(err)
	}
	order := pb.NewTestServiceClient(conn)
	server := http.NewServer(http.Timeout(time.Minute))
	server.Route("/").GET("/order", func(ctx http.Context) error {
		reply, err := order.UnaryCall(ctx, &pb.SimpleRequest{})
		if err != nil {
			return err
		}
		return ctx.JSON(200, os.Getenv("NAME")+" "+reply.GetServerId())
	})
	server.Addr = os.Getenv("LISTEN")                                 // bluegreen
	if err := bghttp.ListenAndServe(app, server.Server); err != nil { // bluegreen
		log.Fatal(err)
	}
}
