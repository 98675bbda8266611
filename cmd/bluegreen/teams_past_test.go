package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestAbortedVersionIsRefusedInEachChannel(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.setGateFailing(true)
		w.expect("ann", "apply orders.yaml --set order=v2 --fail-fast", exit.NeedsOperator, "is rolled back")
		w.setGateFailing(false)
		w.expectExit("apply checkout.yaml --set order=v2,payment=v2", exit.Refused, "a gate has aborted order v2 in release order-v2 of channel orders")
		w.ship("bob", "checkout.yaml --set order=v2,payment=v2 --allow-aborted")
		w.ship("ann", "orders.yaml --set order=v3")
		w.expectExit("apply orders.yaml --set order=v2 --dry-run", exit.OK)
	})
}

func TestRepeatedJobKeepsTheNewerCode(t *testing.T) {
	for _, later := range []string{"orders.yaml", "checkout.yaml"} {
		withTeams(t, func(_ *testing.T, w *teams) {
			const first = "apply orders.yaml --set order=a1 --release a1" + pipelineFlags
			w.expect("ci", first, exit.OK)
			w.ship("bob", later+" --set order=b2 --release b2")
			w.expect("ci", first, exit.Refused, "by bob, has released order b2 since then; to go back to its versions: bluegreen apply orders.yaml --set order=a1\n")
			w.ship("ann", "orders.yaml --set order=a1")
			w.ship("bob", "checkout.yaml --set order=c3")
			w.ship("ann", "orders.yaml --set order=a1") // the last release of that channel has this name
			w.wantDeployed("order a1, order b2, order a1, order c3, order a1")
		})
	}
}

func TestDisplaysFollowAServiceThroughItsChannels(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		w.ship("ann", "orders.yaml --set order=v2")
		w.ship("cem", "payments.yaml --set payment=v2")
		w.expectExit("status orders", exit.OK, "possible commands: rollback")
		joint := w.start("bob", "apply checkout.yaml --set order=v3")
		for _, want := range []string{"in the way: release order-v3", "order v"} {
			if out := w.mustRun("get orders"); strings.Contains(out, "commands: rollback") || !strings.Contains(out, want) {
				t.Errorf("want %q, and no offer of a rollback:\n%s", want, out)
			}
			w.end(joint, exit.OK)
		}
		w.expectExit("rollback orders", exit.Refused, "release order-v3 of channel checkout, by bob, has released order v3 since then")
		w.expectExit("rollback orders --service order", exit.Refused, "to undo it: bluegreen rollback checkout order-v3")
		list := w.mustRun("releases --service order")
		if !regexp.MustCompile(`^CHANNEL.*\ncheckout +order-v3 .*\norders +order-v2 .*\n$`).MatchString(list) {
			t.Errorf("want the two releases of order:\n%s", list)
		}
	})
}

func TestEarlierReleaseIsRolledBackAlone(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		w.ship("ann", "checkout.yaml --set order=v2")
		w.ship("cem", "checkout.yaml --set payment=v2")
		w.wantDeployed("order v2, payment v2")
		w.expectExit("rollback checkout order-v2 --if-faulty", exit.OK, "nothing was changed")
		w.expectExit("rollback checkout order-v2 --dry-run", exit.OK, "deploy the old code to blue: order v1\n")
		w.expectExit("status checkout", exit.OK, "payment-v2 is completed")

		job := w.start("dan", "rollback checkout order-v2")
		w.awaitOutput(job, "green runs the old code")
		job.cancel()
		w.end(job, exit.Failed)
		w.expect("dan", "rollback checkout order-v2", exit.OK, "order-v2 is rolled back", "unchanged: payment\n")
		for _, again := range []string{"checkout", "checkout order-v2", "--service order"} {
			w.expectExit("rollback "+again, exit.OK, "is rolled back")
		}
		w.wantDeployed("order v1")
		w.wantVersions("order v1, payment v2")
		if list := w.mustRun("releases checkout"); strings.Count(list, "order-v2") != 1 || !strings.Contains(list, "rolled back by dan at 2000-01-01 ") {
			t.Errorf("want the release once, with the operator and the time of its rollback:\n%s", list)
		}
		w.expectExit("plan orders.yaml --set order=v2", exit.OK, "order v2 was rolled back in release order-v2 of channel checkout, by dan")

		w.expect("cem", "rollback --service payment", exit.OK, "payment-v2 is rolled back")
		w.ship("ann", "checkout.yaml --set order=v3")
		w.expectExit("rollback checkout order-v2", exit.OK, "is rolled back already")
		w.wantVersions("order v3, payment v1")
		if list := w.mustRun("releases checkout"); strings.Count(list, "\n") != 4 || strings.Count(list, "rolled back by") != 2 {
			t.Errorf("want each release once:\n%s", list)
		}
	})
}

