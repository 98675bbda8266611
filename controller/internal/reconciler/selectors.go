package reconciler

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// balancerDelay is the time that a load balancer gets to follow a Service before a deployment begins. A drain
// also waits until requests stop arriving, but a service may have few requests.
const balancerDelay = 3 * time.Second

// selectColor makes a Service select the colour that receives the requests which no SDK routes.
func (p *pass) selectColor(ctx context.Context, f *cluster.Frontend, how routing) error {
	color := p.servingColor(f, how)
	if color != f.SelectedColor() {
		p.selectorChangedAt = time.Now()
	}
	if err := p.scope.SelectColor(ctx, f.Service, color); !apierrors.IsConflict(err) { // after a conflict, the next pass has the new object
		return err
	}
	return nil
}

// servingColor returns the colour for the selector of a Service. It does not leave the Service without pods while
// the other colour can serve. Without Nacos, the last colour stays.
func (p *pass) servingColor(f *cluster.Frontend, how routing) sdk.Color {
	color := f.SelectedColor()
	switch {
	case how == selectsAllPods:
		return sdk.Neutral
	case p.state == nil:
	case how == followsEntry:
		color = decision.EntryColor(p.state.Channel, p.state.Progress, color)
	default:
		color = decision.PlainCallerColor(p.state.Channel, p.state.Progress)
	}
	if color == sdk.Neutral || f.Target.Colors.Of(color).CountPods(func(pod pods.Pod) bool { return pod.IsReady }) > 0 {
		return color
	}
	isOtherOpen := f.Target.LastScale().Capacity.Of(color.Other()) > 0
	if p.state != nil {
		isOtherOpen = p.state.Channel.StageOf(color.Other()) > sdk.Out
	}
	if isOtherOpen || p.isBypassing {
		return sdk.Neutral
	}
	return color
}

// isBalancerBehind reports whether a drained colour may still get requests through a Service.
func (p *pass) isBalancerBehind() bool { return time.Since(p.selectorChangedAt) < balancerDelay }

// GuardSelectors restores the selector of a Service as soon as an apply has reset it. It has its own
// queue, because the reconciliation of a Channel may wait for Nacos.
func (r *Reconciler) GuardSelectors(m manager.Manager, services []cache.Informer) error {
	b := builder.ControllerManagedBy(m).Named("entry-selector")
	for _, informer := range services {
		b = b.WatchesRawSource(&source.Informer{Informer: informer, Handler: &handler.EnqueueRequestForObject{}})
	}
	return b.Complete(reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		err := cluster.RestoreSelector(ctx, r.Client, req.NamespacedName)
		if apierrors.IsConflict(err) {
			err = nil // the other change causes the next call
		}
		return reconcile.Result{}, err
	}))
}
