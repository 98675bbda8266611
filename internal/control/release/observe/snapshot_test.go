package observe

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// observeHold returns the observer of an automatic hold, whose gate health tolerates one failure.
func observeHold(t *testing.T, check func(context.Context) verdict.Answer) (*Observer, *store.Memory) {
	t.Helper()
	backend := store.NewMemory()
	c := recordstore.Client{Store: store.New(backend)}
	_, createErr := c.Store.Create(t.Context(), "shop", []string{"order"})
	p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}, ramp: {steps: [50], hold: auto}, gates: [{name: health, health: {}, bear: 1}]}")
	if err = errors.Join(err, createErr); err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.Since = time.Now()
	rec.State = record.State{Status: record.Holding, At: slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.MaxHold > 0 })}
	o := NewObserver(c, gates.New(c, func(gates.GateResult) {}), rec, time.Second)
	o.checkHealth = func(ctx context.Context, _ *plan.Gate, _ verdict.Subject, _ verdict.Reading) verdict.Answer {
		return check(ctx)
	}
	o.BeginTask(response.Holding, false)
	return o, backend
}

func TestSnapshotsFollowTheAnswersOfTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var answer verdict.Verdict
		o, _ := observeHold(t, func(context.Context) verdict.Answer { return verdict.Answer{Verdict: answer} })
		<-time.After(plan.AutoHold)
		for i, want := range []struct {
			answer                          verdict.Verdict
			hasFailed, isUnreadable, isHeld bool
		}{
			{verdict.NoData, false, false, true},
			{verdict.Passes, false, false, false},
			{verdict.NoAnswer, false, true, true},
			{verdict.Fails, false, false, true},
			{verdict.Fails, true, false, true},
		} {
			answer = want.answer
			f := o.Next(t.Context(), monitor.State{}).Fleet
			if isHeld := o.HoldEnd().After(time.Now()); f.Verdict.Has(finding.Worse) != want.hasFailed || (f.Unreadable != nil) != want.isUnreadable || isHeld != want.isHeld {
				t.Errorf("answer %d: got %+v, %v, held: %v; want %+v", i, f.Verdict, f.Unreadable, isHeld, want)
			}
		}
	})
}

func TestChangedReleaseDoesNotWaitForASlowGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, backend := observeHold(t, func(ctx context.Context) verdict.Answer {
			<-ctx.Done()
			return verdict.Answer{}
		})
		backend.Put(catalog.Release+"shop", "changed")
		began := time.Now()
		if s := o.Next(t.Context(), monitor.State{}); !s.IsChanged || time.Since(began) > time.Second {
			t.Errorf("got %+v after %v, want the change after one poll", s, time.Since(began))
		}
	})
}
