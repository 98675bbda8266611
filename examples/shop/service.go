package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/tracing/errlog"
)

// runService runs a process of a service. It is a provider, and a consumer of the services below
// it.
func runService(ctx context.Context, spec childSpec) error {
	link, err := startSDKWithDubbo(spec)
	if err != nil {
		return err
	}
	ins, err := newInstance(spec)
	if err != nil {
		return errors.Join(err, link.stop())
	}
	stubs, err := newStubs(ins, callees(spec.Service))
	if err != nil {
		return errors.Join(err, link.stop())
	}
	srv, err := ins.NewServer()
	if err != nil {
		return errors.Join(err, link.stop())
	}
	report := newReporter()
	messages, err := installMessages(ctx, link, spec, report)
	if err != nil {
		return errors.Join(err, link.stop())
	}
	id := link.client.Identity()
	impl := &ShopService{name: spec.Service, color: id.Color, version: id.Version, callees: stubs, orderSender: messages.orderSender, reporter: report}
	impl.log = slog.New(errlog.New(link.client, slog.NewTextHandler(io.Discard, nil)))
	if err := srv.Register(impl, serviceInfo(spec.Service)); err != nil {
		return errors.Join(err, link.stop())
	}
	served := make(chan error, 1)
	go func() { served <- srv.Serve() }()
	if err := waitForPort(ctx, spec.Port, served); err != nil {
		return errors.Join(err, link.stop())
	}
	if err := installSettlement(link, spec, stubs, report); err != nil {
		return errors.Join(err, link.stop())
	}
	report.send(event{Ready: true})
	return reportUntilStopped(ctx, link, report, served)
}

// reportUntilStopped sends reports until ctx ends or the server fails, and then stops the process in
// order.
func reportUntilStopped(ctx context.Context, link *sdkRuntime, report *reporter, served <-chan error) error {
	reporting, stop := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { report.run(reporting, link.addCounters) })
	var err error
	select {
	case <-ctx.Done():
	case err = <-served:
		err = fmt.Errorf("the server stopped unexpectedly: %w", err)
	}
	err = errors.Join(err, link.stop()) // the process may still receive calls while it stops
	stop()
	wg.Wait()
	return err
}

// waitForPort waits until a server listens on the port.
func waitForPort(ctx context.Context, port int, served <-chan error) error {
	addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var dialer net.Dialer
	for {
		if conn, err := dialer.DialContext(ctx, "tcp", addr); err == nil {
			return conn.Close()
		}
		select {
		case err := <-served:
			return fmt.Errorf("the server failed to start: %w", err)
		case <-ctx.Done():
			return fmt.Errorf("the server is not listening on %s: %w", addr, context.Cause(ctx))
		case <-time.After(20 * time.Millisecond):
		}
	}
}
