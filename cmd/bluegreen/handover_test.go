package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestLivingRunnerDeploysARollbackFromAnotherHost(t *testing.T) {
	tier.Slow(t)
	for name, isAborted := range map[string]bool{"while the new code serves": false, "after an abort": true} {
		t.Run(name, func(t *testing.T) {
			withCLI(t, func(t *testing.T, d *testCLI) {
				onFreshHost(t, map[string]string{"deploy.sh": deployScript, "release.yaml": scriptedPlan})
				<-time.After(time.Minute)
				d.mustRun("channel create checkout --services order,payment")
				var rollback <-chan string
				code, output := d.execute(t.Context(), "apply release.yaml", nil, func() {
					if rec := d.storedRelease(); rollback != nil || rec == nil || rec.State.Status != record.Waiting {
						return
					}
					t.Setenv("XDG_STATE_HOME", t.TempDir())
					if err := os.Remove("release.yaml"); err != nil {
						t.Fatal(err)
					}
					if isAborted {
						d.mustRun("abort checkout --note slow")
						_, status := d.execute(t.Context(), "status checkout", nil)
						if strings.Count(status, "\n") > 5 || strings.Contains(status, "give-up") || strings.Contains(status, "retry") {
							t.Errorf("got\n%swant at most five lines, which offer only a rollback and a fix", status)
						}
					}
					rollback = d.runInBackground("rollback checkout")
				})
				if code != exit.ReleaseGivenUp {
					t.Fatalf("apply: exit %d, want %d\n%s", code, exit.ReleaseGivenUp, output)
				}
				checkContainsAll(t, <-rollback, "the process that runs the release deploys", "blue runs the old code", "r1 is rolled back", "exit 0")
			})
		})
	}
}
