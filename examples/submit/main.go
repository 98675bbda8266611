// Command submit is the gateway of a batch engine. Tenants submit jobs, and each job runs on one
// version of the engine from start to end. At the same time, operators introduce the next version,
// roll back, and remove old versions.
//
//	go run ./examples/submit
//
// It ends within seconds. The exit code is 0 only if no job changed or lost its engine, and each
// version had the expected number of tenants. gateway.go is the code for such a gateway. The
// engines are directories with a file that contains their version; Nacos runs in this process.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/control/lines"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// name is the name of the line.
const name = "spark"

const (
	runLimit = 2 * time.Minute
	tenants  = 500
)

// quiet discards the logs, so that only the output of the demonstration is visible.
var quiet = slog.New(slog.DiscardHandler)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "submit:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	dir, err := os.MkdirTemp("", "submit-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	dev, err := devstack.Start(devstack.WithPushDelay(50 * time.Millisecond)) // a real Nacos takes half a second
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dev.Close()) }()
	cfg := nacos.Config{Address: dev.Addr(), CacheDir: filepath.Join(dir, "nacos"), LogDir: dir, Logger: quiet}
	n, err := nacos.Open(cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close(context.Background())) }()
	s := store.New(n, store.WithAuthor("operator"))
	if err := s.SetJitter(ctx, 0); err != nil { // only two gateways send reports, so no delay is needed
		return err
	}
	d := &demo{ctx: ctx, out: out, dir: dir, lines: lines.New(s, lines.WithPoll(50*time.Millisecond), lines.WithSettle(300*time.Millisecond)), was: map[string]string{}}
	if err := d.add("3.4"); err != nil {
		return err
	}
	if _, err := d.lines.SetGray(ctx, name, line.Gray{Key: "tenant"}); err != nil { // a tenant stays on one version
		return err
	}
	for range 2 {
		g, err := startGateway(cfg)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, g.close()) }()
		d.gateways = append(d.gateways, g)
	}
	return d.play()
}

// demo is the operator. It also checks the results.
type demo struct {
	ctx      context.Context //nolint:containedctx // of the whole program
	out      io.Writer
	dir      string
	lines    *lines.Lines
	gateways []*gateway
	was      map[string]string // version of each tenant's last job
}

// play introduces a version with a fault, rolls back, and introduces the next one.
func (d *demo) play() error {
	stop := load(d.ctx, d.gateways)
	nightly := make(chan error, 1)
	end := make(chan struct{})
	go func() { nightly <- d.gateways[0].submit(d.ctx, "nightly", end) }()
	err := d.steps(end)
	return errors.Join(err, <-nightly, stop())
}

func (d *demo) steps(nightly chan struct{}) error {
	var errs []error
	step := func(f func() error) {
		if errors.Join(errs...) == nil {
			errs = append(errs, f())
		}
	}
	move := func(s lines.Step, version string, percent float64) {
		step(func() error {
			now, err := d.lines.Move(d.ctx, name, s)
			return errors.Join(err, d.expect(now, version, percent))
		})
	}
	step(func() error { return d.add("3.5") })
	move(lines.Swap("3.5", 0), "3.5", 0)
	move(lines.Percent(20), "3.5", 20)
	move(lines.Rollback(), "3.4", 100) // the new version computes wrong sums
	step(func() error { return d.add("3.5.1") })
	move(lines.Swap("3.5.1", 20), "3.5.1", 20)
	move(lines.Percent(100), "3.5.1", 100)
	step(func() error { return d.remove("3.5") })
	time.AfterFunc(time.Second, func() { close(nightly) }) // end the last job on the oldest version
	step(func() error { return d.remove("3.4") })
	return errors.Join(errs...)
}

// add installs a version of the engine and adds it to the line.
func (d *demo) add(version string) error {
	home := filepath.Join(d.dir, "spark-"+version)
	if err := os.Mkdir(home, 0o750); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(home, "VERSION"), []byte(version), 0o600); err != nil {
		return err
	}
	_, err := d.lines.Add(d.ctx, name, line.Set{Name: version, Values: map[string]string{"home": home}})
	return err
}

// remove waits until nothing runs on a version and removes it.
func (d *demo) remove(version string) error {
	began := time.Now()
	now, err := d.lines.Retire(d.ctx, name, version, time.Minute, lines.Over{})
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(d.out, "revision %2d  %s is removed, %.1f s later\n", now.Revision, version, time.Since(began).Seconds())
	return os.RemoveAll(filepath.Join(d.dir, "spark-"+version))
}

// expect submits a job for each tenant and checks the number of tenants on the version.
func (d *demo) expect(now *line.Line, version string, percent float64) error {
	on := map[string]string{}
	count := 0
	for i := range tenants {
		tenant := fmt.Sprintf("tenant-%03d", i)
		unit, err := d.gateways[i%len(d.gateways)].begin(d.ctx, tenant)
		if err != nil {
			return err
		}
		unit.End()
		if on[tenant] = unit.Set; unit.Set == version {
			count++
		} else if d.was[tenant] == version {
			return fmt.Errorf("%s is sent away from %s, although its share grows", tenant, version)
		}
	}
	d.was = on
	_, _ = fmt.Fprintf(d.out, "revision %2d  %3d of %d tenants on %s, wanted are %v %%\n", now.Revision, count, tenants, version, percent)
	want := tenants * percent / 100
	// A random deviation exceeds this limit once in 16,000 runs.
	if off := math.Abs(float64(count) - want); off > 4*math.Sqrt(want*(100-percent)/100) {
		return fmt.Errorf("%d of %d tenants are on %s, want about %.0f", count, tenants, version, want)
	}
	return nil
}
