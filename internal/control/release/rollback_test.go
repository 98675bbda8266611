package release

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	quickPlan        = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {command: none}\n" + withoutRamp
	manualDeployPlan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {manual: true}\n" + withoutRamp
	// withoutRamp is a merge key, so a test can append a ramp of its own.
	withoutRamp = "<<: {ramp: {steps: []}}\n"
)

func withReleaseName(text, release string) string { return strings.Replace(text, "r1", release, 1) }

// submitAndRun gives the release an input, and runs it until it has the status.
func (w *testCluster) submitAndRun(in record.Input, status record.Status) *record.Record {
	w.t.Helper()
	if _, err := w.newRunner().Submit(w.t.Context(), "checkout", in, "ticket-7"); err != nil {
		w.t.Fatal(err)
	}
	return w.runExpectingStatus(status)
}

// runExpectingStatus runs the release until it stops, and fails the test unless it has the status then.
func (w *testCluster) runExpectingStatus(status record.Status, opts ...Option) *record.Record {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	rec, _ := w.newRunner().Get(ctx, "checkout")
	_, _ = w.newRunner(append(opts, WithFailFast(true), WithObserver(func(c record.Change) {
		if c.Revision > rec.Revision && (c.Status == status || c.Status == record.Waiting) {
			cancel()
		}
	}))...).Run(ctx, "checkout")
	rec, err := w.newRunner().Get(w.t.Context(), "checkout")
	if err != nil || rec.State.Status != status {
		w.t.Fatalf("got %v, %+v at %q; want it %s", err, rec.State, rec.Step(), status)
	}
	return rec
}

func (w *testCluster) beginAndRun(text string, status record.Status) *record.Record {
	w.t.Helper()
	if _, err := w.newRunner().Begin(w.t.Context(), text); err != nil {
		w.t.Fatal(err)
	}
	return w.runExpectingStatus(status)
}

// formatVersions returns the versions of the processes of the channel, such as "order/blue v2".
func (w *testCluster) formatVersions() string {
	var all []string
	for _, key := range slices.Sorted(maps.Keys(w.clients)) {
		if id := w.clients[key].Identity(); id.Color != sdk.Neutral {
			all = append(all, key+" "+id.Version)
		}
	}
	return strings.Join(all, ", ")
}

const allOldVersions = "order/blue v1, order/green v1, payment/blue v1, payment/green v1"

func wantIllegalInputError(t *testing.T, err error, words string) {
	t.Helper()
	if !errors.Is(err, record.ErrIllegal) || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want a refusal with %q", err, words)
	}
}

func TestRollbackAfterCompletion(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(shopPlan+"caps: {windows: [{from: '00:00', to: '03:00', zone: UTC}]}\n", record.Completed)
		_, err := w.newRunner().Abort(t.Context(), "checkout", "")
		wantIllegalInputError(t, err, "bluegreen rollback checkout")
		<-time.After(8 * time.Hour) // the window is closed
		w.backend.publishedStates = nil
		rec := w.submitAndRun(record.Rollback, record.GivenUp)
		want := []string{
			"active 1:1 full:full", "active 1:0 full:registered", "active 1:0 full:out", "active 1:0 full:registered",
			"active 0:1 registered:full", "active 0:1 out:full", // everything at once
			"active 0:1 registered:full", "active 1:1 consuming:full", "active 1:1 full:full", "idle 1:1 full:full",
		}
		if got := w.publishedShares(); got != strings.Join(want, "\n") {
			t.Errorf("published\n%s\nwant\n%s", got, strings.Join(want, "\n"))
		}
		if w.formatDeployLog() != "blue v2, green v2, green v1, blue v1" || w.formatVersions() != allOldVersions || rec.APIVersion != sdk.APIVersion {
			t.Errorf("deployed %s; running %s; stored as %s", w.formatDeployLog(), w.formatVersions(), rec.APIVersion)
		}
		if s := rec.Summary(); s.Result != "rolled back" || s.Why.String() != "ticket-7" || record.SumTimes(rec.Times()).Total() > time.Hour {
			t.Errorf("got %+v after %s", s, record.SumTimes(rec.Times()).Total())
		}
		_, err = w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		wantIllegalInputError(t, err, "both colours have the code from before release r1")
	})
}

// publishedShares is like published, without the states in which a colour only joins its groups.
func (w *testCluster) publishedShares() string {
	return strings.ReplaceAll(w.formatPublishedStates(), "active 0:1 consuming:full\n", "")
}

// deployFunc is a function that deploys.
type deployFunc func(record.Deployment) error

func (f deployFunc) Deploy(_ context.Context, d record.Deployment) error { return f(d) }

