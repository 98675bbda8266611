package rmq5

import (
	"context"
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/silent"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestSilentConnectionIsReplaced(t *testing.T) {
	if !soak.On() {
		t.Skip("waits for the pings of gRPC; set " + soak.Env)
	}
	l, server := silent.Listen(t), grpc.NewServer()
	go func() { _ = server.Serve(l) }()
	defer server.Stop()
	conn, err := new(proxyPool).dial([]string{l.Addr().String()})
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
	l.Silence()
	eventually.True(t, "an answer on a new connection", answers)
}
