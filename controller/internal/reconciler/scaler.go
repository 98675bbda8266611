package reconciler

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// scaleInterval is the time between two checks of the autoscalers' status. New replicas cause a check at once.
const scaleInterval = 5 * time.Second

// scale makes the colours of a Channel follow the replicas of their templates. It has its own queue and sends
// no request to Nacos, so it also works while all workers of [Reconciler.Reconcile] wait for Nacos.
func (r *Reconciler) scale(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	err := r.Client.Get(ctx, req.NamespacedName, &v1alpha1.Channel{})
	if err != nil || r.Session.Policy.CheckChannel(req.Namespace, req.Name) != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	scope := &cluster.Scope{Client: r.Client, Namespace: req.Namespace, Channel: req.Name}
	if err := scope.FollowReplicas(ctx); err != nil { // Reconcile shows a lasting error in the status
		r.Session.Logger.Debug("cannot scale the colours", "channel", req.String(), "error", err)
	}
	return reconcile.Result{RequeueAfter: scaleInterval}, nil
}
