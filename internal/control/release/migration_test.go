package release

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reportMessages lets order send to a topic. payment consumes it in the group "bill". The group "audit" of order
// consumes another topic.
func (w *testCluster) reportMessages() {
	for _, color := range sdk.Colors {
		for service, group := range map[string]string{"order": "audit", "payment": "bill"} {
			client := w.clients[service+"/"+color.String()]
			report := func(name string, section any) { client.AddPart(name, sdk.SectionFunc(func() any { return section })) }
			topic := map[string]string{"audit": "binlog", "bill": "orders"}[group]
			report(inventory.Section, inventory.Inventory{Groups: map[string]inventory.Group{group: {Topics: map[string]inventory.Subscription{topic: {}}}}})
			report(inventory.SubscriberSection, map[string]any{"group": group, "copies": true})
			report(inventory.GroupStateSection, nil)
			if service == "order" {
				report(census.Section, census.Census{Facts: map[census.Fact][]string{census.SentTopics: {"orders"}}})
			}
		}
	}
}

const migrationPlan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nramp: {steps: []}\n"

// fakeMigration records its calls, and refuses the group "bill".
type fakeMigration struct{ calls []string }

func (m *fakeMigration) migrate(_ context.Context, _ *store.Store, _ string, checkedGroups ...string) ([]string, error) {
	m.calls = append(m.calls, "["+strings.Join(checkedGroups, " ")+"]")
	if len(checkedGroups) > 0 && !slices.Contains(checkedGroups, "bill") {
		return checkedGroups, nil
	}
	return []string{"audit"}, errors.New("group bill: no right")
}

// runFirstStep returns the release when it has begun its second step, or waits in the first one.
func (w *testCluster) runFirstStep(t *testing.T, text string, opts ...Option) *record.Record {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	r := w.newRunner(append(opts, WithObserver(func(c record.Change) {
		if c.Status != record.Running || c.Step != "activate" {
			cancel()
		}
	}))...)
	if _, err := r.Begin(t.Context(), text); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Run(ctx, "checkout"); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	rec, err := r.Get(t.Context(), "checkout")
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

func TestFirstStepAsksIfTheOldCodeWouldGetNewMessages(t *testing.T) {
	const both = "deploy: {command: none}\n"
	for name, tt := range map[string]struct {
		lines, wantCalls string
		wantsQuestion    bool
	}{
		"producer and consumer": {both, "[audit bill]", true},
		"only the producer":     {"deploy: {command: none, services: [order]}", "[audit]", false},
		"only the consumer":     {"deploy: {command: none, services: [payment]}", "[bill]", false},
		"migrate: true":         {both + "messages: {migrate: true}", "[]", true},
		"migrate: false":        {both + "messages: {migrate: false}", "", false},
		"the controller":        {"deploy: {controller: {name: shop/checkout, from: {order: v1, payment: v1}, to: {order: v2, payment: v2}}}", "[audit bill]", false},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.reportMessages()
				time.Sleep(time.Minute)
				m := &fakeMigration{}
				opts := []Option{WithMigration(m.migrate, nil)}
				if strings.Contains(tt.lines, "controller") {
					opts = append(opts, WithController(&fakeController{testCluster: w}))
				}
				rec := w.runFirstStep(t, migrationPlan+tt.lines, opts...)
				if got := strings.Join(m.calls, ""); got != tt.wantCalls || rec.State.IsAsking != tt.wantsQuestion {
					t.Errorf("got the migrations %q and %+v, want %q and a question: %t", got, rec.State, tt.wantCalls, tt.wantsQuestion)
				}
			})
		})
	}
}

func TestOperatorAnswersTheQuestionAboutAMigration(t *testing.T) {
	for in, want := range map[record.Input]record.Status{record.Continue: record.Completed, record.Rollback: record.GivenUp} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.reportMessages()
			time.Sleep(time.Minute)
			rec := w.runFirstStep(t, migrationPlan+"deploy: {command: none}", WithMigration(new(fakeMigration).migrate, nil))
			wantText(t, rec.State.Why, `^the old code would get .*: order sends to group bill of payment, which is not migrated; group bill: no right; .*migrate: false`)
			wantText(t, timeline.Of(rec, timeline.Input{}).Next.Text("checkout"), `^bluegreen promote .* obstacle to the migration`)
			wantText(t, w.formatPublishedStates(), `^(idle 1:1 full:full)?$`)
			w.submitAndRun(in, want)
		})
	}
}

func TestFixIsNotAskedAboutAMigration(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(withReleaseName(migrationPlan, "r0")+"deploy: {command: none}", record.Completed)
		w.reportMessages()
		w.breakProcess("order/blue", codeCrashes)
		time.Sleep(time.Minute)
		m := &fakeMigration{}
		if rec := w.runFirstStep(t, migrationPlan+"deploy: {command: none}", WithMigration(m.migrate, nil)); rec.State.At == 0 || !slices.Equal(m.calls, []string{"[bill]"}) {
			t.Errorf("got %+v after the migrations %v, want one attempt and no question", rec.State, m.calls)
		}
	})
}
