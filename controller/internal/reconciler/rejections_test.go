package reconciler

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reconcileFor reconciles every 5 s. Call it in fake time.
func (f *fixture) reconcileFor(d time.Duration) v1alpha1.ChannelStatus {
	const interval = 5 * time.Second
	for range d / interval {
		f.reconcile()
		time.Sleep(interval)
		synctest.Wait()
	}
	return f.reconcile()
}

func (f *fixture) act(action string) v1alpha1.ChannelStatus {
	f.editObject(func(ch *v1alpha1.Channel) { ch.Annotations = map[string]string{v1alpha1.AnnotationAction: action} })
	return f.reconcileFor(time.Minute)
}

// beginRelease returns a release of order:v2 whose first step waits for pods.
func beginRelease(t *testing.T) *fixture {
	f := newIdleFixture(t)
	for _, color := range sdk.Colors {
		f.nacos.RemoveAgent(color.String())
		process, err := sdk.NewClient(sdk.Identity{Service: serviceName, Color: color, Host: color.String()}, f.nacos,
			sdk.WithReporter(f.nacos.Reporter()), sdk.WithLastGoodFile(""), sdk.WithLogger(f.reconciler.Session.Logger))
		must(t, err)
		t.Cleanup(func() { must(t, process.Shutdown(context.Background())) })
	}
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[0].Image = "order:v2" })
	f.reconcileFor(2 * defaultCollect)
	return f
}

func TestRejectionOutlastsTheControllerAndTheNextRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := beginRelease(t)
		if got := f.act("abort"); len(got.Rejected) != 1 || !strings.Contains(strings.Join(got.Blockers, "; "), "order v2-") {
			t.Fatalf("got the status %+v, want one that names the rejected version", got)
		}
		checkReleasedOrder := func(want string) {
			t.Helper()
			rec, err := release.NewRunner(store.New(f.nacos)).Get(t.Context(), channelName)
			must(t, err)
			if code := rec.ParsedPlan().Deploy.Controller.To; rec.State.Over() || code["stock"] == "" || !strings.HasPrefix(code[serviceName], want) {
				t.Fatalf("got a release of %v that is %s, want a running one with stock and order %s", code, rec.State.Status, want)
			}
		}
		must(t, f.client.Create(t.Context(), &appsv1.Deployment{ObjectMeta: named("stock"), Spec: f.view().Deployments[serviceName].Spec}))
		f.editObject(func(ch *v1alpha1.Channel) { ch.Spec.Deployments = []string{serviceName, "stock"} })
		f.reconcileFor(2 * defaultCollect)
		checkReleasedOrder("v1")

		f.reconciler.forget(client.ObjectKeyFromObject(f.object()))
		if got := f.act("abort"); len(got.Rejected) != 2 || got.Phase != phaseIdle {
			t.Fatalf("got the status %+v, want an idle channel with two rejected changes", got)
		}
		f.act("retry")
		checkReleasedOrder("v2")
	})
}

func TestDeployNowLeavesRejectedCodeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := beginRelease(t)
		f.act("abort")
		f.act(v1alpha1.ActionDeployNow)
		f.checkColors("2×order:v1 2×order:v1")
	})
}

func TestRejectedVersionStaysRejectedWhenItsTemplateReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := beginRelease(t)
		f.act("abort")
		f.push("v3")
		if got := f.reconcileFor(2 * defaultCollect); len(got.Rejected) != 0 || len(got.RejectedEarlier) != 1 {
			t.Fatalf("got the status %+v, want only an earlier rejection", got)
		}
		f.reconciler.forget(client.ObjectKeyFromObject(f.object()))
		f.push("v2")
		if got := f.reconcileFor(time.Minute); len(got.Rejected) != 1 || len(got.RejectedEarlier) != 0 || got.Phase != phaseIdle {
			t.Fatalf("got the status %+v, want an idle channel with one rejection", got)
		}
		f.checkService(v1alpha1.ServiceRejected, corev1.ConditionFalse, "was taken back")
		f.act("retry")
		f.checkService(v1alpha1.ServiceInRelease, corev1.ConditionUnknown, "version v2-")
	})
}
