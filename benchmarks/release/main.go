// Command release runs one release and its rollback with many simulated processes. It prints the duration of each
// step, without the time for deployments:
//
//	go run ./release -processes 18 [-nacos 127.0.0.1:8848]
//
// The processes are separate clients in this program. They call each other in memory, so that the
// result contains mainly the waits of the release. The exit code is 1 if a request crossed or
// failed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	channelName = "checkout"
	runTimeout  = 20 * time.Minute
)

// releasePlan has no hold times and no gates that wait for measurements.
const releasePlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25]}
deploy: {command: none}
ramp: {steps: [10, 50], hold: 0s}
gates:
  - {name: headroom, headroom: {off: true}}
  - {name: split, split: {off: true}}
`

func main() {
	processes := flag.Int("processes", 18, "number of simulated processes; one third are gateways outside the channel")
	events := flag.Bool("events", false, "print each event of the release")
	abort := flag.Bool("abort", false, "measure only an abort of blue, instead of a whole release and its rollback")
	config := flag.Bool("config", false, "release a configuration document instead of code; the times include the reloads")
	address := flag.String("nacos", "", "`host:port` of a Nacos server without access control (default: the built-in server)")
	flag.Parse()
	if err := runBenchmark(*address, *processes, *events, *abort, *config, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func runBenchmark(address string, processes int, events, abort, config bool, out io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	srv, err := openServer(ctx, address)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, srv.close()) }()
	n, err := srv.openClient(srv.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close(context.WithoutCancel(ctx))) }()
	if config {
		if srv.configs, err = publishConfig(ctx, n); err != nil {
			return err
		}
	}
	f, err := startCluster(ctx, srv, processes)
	defer func() { err = errors.Join(err, f.close()) }()
	if err != nil {
		return err
	}
	t := &stepTimer{out: out, printsEvents: events, startTime: time.Now()}
	f.logEvent = t.logEvent
	s := store.New(n, store.WithObserver(t.recordEvent))
	if _, err := s.Create(ctx, channelName, services); err != nil {
		return err
	}
	if err := f.awaitConverged(ctx, s); err != nil {
		return err
	}
	f.startLoad(ctx)
	t.startTime = time.Now()
	if abort {
		err = t.measureAbort(ctx, s)
	} else {
		if err = t.measureRelease(ctx, s, f); err == nil {
			err = t.measureRollback(ctx, s, f)
		}
	}
	if err != nil {
		return err
	}
	return f.checkRequests(out)
}

// stepTimer prints the durations of the steps of a release.
type stepTimer struct {
	out          io.Writer
	printsEvents bool

	mu            sync.Mutex
	startTime     time.Time
	lastStepEnd   time.Time // end of the previous step
	fixedWaitTime time.Duration
	publishCount  int
	totalDuration time.Duration // without deployments
}

// logEvent prints an event if -events is set.
func (t *stepTimer) logEvent(format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.printsEvents {
		fmt.Fprintf(t.out, "%7.2f  %s\n", time.Since(t.startTime).Seconds(), fmt.Sprintf(format, args...))
	}
}

func (t *stepTimer) recordEvent(e store.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch e := e.(type) {
	case store.Settling:
		t.fixedWaitTime += e.For
	case store.Published:
		t.publishCount++
	}
	if t.printsEvents {
		fmt.Fprintf(t.out, "%7.2f  %s\n", time.Since(t.startTime).Seconds(), e)
	}
}

// finishStep prints the line of a completed step.
func (t *stepTimer) finishStep(name string, counts bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	took := time.Since(t.lastStepEnd)
	note := ""
	if counts {
		t.totalDuration += took
	} else {
		note = "  (not counted)"
	}
	fmt.Fprintf(t.out, "%-28s %7.1f s  publishes %2d  fixed waits %4.1f s%s\n", name, took.Seconds(), t.publishCount, t.fixedWaitTime.Seconds(), note)
	t.lastStepEnd, t.publishCount, t.fixedWaitTime = time.Now(), 0, 0
}

func (t *stepTimer) measureRelease(ctx context.Context, s *store.Store, f *cluster) error {
	t.lastStepEnd = time.Now()
	r := release.NewRunner(s, release.WithDeployer(f), release.WithConfigFiles("", map[string]string{configDataID: newVersion}), release.WithObserver(func(c record.Change) {
		if c.Input == record.Done {
			t.finishStep(c.Step, !f.isDeployment(c.Step))
			f.isSticky.Store(c.Step != lastShareStep && c.Step != string(plan.Finish))
		}
	}))
	if _, err := r.Begin(ctx, f.plan()); err != nil {
		return err
	}
	rec, err := r.Run(ctx, channelName)
	if err != nil {
		return err
	}
	if rec.State.Status != record.Completed {
		return fmt.Errorf("the release did not complete: status %s: %s", rec.State.Status, rec.State.Why)
	}
	fmt.Fprintf(t.out, "%-28s %7.1f s\n", "without deployments", t.totalDuration.Seconds())
	return nil
}

// measureRollback takes the release back, and prints the time until the last request on its code has ended.
func (t *stepTimer) measureRollback(ctx context.Context, s *store.Store, f *cluster) error {
	fmt.Fprintln(t.out, "\nrollback")
	began := time.Now()
	t.lastStepEnd = began
	rec, err := release.NewRunner(s).Submit(ctx, channelName, record.Rollback, "")
	if err != nil {
		return err
	}
	var deployment time.Duration // the first one; the second one follows the last request
	first, previous := rec.Revision, began
	rec, err = release.NewRunner(s, release.WithDeployer(f), release.WithFailFast(true), release.WithObserver(func(c record.Change) {
		if c.Input != record.Done || c.Revision < first {
			return
		}
		if f.isDeployment(c.Step) && deployment == 0 {
			deployment = time.Since(previous)
		}
		previous = time.Now()
		t.finishStep(c.Step, !f.isDeployment(c.Step))
		f.isSticky.Store(c.Step != lastShareStep && c.Step != string(plan.Finish))
	})).Run(ctx, channelName)
	if err != nil {
		return err
	}
	if !rec.State.Over() {
		return fmt.Errorf("the rollback did not complete: status %s: %s", rec.State.Status, rec.State.Why)
	}
	fmt.Fprintf(t.out, "%-28s %7.1f s\n", "last request on the new code", (f.lastCallOnNewCode.Load().Sub(began) - deployment).Seconds())
	return nil
}

// lastShareStep is the step before the end of the release. The processes learn of the end one by one.
const lastShareStep = "share blue=1 green=1"

// isDeployment reports whether the step restarts processes.
func (s *server) isDeployment(step string) bool {
	for _, c := range sdk.Colors {
		if step == (plan.Step{Kind: plan.DeployTo, Color: c}).String() {
			return s.configs == nil
		}
	}
	return false
}

// measureAbort aborts a colour that has half of the traffic, and measures the time until new code may be
// deployed to it.
func (t *stepTimer) measureAbort(ctx context.Context, s *store.Store) error {
	if _, err := s.Activate(ctx, channelName, sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		return err
	}
	t.lastStepEnd = time.Now()
	t.publishCount, t.fixedWaitTime = 0, 0
	_, err := s.Abort(ctx, channelName, sdk.Blue, false)
	t.finishStep("abort blue", true)
	return err
}
