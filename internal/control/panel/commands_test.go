package panel

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const commandsPath = "/channels/checkout/commands"

// commandsOnPage returns the form of the page of commands.
func commandsOnPage(b *browser) url.Values {
	form := url.Values{}
	for _, m := range regexp.MustCompile(`name="command" value="(\w+)"`).FindAllStringSubmatch(b.get(commandsPath), -1) {
		form.Add("command", m[1])
	}
	return form
}

func (e *testPanel) editStoredPlan(old, replacement string) {
	err := e.store.Edit(e.t.Context(), catalog.Release+"checkout", func(text string) (string, error) { return strings.ReplaceAll(text, old, replacement), nil })
	if err != nil {
		e.t.Fatal(err)
	}
}

func TestPanelRunsARepeatedCommandAfterAnAdminHasConfirmedIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		tokens, secrets := newTokens(t)
		e := newTestPanel(t, tokens, WithRuns())
		operator, admin := e.browser(), e.browser()
		operator.signIn(secrets[auth.Operator])
		admin.signIn(secrets[auth.Admin])
		e.applyPlan(scriptHead + "deploy: {command: 'true https://ci/first'}\n")
		if status := repeatPlan()(e, operator); status != http.StatusSeeOther {
			t.Fatalf("got status %d", status)
		}
		operator.awaitText("/channels/checkout", `data-testid="blocker-command"`)
		wantContains(t, operator.get(commandsPath), "deploy.command: true https://ci/…")
		wantContains(t, admin.get(commandsPath), "deploy.command: true https://ci/first")

		seen := commandsOnPage(admin)
		e.editStoredPlan("ci/first", "ci/second")
		admin.post(commandsPath, seen)
		if got := commandsOnPage(admin); len(got) != 1 || e.releaseRecord().State.At != 0 {
			t.Fatalf("got the missing commands %v at step %d, want the edited one at the first step", got, e.releaseRecord().State.At)
		}
		admin.post(commandsPath, commandsOnPage(admin))
		eventually.True(t, "the release to leave its first step", func() bool { return e.releaseRecord().State.At > 0 })
	})
}

func TestOnlyAnAdminWithALoginGivesCommandsByBeginning(t *testing.T) {
	for _, hasLogin := range []bool{true, false} {
		memnet.Test(t, func(t *testing.T) {
			commands := &given.Set{}
			e := newTestPanel(t, WithCommands(commands), optionFunc(func(c *config) { c.isOpen = !hasLogin }))
			b := e.browser().withHeader("Authorization", "Bearer "+e.panel.StartToken())
			text := strings.ReplaceAll(scriptHead+"deploy:\n  command: |\n    true\n    true\n", "\n", "\r\n")
			if status, body := b.post(beginPath, url.Values{"at": {fmt.Sprint(e.channelRevision())}, "plan": {text}, "do": {"begin"}}); status != http.StatusSeeOther {
				t.Fatalf("got status %d\n%s", status, body)
			}
			stored := given.Of(e.releaseRecord().ParsedPlan())
			if !hasLogin {
				b.post(commandsPath, url.Values{"command": {stored[0].ID()}})
			}
			if missing := commands.Missing(stored); (len(missing) == 0) != hasLogin {
				t.Errorf("with a login: %v; got the missing commands %v", hasLogin, missing)
			}
		})
	}
}

func TestPanelDrainsNoColourForARollbackThatItWasNotGiven(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithRuns())
		e.completeWithScript()
		status, body := e.browser().post("/channels/checkout/say/rollback", url.Values{"at": {fmt.Sprint(e.releaseRecord().Revision)}, "confirm": {"checkout"}})
		if wantContains(t, body, "let an admin confirm it on the tab Commands"); status != http.StatusConflict {
			t.Errorf("got status %d, want a refusal", status)
		}
	})
}

// Both colours have the new code, so users get the old one only by a deployment.
func TestPanelHandsARollbackOverToALivingRunner(t *testing.T) {
	for _, isAlive := range []bool{true, false} {
		memnet.Test(t, func(t *testing.T) {
			e := newTestPanel(t, WithRuns())
			r := release.NewRunner(e.store, release.WithDeployer(reportingDeployer{e}))
			if _, err := r.Begin(t.Context(), scriptForAllMembers+"balance: {steps: [10], manual: true}\n"); err != nil {
				t.Fatal(err)
			}
			ctx, stop := context.WithCancel(t.Context())
			var runner sync.WaitGroup
			defer runner.Wait()
			defer stop()
			runner.Go(func() { _, _ = r.Run(ctx, "checkout") }) // the record shows its result
			time.Sleep(time.Hour)                               // without requests, each default hold takes its longest time
			if !isAlive {
				stop()
				time.Sleep(time.Minute) // the panel takes the release over, and must not hand over to itself
			}
			if rec := e.releaseRecord(); rec.State.Status != record.Waiting || rec.Step().Phase != plan.Balancing {
				t.Fatalf("got %+v, want a release that waits with the new code on both colours", rec.State)
			}
			const path = "/channels/checkout/say/rollback"
			if isAlive {
				wantContains(t, e.browser().get(path), "the process that runs the release deploys the old code")
			}
			status, body := e.browser().post(path, url.Values{"at": {fmt.Sprint(e.releaseRecord().Revision)}, "confirm": {"checkout"}})
			time.Sleep(time.Minute)
			hasRestored := e.deploymentCounts[sdk.Green].Load() == 2 // only the runner has a deployer
			if state := e.releaseRecord().State; (status == http.StatusSeeOther) != isAlive || hasRestored != isAlive || state.IsRollback() != isAlive {
				t.Errorf("with a living runner: %t: got status %d and %+v\n%s", isAlive, status, state, body)
			}
		})
	}
}

// completeWithScript runs a release whose plan has a command in another process.
func (e *testPanel) completeWithScript() {
	r := release.NewRunner(e.store, release.WithDeployer(reportingDeployer{e}), release.WithFailFast(true))
	_, err := r.Begin(e.t.Context(), scriptForAllMembers+"ramp: {steps: []}\n")
	if err == nil {
		_, err = r.Run(e.t.Context(), "checkout")
	}
	if err != nil {
		e.t.Fatal(err)
	}
}

type reportingDeployer struct{ panel *testPanel }

func (d reportingDeployer) Deploy(_ context.Context, call record.Deployment) error {
	d.panel.deploy(call.Color)
	return nil
}
