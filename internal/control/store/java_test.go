package store

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

type memoryRules struct{ *Memory }

func (m memoryRules) Remove(ctx context.Context, dataID, old string) error {
	return m.Publish(ctx, dataID, "", old)
}

func (m memoryRules) ruleText(application string) string {
	text, _ := m.Load(context.Background(), application+".condition-router")
	return text
}

func (w *testCluster) setJavaRouting(t *testing.T, rules memoryRules, applications ...string) {
	t.Helper()
	if _, err := w.store.SetJavaRouting(w.ctx, "checkout", applications, rules); err != nil {
		t.Fatal(err)
	}
}

func TestJavaRulesExistOnlyForListedApplications(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		rules := memoryRules{NewMemory()}
		w.setJavaRouting(t, rules, "cart", "search")
		w.setJavaRouting(t, rules, "search", "price", "price")
		if rules.ruleText("cart") != "" || !strings.Contains(rules.ruleText("search"), "bg_color_checkout") || !strings.Contains(rules.ruleText("price"), "order") {
			t.Errorf("got the rules %q, want those of search and price", rules.docs)
		}
		before := w.doc()
		if got := strings.Join(before.Java.Applications, ","); got != "price,search" {
			t.Errorf("got the applications %s, want price,search", got)
		}
		if w.setJavaRouting(t, rules, "price", "search"); w.doc().Revision != before.Revision {
			t.Errorf("the same list again: got revision %d, want %d", w.doc().Revision, before.Revision)
		}
		if w.setJavaRouting(t, rules); w.doc().Java != nil || rules.ruleText("search")+rules.ruleText("price") != "" {
			t.Errorf("after the removal: got %+v and the rules %q, want nothing", w.doc().Java, rules.docs)
		}
	})
}

func TestJavaRoutingDoesNotOverwriteUserRules(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		const own = "conditions: ['=> zone = a']\n"
		rules := memoryRules{NewMemory()}
		rules.Put("search.condition-router", own)
		_, err := w.store.SetJavaRouting(w.ctx, "checkout", []string{"cart", "search"}, rules)
		_ = mustFail[*transition.RuleError](t, err, "search.condition-router", "has not written")
		if rules.ruleText("cart") != "" || rules.ruleText("search") != own || w.doc().Java != nil {
			t.Errorf("after the refusal: got %+v and the rules %q, want no change", w.doc().Java, rules.docs)
		}
		w.setJavaRouting(t, rules, "cart")
		rules.Put("cart.condition-router", own)
		w.setJavaRouting(t, rules)
		if rules.ruleText("cart") != own || w.doc().Java != nil || !w.hasEvent("cart.condition-router", "was not changed") {
			t.Errorf("removal of an edited rule: got %+v and %q, want the rule unchanged and a warning:\n%s", w.doc().Java, rules.ruleText("cart"), w.eventLog())
		}
	})
}

func TestOpenWaitsForJavaCallers(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		const quiet = time.Hour
		for _, applications := range [][]string{nil, {"cart"}} {
			w.setJavaRouting(t, memoryRules{NewMemory()}, applications...)
			if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			if _, err := w.store.With(WithQuiet(quiet)).Open(w.ctx, "checkout", sdk.Blue); err != nil {
				t.Fatal(err)
			}
			if got, want := time.Since(began) >= quiet, applications != nil; got != want {
				t.Errorf("applications %q: open has waited for the quiet time: got %t, want %t", applications, got, want)
			}
		}
	})
}

func TestOutdatedJavaRulesAreReported(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		rules := memoryRules{NewMemory()}
		w.setJavaRouting(t, rules, "cart")
		must := func(_ Doc, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		must(w.store.Finish(w.ctx, "checkout"))
		_ = mustFail[*transition.RuleError](t, w.store.Delete(w.ctx, "checkout"), "registry java checkout --remove")
		must(w.store.Configure(w.ctx, "checkout", Basics{Services: []string{"order"}}))
		must(w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r2", Stable: sdk.Green}))
		if !w.hasEvent("registry java checkout --applications cart") {
			t.Errorf("activate does not warn of the outdated rule:\n%s", w.eventLog())
		}
		if w.setJavaRouting(t, rules, "cart"); !strings.Contains(rules.ruleText("cart"), `bg.service = order"`) {
			t.Errorf("got\n%s\nwant a rule for order alone", rules.ruleText("cart"))
		}
	})
}

func TestLostJavaRuleIsFoundAndRepaired(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		rules := memoryRules{NewMemory()}
		w.setJavaRouting(t, rules, "cart")
		want := rules.ruleText("cart")
		rules.Put("cart.condition-router", "")
		s := w.store.With(WithDubboRules(func(_ string, use func(DubboRules) error) error { return use(rules) }))
		if got := fmt.Sprint(s.Lint(w.ctx)); !strings.Contains(got, "problem: cart.condition-router") {
			t.Errorf("got the findings %s, want the lost rule", got)
		}
		if _, err := s.Repair(w.ctx, "checkout"); err != nil || rules.ruleText("cart") != want {
			t.Errorf("got %v and the rule %q, want %q", err, rules.ruleText("cart"), want)
		}
		if got := fmt.Sprint(s.Lint(w.ctx)); strings.Contains(got, "condition-router") {
			t.Errorf("got the findings %s, want none for the repaired rule", got)
		}
	})
}
