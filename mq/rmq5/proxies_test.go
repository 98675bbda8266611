package rmq5

import (
	"context"
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestSilentConnectionIsReplaced(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		l, _ := memnet.Current().Listen("127.0.0.1:8081")
		server := grpc.NewServer()
		go func() { _ = server.Serve(l) }()
		defer server.Stop()
		conn, err := new(proxyPool).dial([]string{l.Addr().String()}, grpc.WithContextDialer(memnet.Current().Dial))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		answers := func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
			defer cancel()
			_, err := v2.NewMessagingServiceClient(conn).Heartbeat(ctx, &v2.HeartbeatRequest{})
			return status.Code(err) == codes.Unimplemented
		}
		eventually.True(t, "the first answer", answers)
		memnet.Current().Silence(l.Addr().String())
		eventually.True(t, "an answer on a new connection", answers)
	})
}

func TestNameOfAProxyIsResolvedWithoutATXTRecord(t *testing.T) {
	dns, built := manual.NewBuilderWithScheme("dns"), make(chan resolver.BuildOptions, 1)
	dns.BuildCallback = func(_ resolver.Target, _ resolver.ClientConn, opts resolver.BuildOptions) { built <- opts }
	conn, err := new(proxyPool).dial([]string{"proxy.test:8081"}, grpc.WithResolvers(dns), grpc.WithNoProxy())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.Connect()
	if !eventually.Received(t, "the resolver", built).DisableServiceConfig {
		t.Error("got a resolver that looks for a service config, want one that looks only for addresses")
	}
}
