package panel

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/login"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	scriptHead          = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\n"
	scriptWithVersions  = scriptHead + "deploy: {command: 'true', versions: {order: v2}}\n"
	scriptForAllMembers = scriptHead + "deploy: {command: 'true'}\n"
)

// roleAction is something that a user does. It returns the status of the answer.
type roleAction func(e *testPanel, b *browser) int

func addMail(e *testPanel, b *browser) int {
	status, _ := b.post("/channels/checkout/edit", url.Values{"at": {fmt.Sprint(e.channelRevision())}, "service": {"order", "payment", "mail"}, "empty": {"other"}})
	return status
}

// undoRemovalOfMail returns to the revision of [newChannelThatHadMail].
func undoRemovalOfMail(e *testPanel, b *browser) int {
	status, _ := b.post("/channels/checkout/undo/2", url.Values{"at": {fmt.Sprint(e.channelRevision())}, "confirm": {"checkout"}})
	return status
}

// repeatPlan begins the last plan with versions of services, and leaves the release unfinished.
func repeatPlan(services ...string) roleAction {
	return func(e *testPanel, b *browser) int {
		name := e.releaseRecord().Release() + "x"
		fields := map[string]string{"release": name}
		for _, service := range services {
			fields["version:"+service] = name
		}
		status, _ := submitVersions(e.t, b, fields)
		return status
	}
}

func completed(begin roleAction) roleAction {
	return func(e *testPanel, b *browser) int {
		status := begin(e, b)
		e.markCompleted()
		return status
	}
}

// markCompleted changes only the state in the stored document, so that its approval stays.
func (e *testPanel) markCompleted() {
	err := e.store.Edit(e.t.Context(), catalog.Release+"checkout", func(text string) (string, error) {
		var fields map[string]any
		if err := yaml.Unmarshal([]byte(text), &fields); err != nil {
			return "", err
		}
		fields["state"] = record.State{Status: record.Completed}
		return sdk.Render(fields)
	})
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e *testPanel) applyPlan(text string) {
	if _, err := release.NewRunner(e.store).Begin(e.t.Context(), text); err != nil {
		e.t.Fatal(err)
	}
	e.markCompleted()
}

func applyFromTerminal(e *testPanel, _ *browser) int {
	e.applyPlan(strings.NewReplacer("r1", "r2", "v2", "v3").Replace(scriptWithVersions))
	return http.StatusSeeOther
}

func checkStoredApproval(e *testPanel, _ *browser) int {
	text, _ := e.store.Load(e.t.Context(), catalog.Release+"checkout")
	wantContains(e.t, strings.Join(strings.Fields(text), " "), "approved: - order - payment")
	return http.StatusSeeOther
}

// dropApproval rewrites the record as version 0.8.0 does.
func dropApproval(e *testPanel, _ *browser) int {
	err := e.store.Edit(e.t.Context(), catalog.Release+"checkout", func(text string) (string, error) {
		if !strings.Contains(text, "approved") {
			e.t.Errorf("got no approval in\n%s", text)
		}
		return regexp.MustCompile(`approved: \[[^\]]*\]`).ReplaceAllString(text, "unknown: 1"), nil
	})
	if err != nil {
		e.t.Fatal(err)
	}
	return http.StatusSeeOther
}

func newChannelThatHadMail(t *testing.T, grant string) (*testPanel, *browser) {
	t.Helper()
	e, b := newPanelWithGrant(t, grant)
	for _, services := range [][]string{{"order", "payment", "mail"}, {"order", "payment"}} {
		if _, err := e.store.Configure(t.Context(), "checkout", store.Basics{Services: services, WhenEmpty: sdk.UseOther}); err != nil {
			t.Fatal(err)
		}
	}
	for _, color := range sdk.Colors {
		e.memory.PutAgent(newReport(&sdk.Channel{Name: "checkout"}, "", "mail", color, 2, ""))
	}
	return e, b
}

