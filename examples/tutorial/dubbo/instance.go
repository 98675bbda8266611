package main

import (
	"context"
	"log"
	"net"
	"os"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"
)

// This file is plain dubbo-go. It contains nothing for blue-green releases.

type instance struct{ *dubbo.Instance }

func newInstance(name string, address *net.TCPAddr) instance {
	i, err := dubbo.NewInstance(
		dubbo.WithName(name),
		dubbo.WithRemoteMetadata(), // otherwise dubbo-go opens a port on all network interfaces
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(os.Getenv("BLUE_GREEN_NACOS_ADDR"))),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp(address.IP.String()), protocol.WithPort(address.Port)),
	)
	if err != nil {
		log.Fatal(err)
	}
	return instance{i}
}

func (i instance) newServer(name string, service any) (*server.Server, error) {
	s, err := i.NewServer()
	if err != nil {
		return nil, err
	}
	return s, s.RegisterService(service, server.WithInterface(name), server.WithSerialization("hessian2"))
}

// call calls one method of another service.
type call = func(context.Context) (string, error)

func (i instance) dial(name, method string) (call, error) {
	c, err := i.NewClient()
	if err != nil {
		return nil, err
	}
	conn, err := c.Dial(name, client.WithSerialization("hessian2"))
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (reply string, err error) {
		err = conn.CallUnary(ctx, []any{"tea"}, &reply, method)
		return reply, err
	}, nil
}
