package main

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

const pipelineFlags = " --fail-fast --wait 1h --replace"

func TestJobLeavesThePauseOfAnotherTeam(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		ann := w.start("ann", "apply checkout.yaml --set order=v2")
		w.awaitOutput(ann, "blue has 50%")
		w.expectExit("apply checkout.yaml --set payment=v2", exit.Refused,
			"in the way: release order-v2 of channel checkout, begun by ann, is holding; time left: ",
			"next: bluegreen apply checkout.yaml --set payment=v2 --wait 1h (waits for its turn)")
		w.expect("bob", "pause checkout --note totals", exit.OK)
		other := w.start("cem", "apply checkout.yaml --set payment=v2"+pipelineFlags)
		same := w.start("ann", "apply checkout.yaml --set order=v3"+pipelineFlags)
		w.pass(2 * time.Minute)
		checkContainsAll(t, other.output(), "begun by ann, is paused by bob: totals", "does not name order",
			"to replace it: bluegreen apply checkout.yaml --set order=v2 --set payment=v2 --replace\n")
		w.expectExit("status checkout", exit.NeedsOperator, "begun by ann)", "paused by bob: totals",
			"waiting jobs: payment-v2 of channel checkout, by cem; order-v3 of channel checkout, by ann\n")
		w.expectExit("get payments", exit.OK, "in the way: release order-v2 of channel checkout", "waiting jobs: payment-v2")
		w.expectExit("get", exit.OK, "unfinished: release order-v2 of channel checkout, begun by ann, is paused", "next: bluegreen resume checkout", "waiting jobs: ")
		w.wantDeployed("order v2")

		w.expect("bob", "resume checkout", exit.OK)
		w.end(ann, exit.OK)
		w.end(other, exit.OK)
		w.end(same, exit.OK)
		w.wantDeployed("payment v2, order v3")
	})
}

func TestFixTakesAWaitingReleaseOnlyWithoutWait(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		first := w.start("ann", "apply manual.yaml --set order=v2,payment=v2")
		w.awaitOutput(first, "waits for an operator")
		w.expect("ann", "apply checkout.yaml --set order=v3,payment=v2 --replace --wait 10s", exit.Refused,
			"while it is waiting; to replace it: bluegreen apply checkout.yaml --set order=v3 --set payment=v2 --replace\n")
		w.expect("ann", "apply checkout.yaml --set order=v3 --replace", exit.Refused,
			"does not name payment; to replace it: bluegreen apply checkout.yaml --set order=v3 --set payment=v2 --replace\n")
		w.expectExit("plan checkout.yaml --set order=v3", exit.OK, "apply would refuse")
		w.ship("ann", "checkout.yaml --set order=v3 --set payment=v2 --replace")
		w.end(first, exit.Conflict)
		w.wantVersions("order v3, payment v2")
	})
}

func TestJobTakesAStoppedReleaseOnlyOfItsServices(t *testing.T) {
	for name, stop := range map[string]func(*teams){
		"aborted": func(w *teams) {
			w.setGateFailing(true)
			w.expect("ann", "apply kept.yaml --set order=v2 --fail-fast", exit.NeedsOperator, "is aborted")
			w.setGateFailing(false)
		},
		"cancelled": func(w *teams) {
			job := w.start("ann", "apply checkout.yaml --set order=v2")
			w.awaitOutput(job, "blue has 50%")
			job.cancel()
			w.end(job, exit.Failed)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTeams(t, func(_ *testing.T, w *teams) {
				stop(w)
				other := w.start("cem", "apply checkout.yaml --set payment=v2"+pipelineFlags)
				w.pass(2 * time.Minute)
				w.wantDeployed("order v2")
				w.ship("ann", "checkout.yaml --set order=v3"+pipelineFlags) // it does not queue behind the other job
				w.end(other, exit.OK, "does not name order")
				w.wantDeployed("order v3, payment v2")
			})
		})
	}
}

func TestJobReplacesACancelledReleaseThatHasDeployedNothing(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		job := w.start("ann", "apply checkout.yaml --set order=v2")
		w.awaitOutput(job, "begins the release")
		job.cancel()
		w.end(job, exit.Failed)
		w.ship("cem", "checkout.yaml --set payment=v2"+pipelineFlags)
		w.wantDeployed("payment v2")
	})
}

func TestJobsWithOneNameDoNotUndoEachOther(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		order := w.start("ci", "apply checkout.yaml --set order=c2 --release c2"+pipelineFlags)
		w.awaitOutput(order, "blue runs the new code")
		w.start("cem", "apply payments.yaml --set payment=v9 --wait 1m")
		payment := w.start("ci", "apply checkout.yaml --set payment=c2 --release c2"+pipelineFlags)
		if out := w.end(payment, exit.Refused, "give each job its own name with --release"); strings.Contains(out, "waiting") {
			t.Errorf("want a refusal at once:\n%s", out)
		}
		w.end(order, exit.OK)
	})
}

func TestJobsKeepTheirOrderBehindAReleaseThatEachMayReplace(t *testing.T) {
	for _, offset := range []time.Duration{0, time.Second} { // each job asks first once
		withTeams(t, func(_ *testing.T, w *teams) {
			cancelled := w.start("ann", "apply checkout.yaml --set order=v2")
			second := w.start("bob", "apply checkout.yaml --set payment=v2"+pipelineFlags)
			third := w.start("cem", "apply checkout.yaml --set order=v3"+pipelineFlags)
			w.pass(offset)
			cancelled.cancel()
			w.end(second, exit.OK)
			w.end(third, exit.OK)
			w.wantDeployed("payment v2, order v3")
		})
	}
}
