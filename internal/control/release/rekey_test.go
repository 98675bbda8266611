package release

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// followChannel stores a history in which the group "bill" of [testCluster.reportMessages] follows a channel.
func (w *testCluster) followChannel(t *testing.T, channel string) {
	t.Helper()
	w.reportMessages()
	w.clients["payment/green"].AddPart("mq history", sdk.SectionFunc(func() any { return sdk.Messages{Epoch: 1, Revision: 1} }))
	history := "entries: [{service: payment, group: bill, topic: orders, from: 1, channel: " + channel + "}]"
	if err := w.newStore().Replace(t.Context(), catalog.Migrations, history, ""); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute)
}

// fakeRekey records its calls. Its migrations succeed.
type fakeRekey struct {
	calls []string
	err   error
}

func (f *fakeRekey) option() Option {
	migrate := func(_ context.Context, _ *store.Store, _ string, groups ...string) ([]string, error) {
		return groups, nil
	}
	return WithMigration(migrate, func(_ context.Context, _ *store.Store, channel string, services ...string) error {
		f.calls = append(f.calls, channel+": "+strings.Join(services, ", "))
		return f.err
	})
}

func TestFirstStepRekeysIfAConsumerAndItsSenderChange(t *testing.T) {
	const both = "deploy: {command: none}\n"
	for name, tt := range map[string]struct{ channel, lines, wantCalls string }{
		"producer and consumer": {"billing", both, "checkout: payment"},
		"the same channel":      {"checkout", both, ""},
		"only the producer":     {"billing", "deploy: {command: none, services: [order]}", ""},
		"only the consumer":     {"billing", "deploy: {command: none, services: [payment]}", ""},
		"migrate: false":        {"billing", both + "messages: {migrate: false}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.followChannel(t, tt.channel)
				f := &fakeRekey{}
				rec := w.runFirstStep(t, migrationPlan+tt.lines, f.option())
				if got := strings.Join(f.calls, "; "); got != tt.wantCalls || rec.State.At == 0 {
					t.Errorf("got the rekeys %q and %+v, want %q and the second step", got, rec.State, tt.wantCalls)
				}
			})
		})
	}
}

func TestFirstStepAsksAfterAFailedRekey(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.followChannel(t, "billing")
		rec := w.runFirstStep(t, migrationPlan+"deploy: {command: none}", (&fakeRekey{err: errors.New("no right")}).option())
		wantText(t, rec.State.Why, `^the old code would get .*: order sends to group bill of payment, which follows channel billing; no right; promote accepts`)
		wantText(t, w.formatPublishedStates(), `^(idle 1:1 full:full)?$`)
		w.submitAndRun(record.Continue, record.Completed)
	})
}

func TestRollbackNeverRekeys(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(migrationPlan+"deploy: {command: none}", record.Completed)
		w.followChannel(t, "billing")
		f := &fakeRekey{}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, ""); err != nil {
			t.Fatal(err)
		}
		if w.runExpectingStatus(record.GivenUp, f.option()); len(f.calls) > 0 {
			t.Errorf("got the rekeys %q, want none", f.calls)
		}
	})
}

func TestReplacementNeverRekeys(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		const text = migrationPlan + "deploy: {command: none}\n"
		w.beginAndRun(text+"verify: {manual: true}", record.Waiting)
		w.submitAndRun(record.Abort, record.Aborted)
		w.followChannel(t, "billing")
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(text, "fix"), ""); err != nil {
			t.Fatal(err)
		}
		f := &fakeRekey{}
		if w.runExpectingStatus(record.Completed, f.option()); len(f.calls) > 0 {
			t.Errorf("got the rekeys %q, want none", f.calls)
		}
	})
}
