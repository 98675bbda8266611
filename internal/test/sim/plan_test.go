package sim

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Waits of a release, which are the same for both kinds.
const (
	warmUpTime = 20 * time.Second // warm-up time after a deployment
	verifyTime = 10 * time.Second // time to accept new code
)

// releasePlan accepts new code with a small share of the traffic. It has the default gates. With a hold below
// 15 s, the runner adds no load test and no last watch, which the rolling release lacks too. The story
// TestAddedHoldsTakeWhatTheManualSays limits their time.
const releasePlan = `apiVersion: bluegreen/v1
channel: %s
release: r1
first: blue
deploy: {command: none}
ramp: {steps: [5], hold: %v}
`

// TestReleaseByPlan compares two kinds of release. A plan deploys twice, once for each colour. A
// rolling release deploys twice for each layer of the call graph. The plan must therefore take at
// most 7/12 of the time, although it also drains. No request may fail or cross.
func TestReleaseByPlan(t *testing.T) {
	var rolling, byPlan time.Duration
	release := func(script func(*simulation)) {
		c := withoutRandomDelays(bothFullConfig(1, script))
		c.startsIdle, c.runsConsumers, c.requestInterval, c.requestKinds = true, false, 30, []string{"gw", "chain", "fan", "random"}
		run(t, c).requireNoViolations(t)
	}
	release(func(w *simulation) {
		w.checker.allowsCrossings = true // without rules, requests need not stay on one colour
		began := time.Now()
		for _, layer := range []string{"C", "B", "A"} {
			for _, color := range sdk.Colors {
				w.deploy([]string{layer}, color)
			}
			time.Sleep(verifyTime)
		}
		rolling = time.Since(began)
	})
	release(func(w *simulation) {
		began := time.Now()
		w.releaseByPlan()
		byPlan = time.Since(began)
	})
	t.Logf("rolling %v, by plan %v", rolling, byPlan)
	if most := rolling * 7 / 12; byPlan > most {
		t.Errorf("the release by plan took %v, want at most %v: rolling took %v", byPlan, most, rolling)
	}
}

// deploy restarts the processes of a colour with a new version, and waits for the warm-up time.
func (w *simulation) deploy(services []string, color sdk.Color) {
	var all sync.WaitGroup
	for _, s := range allProcesses() {
		if s.color == color && strings.Contains(strings.Join(services, " "), s.service) {
			s.version = "v2"
			all.Go(func() { w.restart(s) })
		}
	}
	all.Wait()
	time.Sleep(warmUpTime)
}

// deployer deploys for a release by plan.
type deployer struct{ sim *simulation }

// Deploy implements steps.Deployer. Requests that started earlier are not checked, because their
// callers may not know the release yet.
func (d deployer) Deploy(_ context.Context, what record.Deployment) error {
	if !d.sim.checker.isReleaseActive.Load() {
		d.sim.checker.ignoreEarlierRequests()
	}
	d.sim.deploy(what.Services, what.Color)
	return nil
}

func (w *simulation) releaseByPlan() {
	r := release.NewRunner(w.store, release.WithDeployer(deployer{w}), release.WithObserver(func(c record.Change) { w.logf("%s", c) }))
	if _, err := r.Begin(w.ctx, fmt.Sprintf(releasePlan, channelName, verifyTime)); err != nil {
		w.fatal(err)
		return
	}
	rec, err := r.Run(w.ctx, channelName)
	w.must(err)
	if rec != nil && rec.State.Status != record.Completed {
		w.fatal(fmt.Errorf("the release ended as %s", rec.State.Status))
	}
}
