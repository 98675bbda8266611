package bggrpc

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"google.golang.org/grpc/health/grpc_health_v1"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestStopFailsHealthChecksWhileCallsStillWork(t *testing.T) {
	c := newCluster(t)
	s := c.serve(sdk.Identity{Color: sdk.Green})
	conn := c.dialWithoutSDK(s)
	checker := grpc_health_v1.NewHealthClient(conn)
	watch, err := checker.Watch(t.Context(), &grpc_health_v1.HealthCheckRequest{})
	if err == nil {
		_, err = watch.Recv()
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Client().OnShutdown(stopphase.Entries, "entry", func(ctx context.Context) error {
		watched, watchErr := watch.Recv()
		checked, checkErr := checker.Check(ctx, &grpc_health_v1.HealthCheckRequest{})
		if want := grpc_health_v1.HealthCheckResponse_NOT_SERVING; watched.GetStatus() != want || checked.GetStatus() != want {
			t.Errorf("got %v and %v, want %v", watched, checked, want)
		}
		_, err := pb.NewTestServiceClient(conn).UnaryCall(ctx, &pb.SimpleRequest{})
		return errors.Join(watchErr, checkErr, err)
	})
	if err := s.Stop(); err != nil {
		t.Error(err)
	}
}

func TestStopFinishesCallsThroughServeHTTP(t *testing.T) {
	c := newCluster(t)
	s, l := c.newServer(sdk.Identity{Color: sdk.Green}), listen(t)
	s.address = l.Addr().String()
	front := &http.Server{Handler: s.grpc, Protocols: new(http.Protocols)}
	front.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = front.Serve(l) }()
	defer front.Close()
	if err := Register(s, s.grpc, s.address); err != nil {
		t.Fatal(err)
	}
	plain := pb.NewTestServiceClient(c.dialWithoutSDK(s))
	call := func() error { _, err := plain.UnaryCall(t.Context(), &pb.SimpleRequest{}); return err }
	began, finish, replied := make(chan bool), make(chan bool), make(chan error, 1)
	s.onCall(func(context.Context) error { began <- true; <-finish; return nil })
	go func() { replied <- call() }()
	eventually.Received(t, "the call begins", began)
	s.handler.Store(nil)
	go func() { _ = s.Stop() }() // the cleanup gets the same error
	eventually.True(t, "the server refuses new calls", func() bool { return call() != nil })
	close(finish)
	if err := eventually.Received(t, "the reply", replied); err != nil {
		t.Error(err)
	}
}
