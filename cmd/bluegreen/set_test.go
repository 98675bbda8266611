package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

// withSteadyFile runs a test next to a plan without a name and versions. Its gate fails while the file "bad" exists.
func withSteadyFile(t *testing.T, test func(*testing.T, *testCLI)) {
	t.Helper()
	const file = "apiVersion: bluegreen/v1\nchannel: checkout\ndeploy: {command: ./deploy.sh}\nramp: {hold: 1s}\nidle: true\n" +
		"gates: [{name: smoke, command: test ! -e bad}]\n"
	withCLI(t, func(t *testing.T, d *testCLI) {
		onFreshHost(t, map[string]string{"deploy.sh": deployScript, "release.yaml": file})
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		test(t, d)
	})
}

func setBoth(version string) string {
	return " release.yaml --set order=" + version + " --set payment=" + version
}

func TestSetRefusesBadInput(t *testing.T) {
	withSteadyFile(t, func(t *testing.T, d *testCLI) {
		for flags, want := range map[string]string{
			"--set order=":                  "the version of order is empty",
			"--set order=v2,payment=":       "the version of payment is empty",
			"--set v2":                      "want SERVICE=VERSION",
			"--set=":                        "want SERVICE=VERSION",
			"--set order=v2 --set order=v3": "keep one",
			"--set order=v2 --release=":     "--release is empty",
			"--set ordr=v2":                 "ordr",
			"":                              "--set SERVICE=VERSION",
		} {
			if code, _, log := d.run("apply release.yaml " + flags); code == exit.OK || !strings.Contains(log, want) || d.storedRelease() != nil {
				t.Errorf("%s: got exit code %d and %q, want a refusal with %q", flags, code, log, want)
			}
		}
		d.mustRun("lint release.yaml")
		d.mustRun("simulate release.yaml")
	})
}

func TestJobsWithSetAreRepeatedAndLate(t *testing.T) {
	withSteadyFile(t, func(t *testing.T, d *testCLI) {
		d.expectExit("plan"+setBoth("v2"), exit.OK, "apply would begin\n")
		d.expectExecution("apply"+setBoth("v2"), nil, exit.OK, "release order-v2_payment-v2 is completed")
		d.expectExit("apply release.yaml --set payment=v2,order=v2", exit.OK, "still in force")
		d.expectExit("apply release.yaml --set order=v2", exit.OK, "already have these versions")
		d.expectExecution("apply --release monday"+setBoth("v3"), nil, exit.OK, "release monday is completed")
		d.expectExit("apply --release monday"+setBoth("v4"), exit.Refused, "has other content", "--release")
		d.expectExecution("apply"+setBoth("v2"), nil, exit.OK, "replaces the newer release monday", "is completed")
	})
}

func TestAbortedVersionNeedsAFlag(t *testing.T) {
	withSteadyFile(t, func(t *testing.T, d *testCLI) {
		if err := os.WriteFile("bad", nil, 0o600); err != nil {
			t.Fatal(err)
		}
		d.expectExecution("apply --fail-fast"+setBoth("v2"), nil, exit.NeedsOperator, "is rolled back", "because gate smoke has failed",
			"both colours serve again, with the old code", "next: to release a fix: bluegreen apply release.yaml --set order=VERSION --set payment=VERSION\n")
		for _, command := range []string{"abort", "give-up", "rollback"} {
			d.expectExit(command+" checkout", exit.OK, "is rolled back")
		}
		d.expectExit("rollback checkout --if-faulty", exit.OK, "has rolled back by itself")
		d.expectExit("retry checkout", exit.Refused, "bluegreen apply FILE --set order=v2 --set payment=v2 --allow-aborted")
		d.expectExit("status checkout", exit.ReleaseGivenUp, "is rolled back")
		const refusal = "a gate has aborted order v2, payment v2 in release order-v2_payment-v2"
		d.expectExit("apply --fail-fast --replace --release again"+setBoth("v2"), exit.Refused, refusal)
		if err := os.Remove("bad"); err != nil {
			t.Fatal(err)
		}
		d.expectExecution("apply"+setBoth("v3"), nil, exit.OK)
		d.expectExit("plan"+setBoth("v2"), exit.OK, "apply would refuse this plan", refusal)
		d.expectExit("apply --dry-run"+setBoth("v2"), exit.Refused, refusal, "--allow-aborted")
		d.expectExit("apply --dry-run release.yaml --set order=v2 --set payment=v4", exit.OK)
		d.expectExecution("apply --allow-aborted"+setBoth("v2"), nil, exit.OK, "which was aborted")
		d.expectExecution("apply"+setBoth("v3"), nil, exit.OK)
		d.expectExit("apply --dry-run"+setBoth("v2"), exit.OK)
		d.expectExecution("rollback checkout --by bob", nil, exit.OK, "rolled back")
		d.expectExit("releases", exit.OK, "rolled back by bob")
	})
}
