package observe

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/finding"
	"github.com/bluegreen-go/bluegreen/control/internal/monitor"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run/internal/gates"
	"github.com/bluegreen-go/bluegreen/control/run/internal/record"
	"github.com/bluegreen-go/bluegreen/control/run/internal/recordstore"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// checker answers with a function.
type checker func(context.Context) gate.Answer

func (c checker) Check(ctx context.Context, _ *plan.Gate, _ gate.Subject) gate.Answer { return c(ctx) }

// observeHold returns the observer of an automatic hold, whose gate health tolerates one failure.
func observeHold(t *testing.T, check checker) (*Observer, *store.Memory) {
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
	o := NewObserver(c, gates.New(c, check, func(gates.GateResult) {}), rec, time.Second)
	o.BeginTask(response.Holding, false)
	return o, backend
}

func TestSnapshotsFollowTheAnswersOfTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var answer gate.Verdict
		o, _ := observeHold(t, func(context.Context) gate.Answer { return gate.Answer{Verdict: answer} })
		<-time.After(plan.AutoHold)
		for i, want := range []struct {
			answer                          gate.Verdict
			hasFailed, isUnreadable, isHeld bool
		}{
			{gate.NoData, false, false, true},
			{gate.Passes, false, false, false},
			{gate.NoAnswer, false, true, true},
			{gate.Fails, false, false, true},
			{gate.Fails, true, false, true},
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
		o, backend := observeHold(t, func(ctx context.Context) gate.Answer {
			<-ctx.Done()
			return gate.Answer{}
		})
		backend.Put(recordstore.Prefix+"shop", "changed")
		began := time.Now()
		if s := o.Next(t.Context(), monitor.State{}); !s.IsChanged || time.Since(began) > time.Second {
			t.Errorf("got %+v after %v, want the change after one poll", s, time.Since(began))
		}
	})
}
