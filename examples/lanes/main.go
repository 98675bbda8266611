// Command lanes shows two features that are tested at the same time. There are three services:
// cart, order and stock. Feature f-1 changes the cart, and f-2 changes the order. Each feature
// deploys only the service that it changes and shares all others. The exit code is 0 if each
// request reached the expected versions and the lanes were removed completely:
//
//	go run ./examples/lanes
//
// The registry is an embedded Nacos, and the services are HTTP servers in this process. service.go
// is the code for such a service.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// laneHeader is the HTTP header by which requests select a lane.
const laneHeader = "x-lane"

// gateway is the service at which requests start.
const gateway = "gateway"

// callChain lists the services in the order of their calls.
var callChain = []string{gateway, "cart", "order", "stock"}

const (
	runTimeout  = 2 * time.Minute
	waitTimeout = 30 * time.Second // for steps that should take less than a second
	stopTimeout = 20 * time.Second
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "lanes:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	dir, err := os.MkdirTemp("", "lanes-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	dev, err := devstack.Start(devstack.WithPushDelay(50 * time.Millisecond)) // a real Nacos takes half a second
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dev.Close()) }()
	d := &demo{ctx: ctx, out: out, env: environment{nacosAddress: dev.Addr(), dir: dir}, runningServices: map[string]*service{}}
	defer func() { err = errors.Join(err, d.close()) }()
	for _, part := range []func() error{d.startBaseline, d.openFeatureLanes, d.openChildLane, d.removeLanes} {
		if err := part(); err != nil {
			return err
		}
	}
	_, _ = fmt.Fprintln(out, "every request reached the expected versions, and all lanes were removed")
	return nil
}

type demo struct {
	ctx             context.Context //nolint:containedctx // of the whole program
	out             io.Writer
	env             environment
	store           *store.Store
	runningServices map[string]*service
	cleanups        []func(context.Context) error
}

// deploy starts a service in a lane, or in the baseline if lane is "".
func (d *demo) deploy(name, lane string) error {
	s, err := startService(d.env, sdk.Identity{Service: name, Lane: lane})
	if err == nil {
		d.runningServices[name+"@"+lane] = s
	}
	return err
}

// startBaseline starts the shared services.
func (d *demo) startBaseline() error {
	rules, err := nacos.Open(d.env.nacosConfig())
	if err != nil {
		return err
	}
	d.cleanups = append(d.cleanups, rules.Close)
	d.store = store.New(rules, store.WithAuthor("lead"), store.WithPoll(50*time.Millisecond), store.WithTimeout(waitTimeout))
	if err := errors.Join(d.store.SetJitter(d.ctx, 0), d.store.SetLaneHeader(d.ctx, laneHeader)); err != nil {
		return err
	}
	for _, name := range slices.Backward(callChain) { // callees first
		if err := d.deploy(name, ""); err != nil {
			return err
		}
	}
	if err := d.awaitBaseline(); err != nil {
		return err
	}
	return d.expectResponse("no lane", "", "cart > order > stock")
}

// awaitBaseline waits until a request passes all services, which register in the background.
func (d *demo) awaitBaseline() error {
	ctx, cancel := context.WithTimeout(d.ctx, waitTimeout)
	defer cancel()
	for {
		_, err := d.runningServices[gateway+"@"].sendRequest(ctx, "")
		if err == nil {
			return nil
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("the baseline has not started: %w", err)
		}
	}
}

// openFeatureLanes opens a lane for each feature and deploys the service that the feature changes.
func (d *demo) openFeatureLanes() error {
	for lane, service := range map[string]string{"f-1": "cart", "f-2": "order"} {
		if _, err := d.store.SetLane(d.ctx, lane, sdk.Lane{Services: []string{service}}); err != nil {
			return err
		}
		if err := d.deploy(service, lane); err != nil {
			return err
		}
	}
	return errors.Join(
		d.expectResponse("lane f-1 changes cart", "f-1", "cart (f-1) > order > stock"),
		d.expectResponse("lane f-2 changes order", "f-2", "cart > order (f-2) > stock"),
		d.expectResponse("requests without a lane", "", "cart > order > stock"))
}

// openChildLane opens a lane that is based on f-2. It has its own stock and uses the order of f-2.
func (d *demo) openChildLane() error {
	if _, err := d.store.SetLane(d.ctx, "f-3", sdk.Lane{Parent: "f-2", Services: []string{"stock"}}); err != nil {
		return err
	}
	if err := d.deploy("stock", "f-3"); err != nil {
		return err
	}
	return d.expectResponse("lane f-3 is based on lane f-2", "f-3", "cart > order (f-2) > stock (f-3)")
}

// removeLanes removes the lanes, as bluegreen lane end does.
func (d *demo) removeLanes() error {
	for _, one := range [][2]string{{"stock", "f-3"}, {"order", "f-2"}, {"cart", "f-1"}} {
		if err := d.store.CloseLane(d.ctx, one[1]); err != nil {
			return err
		}
		key := one[0] + "@" + one[1]
		if err := d.runningServices[key].stop(); err != nil {
			return err
		}
		delete(d.runningServices, key)
		if err := d.store.RemoveLane(d.ctx, one[1]); err != nil {
			return err
		}
	}
	lanes, err := d.store.Lanes(d.ctx)
	if err != nil || len(lanes) > 0 {
		return errors.Join(err, fmt.Errorf("%d lanes were not removed", len(lanes)))
	}
	return d.expectResponse("request for the removed lane f-2", "f-2", "cart > order > stock")
}

// expectResponse repeats a request until the answer is as expected, because callers need a moment to see a
// new instance.
func (d *demo) expectResponse(what, lane, want string) error {
	ctx, cancel := context.WithTimeout(d.ctx, waitTimeout)
	defer cancel()
	for {
		got, err := d.runningServices[gateway+"@"].sendRequest(ctx, lane)
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", what, err) // no request may fail
		case got == want:
			_, _ = fmt.Fprintf(d.out, "%-34s %s\n", what, got)
			return nil
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s: got response %q, want %q", what, got, want)
		}
	}
}

func (d *demo) close() (err error) {
	for _, s := range d.runningServices {
		err = errors.Join(err, s.stop())
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(d.ctx), stopTimeout)
	defer cancel()
	for _, stop := range d.cleanups {
		err = errors.Join(err, stop(ctx))
	}
	return err
}
