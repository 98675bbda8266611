package main

import (
	"context"
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestCancelledJobTellsTheProxyAndIsRolledBack(t *testing.T) {
	hook, split := fakeProxy(t)
	withSteadyFile(t, func(t *testing.T, d *testCLI) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		_, output := d.execute(ctx, "apply --on-publish "+hook+setBoth("v2"), nil, func() {
			if rec := d.storedRelease(); rec != nil && rec.State.Status == record.Holding {
				cancel()
			}
		})
		checkContainsAll(t, output, "blue gets no requests until a runner ramps it again", "blue has 0% on the new code", "next: bluegreen run checkout")
		if got := split(); got[:2] != "0:" {
			t.Errorf("the proxy has the split %s, want none for blue", got)
		}
		d.expectExecution("rollback checkout --if-faulty --on-publish "+hook, nil, exit.OK, "is rolled back")
		d.expectExit("apply --dry-run"+setBoth("v2"), exit.OK)
	})
}

func TestKeepAbortedWaitsForAnOperator(t *testing.T) {
	withSteadyFile(t, func(t *testing.T, d *testCLI) {
		plan, err := os.ReadFile("release.yaml")
		if err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{"bad": "", "release.yaml": string(plan) + "keepAborted: true\n"} {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		d.expectExecution("apply --fail-fast"+setBoth("v2"), nil, exit.NeedsOperator, "is aborted",
			"to release a fix: bluegreen apply --replace release.yaml --set order=VERSION --set payment=VERSION")
		d.expectExecution("rollback checkout --if-faulty", nil, exit.OK, "is rolled back")
	})
}
