package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWaitingJobsBeginInTheirOrder(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		var jobs []*teamJob
		var want []string
		for n := 2; n < 7; n++ {
			jobs = append(jobs, w.start("ci", fmt.Sprintf("apply orders.yaml --set order=v%d%s", n, pipelineFlags)))
			want = append(want, fmt.Sprint("order v", n))
			w.pass(time.Duration(n%3) * time.Second / 2) // the jobs ask at different moments
		}
		for _, j := range jobs {
			w.end(j, exit.OK)
		}
		w.wantDeployed(strings.Join(want, ", "))
	})
}

func TestJointJobKeepsItsTurnUnlessItWaitsForAnOperator(t *testing.T) {
	for isPaused, want := range map[bool]string{false: "order v2, order v3, payment v2", true: "order v2, payment v2, order v3"} {
		withTeams(t, func(_ *testing.T, w *teams) {
			first := w.start("ann", "apply orders.yaml --set order=v2")
			w.awaitOutput(first, "blue has 50%")
			if isPaused {
				w.mustRun("pause orders")
			}
			joint := w.start("bob", "apply checkout.yaml --set order=v3"+pipelineFlags)
			w.end(w.start("cem", "apply payments.yaml --set payment=v2"+pipelineFlags), exit.OK)
			if isPaused {
				w.mustRun("resume orders")
			}
			w.end(joint, exit.OK, "in the way: release order-v2 of channel orders, begun by ann")
			w.wantDeployed(want)
		})
	}
}

func TestRevertAndRollbackGoBeforeWaitingJobs(t *testing.T) {
	for _, line := range []string{"apply checkout.yaml --set order=v1 --wait 1h", "rollback --service order --wait 1h"} {
		withTeams(t, func(_ *testing.T, w *teams) {
			w.ship("ann", "checkout.yaml --set order=v2")
			w.start("cem", "apply checkout.yaml --set payment=v2"+pipelineFlags)
			waiting := w.start("cem", "apply checkout.yaml --set payment=v3,order=v3"+pipelineFlags)
			w.end(w.start("ann", line), exit.OK)
			w.end(waiting, exit.OK, "so it goes first")
			w.wantDeployed("order v2, payment v2, order v1, order v3, payment v3")
		})
	}
}

func TestFixOfAnOutageGoesFirstAndIsNotUndone(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.ship("ann", "orders.yaml --set order=v2")
		w.start("cem", "apply payments.yaml --set payment=v2")
		older := w.start("bob", "apply checkout.yaml --set order=v3"+pipelineFlags)
		w.stop("order", sdk.Blue)
		w.stop("order", sdk.Green)
		w.ship("ann", "orders.yaml --set order=v4"+pipelineFlags)
		w.end(older, exit.Conflict, "this job is older than the release in force", "release order-v4 of channel orders, by ann, has released order v4")
		w.wantVersions("order v4, payment v2")
	})
}

func TestKilledJobDelaysTheNextOneByAMinuteAtMost(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		const killed = "lastNumber: 7\njobs: [{id: killed, number: 7, channel: orders, release: r0, by: ci, beat: 3, at: 2100-01-01T00:00:00Z}]\n"
		if err := store.New(w.backend).Replace(t.Context(), catalog.Queue, killed, ""); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		job := w.start("ann", "apply orders.yaml --set order=v2")
		w.awaitOutput(job, "begins the release")
		if waited := time.Since(began); waited < 30*time.Second || waited > time.Minute {
			t.Errorf("the job has waited for %s, want 30 to 60 s", waited)
		}
		w.end(job, exit.OK, "waiting jobs: r0 of channel orders, by ci")
	})
}

func TestCommandWithoutWaitDoesNotPassALivingJob(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.start("ann", "apply orders.yaml --set order=v2")
		joint := w.start("bob", "apply checkout.yaml --set order=v3,payment=v3 --wait 1h")
		w.expect("cem", "apply payments.yaml --set payment=v4", exit.Refused, "other jobs go first", "--wait 1h (waits for its turn)")
		joint.cancel()
		w.end(joint, exit.Failed, "stopped while it waited for its turn")
		if out := w.expect("cem", "apply payments.yaml --set payment=v4", exit.OK); strings.Contains(out, "waiting") {
			w.t.Errorf("a cancelled job has kept its place:\n%s", out)
		}
	})
}

func TestWaitingJobsKeepTheirOrderInAnOutageOfNacos(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.awaitOutput(w.start("ann", "apply orders.yaml --set order=v2"), "blue has 50%")
		w.mustRun("pause orders")
		second := w.start("bob", "apply orders.yaml --set order=v3"+pipelineFlags)
		third := w.start("cem", "apply orders.yaml --set order=v4"+pipelineFlags)
		w.backend.SetError(errors.New("connection refused"))
		w.pass(3 * time.Minute)
		w.backend.SetError(nil)
		w.mustRun("resume orders")
		w.end(second, exit.OK)
		w.end(third, exit.OK)
		w.wantDeployed("order v2, order v3, order v4")
	})
}

func TestRevertLetsAWaitingRollbackOfItsChannelGoFirst(t *testing.T) {
	for _, offset := range []time.Duration{0, time.Second} { // each command asks first once
		withTeams(t, func(_ *testing.T, w *teams) {
			w.ship("ann", "checkout.yaml --set order=v2")
			w.ship("cem", "checkout.yaml --set payment=v2")
			w.start("cem", "apply checkout.yaml --set payment=v3")
			rollback := w.start("ann", "rollback --service order --wait 1h")
			w.pass(offset)
			w.ship("cem", "checkout.yaml --set payment=v2 --release back --wait 1h")
			w.end(rollback, exit.OK)
			w.wantDeployed("order v2, payment v2, payment v3, order v1, payment v2")
		})
	}
}

func TestFixOfAnOperatorGoesFirst(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.start("ann", "apply orders.yaml --set order=v2")
		joint := w.start("bob", "apply checkout.yaml --set order=v3"+pipelineFlags)
		w.ship("cem", "payments.yaml --replace --set payment=v2")
		w.end(joint, exit.OK)
		w.wantVersions("order v3, payment v2")
	})
}

func TestWaitingRollbackOutlastsAnOutageOfNacos(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.ship("ann", "checkout.yaml --set order=v2")
		w.awaitOutput(w.start("cem", "apply checkout.yaml --set payment=v2"), "blue has 50%")
		w.mustRun("pause checkout")
		rollback := w.start("ann", "rollback checkout order-v2 --wait 1h")
		w.backend.SetError(errors.New("connection refused"))
		w.pass(5 * time.Minute)
		w.backend.SetError(nil)
		w.mustRun("resume checkout")
		w.end(rollback, exit.OK)
		w.wantVersions("order v1, payment v2")
	})
}
