package release

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// jobCluster gives each process of order a job with one shard.
type jobCluster struct {
	*testCluster

	coordinator job.Memory
	period      time.Duration
	fails       bool // on the new code

	runsMu   sync.Mutex
	blueRuns []time.Time // their ends
}

func (c *jobCluster) addJob(color sdk.Color) {
	client := c.clients["order/"+color.String()]
	run := func(context.Context, job.Shard) error {
		time.Sleep(20 * time.Second)
		c.runsMu.Lock()
		defer c.runsMu.Unlock()
		if color == sdk.Blue {
			c.blueRuns = append(c.blueRuns, time.Now())
		}
		if c.fails && client.Identity().Version == "v2" {
			return errors.New("no such column")
		}
		return nil
	}
	if _, err := job.New(tracing.New(client), "settle", job.Every(c.period), 1, run, job.WithCoordinator(&c.coordinator)); err != nil {
		c.t.Error(err)
	}
}

// Deploy implements Deployer.
func (c *jobCluster) Deploy(ctx context.Context, d record.Deployment) error {
	err := c.testCluster.Deploy(ctx, d)
	if err == nil && slices.Contains(d.Services, "order") {
		c.addJob(d.Color)
	}
	return err
}

// The ramp ends about 7 minutes after the start of the clock, and the wait for jobs 5 minutes later.
func TestFullLoadWaitsForADueJob(t *testing.T) {
	tier.Slow(t)
	const head = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nramp: {steps: [50], hold: auto}\nverify: {hold: 10s}\n"
	for name, tt := range map[string]struct {
		changed, lines string
		period         time.Duration
		fails          bool
		want           record.Status
		wantsRun       bool
	}{
		"it succeeds":          {"order", "", 10 * time.Minute, false, record.Completed, true},
		"it fails":             {"order", "", 10 * time.Minute, true, record.Waiting, true},
		"it is not due":        {"order", "", 24 * time.Hour, false, record.Completed, false},
		"it is not changed":    {"payment", "", 10 * time.Minute, false, record.Completed, false},
		"the jobs do not ramp": {"order", "jobs: {ramp: false}", 10 * time.Minute, false, record.Completed, false},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				c := &jobCluster{testCluster: w, period: tt.period, fails: tt.fails}
				c.addJob(sdk.Blue)
				c.addJob(sdk.Green)
				text := head + "deploy: {command: none, services: [" + tt.changed + "]}\n" + tt.lines
				rec, _ := runUntilStatus(t, w, text, record.Waiting, WithDeployer(c))
				if rec.State.Status != tt.want {
					t.Fatalf("got %+v, want %s", rec.State, tt.want)
				}
				end := rec.Since // of the full load
				if i := slices.IndexFunc(rec.Log, func(c record.Change) bool { return c.Step == "code on green" }); i >= 0 {
					end = rec.Log[i].At
				}
				promotion := rec.Log[slices.IndexFunc(rec.Log, func(c record.Change) bool { return c.Step == "promote blue" })].At
				c.runsMu.Lock()
				defer c.runsMu.Unlock()
				hasRun := len(c.blueRuns) > 0 && c.blueRuns[0].Before(end)
				if took := end.Sub(promotion); hasRun != tt.wantsRun || (took > 2*time.Minute) != tt.wantsRun {
					t.Errorf("got the runs %v in a full load of %v from %v, want a wait for a run: %t", c.blueRuns, took, promotion, tt.wantsRun)
				}
			})
		})
	}
}
