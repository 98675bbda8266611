// Command http-provider is an HTTP service that registers in Nacos itself, without dubbo-go, and
// takes part in blue-green releases. The demonstration drains one colour and opens it again under
// load. The exit code is 0 only if no request failed and the drained colour got none:
//
//	go run ./examples/http-provider
//
// server.go is the code for such a service, caller.go the code for its callers. The other files are
// the demonstration: a Nacos in this process, two servers, one caller, and the operator.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	service = "stock"
	channel = "checkout"
)

// Limits of the demonstration.
const (
	silence   = time.Second      // how long the drained colour is observed
	waitLimit = 30 * time.Second // for steps that should take less than a second
	runLimit  = 2 * time.Minute
	stopLimit = 20 * time.Second
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "http-provider:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	dir, err := os.MkdirTemp("", "http-provider-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	dev, err := devstack.Start(devstack.WithPushDelay(50 * time.Millisecond)) // a real Nacos takes half a second
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dev.Close()) }()
	at := place{servers: dev.ServerConfig(), address: dev.Addr(), dir: dir}

	operator, err := newOperator(ctx, at, out)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, operator.close()) }()
	var servers sdk.PerColor[*server]
	for _, color := range sdk.Colors {
		s, err := startServer(at, color)
		if err != nil {
			return err
		}
		defer s.close(&err)
		servers = servers.With(color, s)
	}
	caller, err := newCaller(at)
	if err != nil {
		return err
	}
	defer caller.close(&err)
	return play(ctx, out, operator, servers, caller)
}

// play is a release without new code: it drains blue, observes it, and opens it again.
func play(ctx context.Context, out io.Writer, operator *operator, servers sdk.PerColor[*server], caller *caller) error {
	say := func(what string) {
		_, _ = fmt.Fprintf(out, "%-26s answered by blue %5d, by green %5d, failed %d\n", what, servers.Blue.served(), servers.Green.served(), caller.failed())
	}
	caller.load()
	defer caller.stopLoad()
	if err := reached(ctx, servers.Blue, servers.Green); err != nil {
		return err
	}
	say("no release")
	if err := operator.drainBlue(ctx); err != nil {
		return err
	}
	before := servers.Blue.served()
	say("blue is drained")
	if err := wait(ctx, silence); err != nil {
		return err
	}
	drained := servers.Blue.served() - before
	say("a second later")
	if err := operator.takeBlueIn(ctx); err != nil {
		return err
	}
	if err := reached(ctx, servers.Blue, servers.Green); err != nil {
		return err
	}
	caller.stopLoad()
	say("blue is back")
	switch failed := caller.failed(); {
	case failed > 0:
		return fmt.Errorf("%d requests failed: %w", failed, caller.firstError())
	case drained > 0:
		return fmt.Errorf("the drained half was asked %d times", drained)
	}
	_, _ = fmt.Fprintln(out, "no request failed, and the drained half was asked for nothing")
	return nil
}

// reached waits until each of the servers has answered another request.
func reached(ctx context.Context, servers ...*server) error {
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	for _, s := range servers {
		for before := s.served(); s.served() == before; {
			if err := wait(ctx, 10*time.Millisecond); err != nil {
				return fmt.Errorf("%s is not reached: %w", s.color, err)
			}
		}
	}
	return nil
}

func wait(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
