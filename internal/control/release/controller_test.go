package release

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const controllerPlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy:
  controller: {name: shop/checkout, from: {order: v1, payment: v1}, to: {order: v2, payment: v1}}
ramp: {steps: [50], hold: 0s}
`

// fakeController restarts only the processes whose version changes.
type fakeController struct {
	*testCluster
	preparedSteps []string // each step, with the state of the channel before it
	checkErr      error
}

func (c *fakeController) Check(*record.Record) error { return c.checkErr }

func (c *fakeController) Prepare(ctx context.Context, rec *record.Record) error {
	doc, err := c.newStore().Document(ctx, rec.Channel)
	if err == nil && doc.Share.Blue == 0 {
		c.preparedSteps = append(c.preparedSteps, rec.Step().String()+" while blue has no share")
	}
	return err
}

func (c *fakeController) Deploy(ctx context.Context, d record.Deployment) error {
	for service, version := range d.Versions {
		if old := c.clients[service+"/"+d.Color.String()]; old.Identity().Version != version {
			if err := old.Shutdown(ctx); err != nil {
				return err
			}
			c.startProcess(service, d.Color, version)
			c.deployLog = append(c.deployLog, d.Color.String()+" "+service+" "+version)
		}
	}
	return nil
}

func TestControllerPreparesEachStepAndRestartsOnlyChangedServices(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		c := &fakeController{testCluster: w}
		r := w.newRunner(WithController(c))
		if _, err := r.Begin(t.Context(), controllerPlan); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != record.Completed {
			t.Fatalf("got %+v, %v, want a completed release", rec.State, err)
		}
		if want := "share blue=1 green=1 while blue has no share"; !slices.Contains(c.preparedSteps, want) {
			t.Errorf("got %q, want %q among them", c.preparedSteps, want)
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, ""); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != record.GivenUp {
			t.Fatalf("got %+v, %v, want a release that is rolled back", rec.State, err)
		}
		if got, want := w.formatDeployLog(), "blue order v2, green order v2, green order v1, blue order v1"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestOtherRunnersLeaveTheStepsToTheController(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newRunner().Begin(t.Context(), controllerPlan); !errors.Is(err, record.ErrIllegal) {
			t.Fatalf("begin without the controller: got %v, want %v", err, record.ErrIllegal)
		}
		controlled := w.newRunner(WithController(&fakeController{testCluster: w}))
		if _, err := controlled.Begin(t.Context(), controllerPlan); err != nil {
			t.Fatal(err)
		}
		followed := make(chan *record.Record)
		go func() {
			rec, _ := w.newRunner().Run(t.Context(), "checkout")
			followed <- rec
		}()
		time.Sleep(time.Hour)
		if got := w.formatPublishedStates(); got != "" {
			t.Errorf("without the controller, got the publishes %q", got)
		}
		if _, err := controlled.Run(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		if rec := <-followed; rec.State.Status != record.Completed {
			t.Errorf("the other runner got %s, want %s", rec.State.Status, record.Completed)
		}
	})
}

func TestControllerRefusesAStoredRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newRunner().Begin(t.Context(), shopPlan); err != nil {
			t.Fatal(err)
		}
		c := &fakeController{testCluster: w, checkErr: errors.New("commands are off")}
		if _, err := w.newRunner(WithController(c)).Run(t.Context(), "checkout"); err == nil || !strings.Contains(err.Error(), "commands are off") {
			t.Errorf("got %v, want the refusal", err)
		}
		if got := w.formatPublishedStates(); got != "" {
			t.Errorf("got the publishes %q, want none", got)
		}
	})
}

// outageController also knows which services are down.
type outageController struct {
	fakeController
	down []string
}

func (c *outageController) DownServices(context.Context) (sdk.PerColor[[]string], error) {
	return sdk.Both(c.down), nil
}

func (c *outageController) stopService(t *testing.T, service string) {
	c.down = append(c.down, service)
	for _, color := range sdk.Colors {
		if err := c.clients[service+"/"+color.String()].Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFirstReleaseOfAControllerCompletesWhileAServiceIsDown(t *testing.T) {
	for _, tt := range []struct {
		name, service      string
		isLater, skipsRamp bool
	}{
		{"fixed service", "order", false, true},
		{"unchanged service", "payment", false, false},
		{"outage after the start", "payment", true, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				c := &outageController{testCluster: w}
				r := w.newRunner(WithController(c), WithFailFast(true))
				if !tt.isLater {
					c.stopService(t, tt.service)
				}
				if _, err := r.Begin(t.Context(), strings.Replace(controllerPlan, "deploy:", "deploy:\n  services: [order]", 1)); err != nil {
					t.Fatal(err)
				}
				if tt.isLater {
					c.stopService(t, tt.service)
					_, runErr := r.Run(t.Context(), "checkout")
					if _, err := r.Submit(t.Context(), "checkout", record.Retry, ""); err != nil || runErr != nil {
						t.Fatal(runErr, err)
					}
				}
				if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != record.Completed || rec.Facts.SkipsRamp != tt.skipsRamp {
					t.Errorf("got %+v, %+v, %v, want a completed release with SkipsRamp = %v", rec.State, rec.Facts, err, tt.skipsRamp)
				}
			})
		})
	}
}

func TestAbandonEndsAReleaseWithAWithdrawnColor(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		ctx, s := t.Context(), w.newStore()
		r := w.newRunner(WithController(&fakeController{testCluster: w}))
		_, beginErr := r.Begin(ctx, controllerPlan)
		_, activateErr := s.Activate(ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		_, abortErr := s.Abort(ctx, "checkout", sdk.Blue, false)
		if err := errors.Join(beginErr, activateErr, abortErr, r.Abandon(ctx, "checkout", "test"), r.Abandon(ctx, "checkout", "again")); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Submit(ctx, "checkout", record.Rollback, ""); !errors.Is(err, record.ErrIllegal) || rec.Summary().Result != "abandoned" {
			t.Errorf("rollback: got %+v, %v, want a refusal for an abandoned release", rec.Summary(), err)
		}
		if _, err := r.Begin(ctx, strings.Replace(controllerPlan, "r1", "r2", 1)); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Run(ctx, "checkout"); err != nil || rec.State.Status != record.Completed {
			t.Errorf("the next release: got %+v, %v, want it completed", rec.State, err)
		}
	})
}
