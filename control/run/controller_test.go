package run

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

const controllerPlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy:
  controller: {name: shop/checkout, from: {order: v1, payment: v1}, to: {order: v2, payment: v1}}
ramp: {steps: [50]}
`

// fakeController restarts only the processes whose version changes.
type fakeController struct {
	*testCluster
	preparedSteps []string // each step, with the state of the channel before it
	checkErr      error
}

func (c *fakeController) Check(*Record) error { return c.checkErr }

func (c *fakeController) Prepare(ctx context.Context, rec *Record) error {
	doc, err := c.newStore().Document(ctx, rec.Channel)
	if err == nil && doc.Share.Blue == 0 {
		c.preparedSteps = append(c.preparedSteps, rec.Step().String()+" while blue has no share")
	}
	return err
}

func (c *fakeController) Deploy(ctx context.Context, d Deployment) error {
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
		if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != Completed {
			t.Fatalf("got %+v, %v, want a completed release", rec.State, err)
		}
		if want := "share blue=1 green=1 while blue has no share"; !slices.Contains(c.preparedSteps, want) {
			t.Errorf("got %q, want %q among them", c.preparedSteps, want)
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", Rollback, ""); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != GivenUp {
			t.Fatalf("got %+v, %v, want a release that is rolled back", rec.State, err)
		}
		if got, want := w.formatDeployLog(), "blue order v2, green order v2, green order v1, blue order v1"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestOtherRunnersLeaveTheStepsToTheController(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newRunner().Begin(t.Context(), controllerPlan); !errors.Is(err, ErrIllegal) {
			t.Fatalf("begin without the controller: got %v, want %v", err, ErrIllegal)
		}
		controlled := w.newRunner(WithController(&fakeController{testCluster: w}))
		if _, err := controlled.Begin(t.Context(), controllerPlan); err != nil {
			t.Fatal(err)
		}
		followed := make(chan *Record)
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
		if rec := <-followed; rec.State.Status != Completed {
			t.Errorf("the other runner got %s, want %s", rec.State.Status, Completed)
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