func TestSequencesOfAllowedActionsDeployOnlyApprovedServices(t *testing.T) {
	for name, c := range map[string]struct {
		grant, plan string
		actions     []roleAction
		isAllowed   bool // the last action; all others are
	}{
		"add, then deploy":                            {"admin:checkout", scriptWithVersions, []roleAction{addMail, repeatPlan("mail")}, false},
		"undo, then deploy":                           {"admin:checkout", scriptWithVersions, []roleAction{undoRemovalOfMail, repeatPlan("mail")}, false},
		"add, then deploy all":                        {"operator:checkout", scriptForAllMembers, []roleAction{addMail, repeatPlan()}, false},
		"begin to deploy all, then add":               {"operator:checkout", scriptForAllMembers, []roleAction{repeatPlan(), addMail}, false},
		"begin to deploy all, then undo":              {"admin:checkout", scriptForAllMembers, []roleAction{repeatPlan(), undoRemovalOfMail}, false},
		"an own release approves nothing":             {"admin:checkout", scriptWithVersions, []roleAction{addMail, completed(repeatPlan("order")), repeatPlan("mail")}, false},
		"a record of 0.8.0 gains no service":          {"admin:checkout", scriptWithVersions, []roleAction{dropApproval, addMail, repeatPlan("mail")}, false},
		"a record of 0.8.0 keeps its services":        {"admin:checkout", scriptWithVersions, []roleAction{dropApproval, repeatPlan("payment")}, true},
		"add, then deploy another service":            {"admin:checkout", scriptWithVersions, []roleAction{addMail, repeatPlan("payment")}, true},
		"apply approves":                              {"admin:checkout", scriptWithVersions, []roleAction{addMail, applyFromTerminal, repeatPlan("mail")}, true},
		"an admin of all channels":                    {"admin", scriptWithVersions, []roleAction{addMail, repeatPlan("mail")}, true},
		"an operator of all channels":                 {"operator", scriptForAllMembers, []roleAction{addMail, repeatPlan()}, true},
		"a plan without versions stores its approval": {"admin:checkout", scriptForAllMembers, []roleAction{checkStoredApproval, repeatPlan()}, true},
		"a plan without a script":                     {"operator:checkout", scriptHead + "deploy: {manual: true}\n", []roleAction{addMail, repeatPlan()}, true},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, b := newChannelThatHadMail(t, c.grant)
				e.applyPlan(c.plan)
				for i, act := range c.actions {
					want := http.StatusSeeOther
					if i == len(c.actions)-1 && !c.isAllowed {
						want = http.StatusForbidden
					}
					if got := act(e, b); got != want {
						t.Fatalf("action %d: got %d, want %d", i+1, got, want)
					}
					e.awaitPoll()
				}
			})
		})
	}
}

// loginWithGroups signs each user in as an operator of all channels, and as an admin of the channel checkout.
type loginWithGroups struct{ login.Provider }

func (loginWithGroups) Name() string { return "groups" }

func (loginWithGroups) End(ctx context.Context, _ url.Values, _ string) (string, auth.Role, error) {
	grant, err := auth.ParseGrant("admin:checkout")
	auth.GiveGrants(ctx, []auth.Grant{grant})
	return "bob", auth.Operator, err
}

func TestSecondGroupDoesNotSkipTheApprovalOfTypedVersions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithLogin(loginWithGroups{}))
		b := e.browser()
		b.get("/login/back")
		for _, color := range sdk.Colors {
			e.memory.PutAgent(newReport(&sdk.Channel{Name: "checkout"}, "", "mail", color, 2, ""))
		}
		e.applyPlan(scriptWithVersions)
		got := []int{addMail(e, b), repeatPlan("mail")(e, b), repeatPlan("payment")(e, b)}
		if want := []int{http.StatusSeeOther, http.StatusForbidden, http.StatusSeeOther}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
