package reconciler

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestServiceWithoutTheSDKIsAdoptedWhenItsGuardReports(t *testing.T) {
	f := newFixture(t)
	f.setReplicas(2)
	var instances []store.Instance
	f.reconciler.Session.StoreOptions = []store.Option{store.WithRegistry(func(context.Context, []string) (map[string][]store.Instance, error) {
		return map[string][]store.Instance{serviceName: instances}, nil
	})}
	for i, color := range sdk.Colors {
		f.deploy(color, "v1", idleScale)
		ip := fmt.Sprint("10.244.0.", i+1)
		f.editPodStatus(color.String(), func(s *corev1.PodStatus) { s.PodIP = ip })
		instances = append(instances, store.Instance{Address: ip + ":8080", Color: color, IsExternal: true})
	}
	r, err := f.scope.Load(t.Context(), serviceName, f.view().Code().Green[serviceName])
	must(t, err)
	must(t, f.scope.Apply(t.Context(), f.view(), cluster.Target{Color: sdk.Green, Revision: r, Scale: idleScale, IsAdopting: true}))
	checkBlocker := func(want string) {
		t.Helper()
		if got := strings.Join(f.reconcile().Blockers, "; "); !strings.Contains(got, want) {
			t.Fatalf("got the blockers %q, want %q in them", got, want)
		}
	}

	instances = append(instances, store.Instance{Address: "192.0.2.1:8080", IsExternal: true})
	checkBlocker("also runs on host 192.0.2.1")
	instances = instances[:2]
	checkBlocker("guard.channels must list checkout")
	_, err = store.New(f.nacos).Document(t.Context(), channelName) // the guard waits for it
	must(t, err)

	for _, i := range instances {
		f.nacos.PutAgent(sdk.Report{
			Identity: sdk.Identity{Service: serviceName, Color: i.Color, Version: sdk.Guarded, Host: "guard", Boot: i.Address},
			Sections: map[string][]json.RawMessage{instancelist.Section: {fmt.Appendf(nil, `{"i":[{"a":%q}]}`, i.Address)}},
		})
	}
	if status := f.reconcile(); f.view().Services[serviceName].IsAdopting() {
		t.Errorf("got an unfinished adoption with the blockers %q", status.Blockers)
	}
}

func TestTemplateThatLeavesIsResumedOnlyAfterCollect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newIdleFixture(t)
		f.reconcileFor(2 * defaultCollect)
		f.editObject(func(ch *v1alpha1.Channel) { ch.Spec.Deployments = nil })
		if got := f.reconcileFor(defaultCollect / 2); !f.view().Deployments[serviceName].Spec.Paused || !strings.Contains(strings.Join(got.Blockers, "; "), "spec.collect") {
			t.Errorf("got the blockers %q, want a paused template that waits for spec.collect", got.Blockers)
		}
		if f.reconcileFor(defaultCollect / 2); f.view().Deployments[serviceName].Spec.Paused {
			t.Error("the template is still paused after spec.collect")
		}
	})
}

func TestFixPassesAnAdoptionThatWaitsInTheChannel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, ctx := newIdleFixture(t), t.Context()
		mail := &appsv1.Deployment{ObjectMeta: named("mail"), Spec: f.view().Deployments[serviceName].Spec}
		mail.Spec.Paused = false
		must(t, f.client.Create(ctx, mail))
		f.editObject(func(ch *v1alpha1.Channel) { ch.Spec.Deployments = []string{serviceName, "mail"} })
		_, err := store.New(f.nacos).Configure(ctx, channelName, store.Basics{Services: []string{serviceName, "mail"}}) // as while it waits for a guard
		must(t, err)
		f.push("v2")
		if got := f.reconcileFor(2 * defaultCollect); got.Phase != phaseAdopting {
			t.Fatalf("got the status %+v, want an adoption before the ordinary change", got)
		}
		for _, color := range sdk.Colors {
			f.editPodStatus(color.String(), func(s *corev1.PodStatus) {
				crashes := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
				*s = corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: serviceName, State: crashes}}}
			})
		}
		got := f.reconcile()
		doc, err := store.New(f.nacos).Document(ctx, channelName)
		must(t, err)
		if got.Release == "" || doc.Has("mail") || !f.view().Services["mail"].IsAdopting() {
			t.Errorf("got the services %q and the status %+v, want a release without mail", doc.Services, got)
		}
	})
}