func TestRollbackWaitsForThePreviousVersions(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan, record.Completed)
		rec, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		if err != nil || rec.APIVersion == sdk.APIVersion {
			t.Fatalf("got %v; an earlier runner must refuse the record, but it has %q", err, rec.APIVersion)
		}
		rec = w.runExpectingStatus(record.Failed, WithDeployer(deployFunc(func(d record.Deployment) error { // a script that ignores Restore
			if want := map[string]string{"order": "v1", "payment": "v1"}; !reflect.DeepEqual(d.Versions, want) {
				t.Errorf("got the versions %v, want %v", d.Versions, want)
			}
			d.Restore = false
			return w.Deploy(t.Context(), d)
		})))
		if !strings.Contains(rec.State.Why, `has version "v2", not "v1"`) {
			t.Errorf("failed because %s", rec.State.Why)
		}
		_, err = w.newRunner().Abort(t.Context(), "checkout", "")
		wantIllegalInputError(t, err, "being rolled back")
		w.submitAndRun(record.Retry, record.GivenUp)
	})
}

func TestRollbackAfterManualReleaseIsRefused(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan, record.Completed)
		if _, err := w.newStore().Activate(t.Context(), "checkout", sdk.Release{ID: "by-hand"}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, ""); !errors.Is(err, record.ErrRuns) {
			t.Errorf("got %v, want %v", err, record.ErrRuns)
		}
		if _, err := w.newStore().Finish(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		_, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		wantIllegalInputError(t, err, "a manual release since release r1")
	})
}

// runUntilRedeployment runs a release until it waits for the manual deployment of green.
func (w *testCluster) runUntilRedeployment() {
	w.t.Helper()
	w.beginAndRun(manualDeployPlan, record.Waiting)
	_ = w.Deploy(w.t.Context(), record.Deployment{Color: sdk.Blue, Services: []string{"order", "payment"}})
	if rec := w.submitAndRun(record.Continue, record.Waiting); rec.Step().Phase != plan.Redeploying {
		w.t.Fatalf("waits at %q", rec.Step())
	}
}

func TestAbortDuringRedeploymentNeedsEnoughOldProcesses(t *testing.T) {
	tier.Slow(t)
	for name, tt := range map[string]struct {
		replaced int    // of the three green processes of order
		version  string // of their successors; "": there are none
		refusal  string
	}{
		"nothing is deployed yet":   {},
		"one of three is replaced":  {replaced: 1, version: "v2", refusal: "may have the new code"},
		"all have restarted":        {replaced: 3, version: "v1"},
		"two of three are replaced": {replaced: 2, version: "v2", refusal: "green has only 1 processes of service order with the old code, but needs 2"},
		"all are stopped":           {replaced: 3, refusal: "green has only 0 processes of service order"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				greens := []*sdk.Client{w.clients["order/green"]}
				for range 2 {
					w.startProcess("order", sdk.Green, "v1")
					greens = append(greens, w.clients["order/green"])
				}
				w.runUntilRedeployment()
				for _, c := range greens[:tt.replaced] {
					if _ = c.Shutdown(t.Context()); tt.version != "" {
						w.startProcess("order", sdk.Green, tt.version)
					}
				}
				<-time.After(time.Hour)
				rec, err := w.newRunner().Abort(t.Context(), "checkout", "next morning")
				if tt.refusal != "" {
					wantIllegalInputError(t, err, tt.refusal)
					wantIllegalInputError(t, err, "bluegreen rollback checkout")
					return
				}
				doc, _ := w.newStore().Document(t.Context(), "checkout")
				if err != nil || rec.State.Status != record.Aborted || doc.Stage.Blue != sdk.Out || doc.Stage.Green != sdk.Full {
					t.Errorf("got %v, %+v, %+v", err, rec.State, doc.Stage)
				}
			})
		})
	}
}

// The deployment may replace the last old processes after the abort was accepted.
func TestAbortKeepsTheNewCodeIfTheOldCodeIsGone(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilRedeployment()
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, ""); err != nil {
			t.Fatal(err)
		}
		_ = w.Deploy(t.Context(), record.Deployment{Color: sdk.Green, Services: []string{"order", "payment"}})
		<-time.After(time.Minute)
		rec, err := w.newRunner().Abort(t.Context(), "checkout", "")
		wantIllegalInputError(t, err, "bluegreen rollback checkout")
		if doc, _ := w.newStore().Document(t.Context(), "checkout"); rec.State.Status != record.Failed || doc.Stage.Green != sdk.Out || doc.Share.Blue == 0 {
			t.Errorf("got %+v, %+v", rec.State, doc.Channel)
		}
		if rec := w.submitAndRun(record.Rollback, record.Waiting); rec.Step().String() != "deploy to green by hand" {
			t.Errorf("the rollback waits at %q", rec.Step())
		}
	})
}
