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

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// header is the HTTP header by which requests select a lane.
const header = "x-lane"

// gateway is the service at which requests start.
const gateway = "gateway"

// chain lists the services in the order of their calls.
var chain = []string{gateway, "cart", "order", "stock"}

const (
	runLimit  = 2 * time.Minute
	waitLimit = 30 * time.Second // for steps that should take less than a second
	stopLimit = 20 * time.Second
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
	ctx, cancel := context.WithTimeout(ctx, runLimit)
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
	d := &demo{ctx: ctx, out: out, at: place{servers: dev.ServerConfig(), address: dev.Addr(), dir: dir}, running: map[string]*service{}}
	defer func() { err = errors.Join(err, d.close()) }()
	for _, part := range []func() error{d.baseline, d.features, d.onTop, d.end} {
		if err := part(); err != nil {
			return err
		}
	}
	_, _ = fmt.Fprintln(out, "each request met the versions that it should have met, and nothing is left of the lanes")
	return nil
}

type demo struct {
	ctx     context.Context //nolint:containedctx // of the whole program
	out     io.Writer
	at      place
	store   *store.Store
	running map[string]*service
	stops   []func(context.Context) error
}

// deploy starts a service in a lane, or in the baseline if lane is "".
func (d *demo) deploy(name, lane string) error {
	s, err := startService(d.at, sdk.Identity{Service: name, Lane: lane})
	if err == nil {
		d.running[name+"@"+lane] = s
	}
	return err
}

// baseline starts the shared services.
func (d *demo) baseline() error {
	rules, err := nacos.Open(d.at.rules())
	if err != nil {
		return err
	}
	d.stops = append(d.stops, rules.Close)
	d.store = store.New(rules, store.WithAuthor("lead"), store.WithPoll(50*time.Millisecond), store.WithTimeout(waitLimit))
	if err := errors.Join(d.store.SetJitter(d.ctx, 0), d.store.SetLaneHeader(d.ctx, header)); err != nil {
		return err
	}
	for _, name := range slices.Backward(chain) { // callees first
		if err := d.deploy(name, ""); err != nil {
			return err
		}
	}
	return d.expect("no lane", "", "cart > order > stock")
}

// features opens a lane for each feature and deploys the service that the feature changes.
func (d *demo) features() error {
	for lane, service := range map[string]string{"f-1": "cart", "f-2": "order"} {
		if _, err := d.store.SetLane(d.ctx, lane, sdk.Lane{Services: []string{service}}); err != nil {
			return err
		}
		if err := d.deploy(service, lane); err != nil {
			return err
		}
	}
	return errors.Join(
		d.expect("the cart's feature", "f-1", "cart (f-1) > order > stock"),
		d.expect("the order's feature", "f-2", "cart > order (f-2) > stock"),
		d.expect("everybody else", "", "cart > order > stock"))
}

// onTop opens a lane that is based on f-2. It has its own stock and uses the order of f-2.
func (d *demo) onTop() error {
	if _, err := d.store.SetLane(d.ctx, "f-3", sdk.Lane{Parent: "f-2", Services: []string{"stock"}}); err != nil {
		return err
	}
	if err := d.deploy("stock", "f-3"); err != nil {
		return err
	}
	return d.expect("a feature on top of f-2", "f-3", "cart > order (f-2) > stock (f-3)")
}

// end removes the lanes, as bluegreen lane end does.
func (d *demo) end() error {
	for _, one := range [][2]string{{"stock", "f-3"}, {"order", "f-2"}, {"cart", "f-1"}} {
		if err := d.store.CloseLane(d.ctx, one[1]); err != nil {
			return err
		}
		key := one[0] + "@" + one[1]
		if err := d.running[key].stop(); err != nil {
			return err
		}
		delete(d.running, key)
		if err := d.store.RemoveLane(d.ctx, one[1]); err != nil {
			return err
		}
	}
	lanes, err := d.store.Lanes(d.ctx)
	if err != nil || len(lanes) > 0 {
		return errors.Join(err, fmt.Errorf("%d lanes are left", len(lanes)))
	}
	return d.expect("asking for a lane that has ended", "f-2", "cart > order > stock")
}

// expect repeats a request until the answer is as expected, because callers need a moment to see a
// new instance.
func (d *demo) expect(what, lane, want string) error {
	ctx, cancel := context.WithTimeout(d.ctx, waitLimit)
	defer cancel()
	for {
		got, err := d.running[gateway+"@"].ask(ctx, lane)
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
			return fmt.Errorf("%s: %s, want %s", what, got, want)
		}
	}
}

func (d *demo) close() (err error) {
	for _, s := range d.running {
		err = errors.Join(err, s.stop())
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(d.ctx), stopLimit)
	defer cancel()
	for _, stop := range d.stops {
		err = errors.Join(err, stop(ctx))
	}
	return err
}