func TestEarlierReleaseNeedsItsVersions(t *testing.T) {
	withTeams(t, func(_ *testing.T, w *teams) {
		w.ship("ann", "checkout.yaml --set order=v2,payment=v2 --release both")
		w.ship("cem", "checkout.yaml --set payment=v3")
		w.expectExit("rollback checkout both --force", exit.Refused, "by cem, has released payment v3 since then", `versions: {order: "v1", payment: "v1"}`)
		w.expect("cem", "rollback checkout", exit.OK)
		w.restart("order", sdk.Green, "patch")
		w.wantVersions("order patch and v2, payment v2")
		w.expectExit("rollback checkout both", exit.Refused, `"patch"`, "bluegreen rollback checkout both --force")
		w.restart("order", sdk.Green, "v2")
		w.wantVersions("order v2, payment v2")
		w.expect("ann", "rollback --service order", exit.OK, "both is rolled back")
		w.wantVersions("order v1, payment v1")
	})
}

func TestRollbackNamesTheReleaseThatHoldsItsServices(t *testing.T) {
	for _, other := range []string{"checkout", "payments"} {
		withTeams(t, func(_ *testing.T, w *teams) {
			w.ship("ann", "checkout.yaml --set order=v2")
			holder := w.start("cem", "apply "+other+".yaml --set payment=v2")
			w.awaitOutput(holder, "blue has 50%")
			w.expectExit("rollback checkout order-v2", exit.Refused, "in the way: release payment-v2 of channel "+other+", begun by cem",
				"next: bluegreen rollback "+other+" payment-v2 (ends that release with its old code); with --wait 1h, this command waits for that end")
			w.expect("ann", "rollback checkout order-v2 --wait 1h", exit.OK, "order-v2 is rolled back")
			w.end(holder, exit.OK)
			w.wantVersions("order v1, payment v2")
		})
	}
}

// The processes of the test report no clients, so each service may call the other.
func TestRollbackAsksAboutLaterReleasesOnlyInATerminal(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		const warning = "warning: release payment-v2 of channel checkout, by cem, has changed payment v1 → v2 since then"
		w.ship("ann", "orders.yaml --set order=v2")
		w.ship("ann", "checkout.yaml --set order=v3")
		w.ship("cem", "checkout.yaml --set payment=v2")
		w.end(w.startIn(strings.NewReader("no\n"), "ann", "rollback checkout order-v3"), exit.Refused, warning, "type yes or no")
		w.end(w.startIn(strings.NewReader("yes\n"), "ann", "rollback checkout order-v3"), exit.OK, warning)
		if out := w.end(w.startIn(strings.NewReader("no\n"), "ann", "rollback orders"), exit.OK, warning); strings.Contains(out, "yes or no") {
			t.Errorf("want no question for the last release of a channel:\n%s", out)
		}
		w.wantVersions("order v1, payment v2")
	})
}

func TestTableOfARollbackShowsThePatchThatStays(t *testing.T) {
	withTeams(t, func(t *testing.T, w *teams) {
		w.awaitOutput(w.start("ann", "apply manual.yaml --set order=v2"), "waits for an operator")
		w.restart("payment", sdk.Blue, "patch")
		w.restart("payment", sdk.Green, "patch")
		if out := w.expect("ann", "rollback checkout", exit.OK); !regexp.MustCompile(`order +v2 +v1 .*\npayment +v1 +patch |payment +v1 +patch .*\norder +v2 +v1 `).MatchString(out) {
			t.Errorf("want the version that each service has afterwards in the column TO:\n%s", out)
		}
	})
}

func TestFixOfAServiceThatIsDownKnowsItsVersionFromAnotherChannel(t *testing.T) {
	for _, hasOwnPast := range []bool{false, true} {
		withTeams(t, func(_ *testing.T, w *teams) {
			if hasOwnPast {
				w.ship("ann", "orders.yaml --set order=v2")
			}
			w.ship("bob", "checkout.yaml --set order=v3")
			w.stop("order", sdk.Blue)
			w.stop("order", sdk.Green)
			w.ship("ann", "orders.yaml --set order=v4")
			w.expect("ann", "report orders", exit.OK, "| order | v3 | v4 |")
		})
	}
}
