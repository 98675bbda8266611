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

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// engineName is the name of the series of version sets.
const engineName = "spark"

const (
	runTimeout  = 2 * time.Minute
	tenantCount = 500
)

// discardLogger discards the logs, so that only the output of the demonstration is visible.
var discardLogger = slog.New(slog.DiscardHandler)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "submit:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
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
	cfg := nacos.Config{Address: dev.Addr(), CacheDir: filepath.Join(dir, "nacos"), LogDir: dir, Logger: discardLogger}
	n, err := nacos.Open(cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close(context.Background())) }()
	s := store.New(n, store.WithAuthor("operator"))
	if err := s.SetJitter(ctx, 0); err != nil { // only two gateways send reports, so no delay is needed
		return err
	}
	d := &demo{ctx: ctx, out: out, dir: dir, versionSets: versionset.New(s, versionset.WithPoll(50*time.Millisecond), versionset.WithSettle(300*time.Millisecond)), previousVersions: map[string]string{}}
	if err := d.addVersion("3.4"); err != nil {
		return err
	}
	if _, err := d.versionSets.SetGray(ctx, engineName, line.Gray{Key: "tenant"}); err != nil { // a tenant stays on one version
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
	return d.runUnderLoad()
}

// demo is the operator. It also checks the results.
type demo struct {
	ctx              context.Context //nolint:containedctx // of the whole program
	out              io.Writer
	dir              string
	versionSets      *versionset.Lines
	gateways         []*gateway
	previousVersions map[string]string // version of each tenant's last job
}

// runUnderLoad introduces a version with a fault, rolls back, and introduces the next one.
func (d *demo) runUnderLoad() error {
	stop := startLoad(d.ctx, d.gateways)
	nightly := make(chan error, 1)
	end := make(chan struct{})
	go func() { nightly <- d.gateways[0].runJob(d.ctx, "nightly", end) }()
	err := d.runSteps(end)
	return errors.Join(err, <-nightly, stop())
}

func (d *demo) runSteps(nightly chan struct{}) error {
	var errs []error
	step := func(f func() error) {
		if errors.Join(errs...) == nil {
			errs = append(errs, f())
		}
	}
	move := func(s versionset.Step, version string, percent float64) {
		step(func() error {
			now, err := d.versionSets.Move(d.ctx, engineName, s)
			return errors.Join(err, d.expectTenantShare(now, version, percent))
		})
	}
	step(func() error { return d.addVersion("3.5") })
	move(versionset.Swap("3.5", 0), "3.5", 0)
	move(versionset.Percent(20), "3.5", 20)
	move(versionset.Rollback(), "3.4", 100) // the new version computes wrong sums
	step(func() error { return d.addVersion("3.5.1") })
	move(versionset.Swap("3.5.1", 20), "3.5.1", 20)
	move(versionset.Percent(100), "3.5.1", 100)
	step(func() error { return d.removeVersion("3.5") })
	time.AfterFunc(time.Second, func() { close(nightly) }) // end the last job on the oldest version
	step(func() error { return d.removeVersion("3.4") })
	return errors.Join(errs...)
}

// addVersion installs a version of the engine and adds a version set for it.
func (d *demo) addVersion(version string) error {
	home := filepath.Join(d.dir, "spark-"+version)
	if err := os.Mkdir(home, 0o750); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(home, "VERSION"), []byte(version), 0o600); err != nil {
		return err
	}
	_, err := d.versionSets.Add(d.ctx, engineName, line.Set{Name: version, Values: map[string]string{"home": home}})
	return err
}

// removeVersion waits until nothing runs on a version and removes it.
func (d *demo) removeVersion(version string) error {
	began := time.Now()
	now, err := d.versionSets.Retire(d.ctx, engineName, version, time.Minute, versionset.Over{})
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(d.out, "revision %2d  removed version %s after waiting %.1f s\n", now.Revision, version, time.Since(began).Seconds())
	return os.RemoveAll(filepath.Join(d.dir, "spark-"+version))
}

// expectTenantShare submits a job for each tenant and checks the number of tenants on the version.
func (d *demo) expectTenantShare(now *line.Line, version string, percent float64) error {
	on := map[string]string{}
	count := 0
	for i := range tenantCount {
		tenant := fmt.Sprintf("tenant-%03d", i)
		unit, err := d.gateways[i%len(d.gateways)].selectVersion(d.ctx, tenant)
		if err != nil {
			return err
		}
		unit.End()
		if on[tenant] = unit.Set; unit.Set == version {
			count++
		} else if d.previousVersions[tenant] == version {
			return fmt.Errorf("tenant %s was moved off version %s, although the share of that version increased", tenant, version)
		}
	}
	d.previousVersions = on
	_, _ = fmt.Fprintf(d.out, "revision %2d  %3d of %d tenants use version %s (target: %v %%)\n", now.Revision, count, tenantCount, version, percent)
	want := tenantCount * percent / 100
	// A random deviation exceeds this limit once in 16,000 runs.
	if off := math.Abs(float64(count) - want); off > 4*math.Sqrt(want*(100-percent)/100) {
		return fmt.Errorf("%d of %d tenants use version %s, want about %.0f", count, tenantCount, version, want)
	}
	return nil
}
