// Package reconciler makes the objects of a Channel follow its templates and its release. Each
// reconciliation reads Kubernetes and Nacos again, so the controller may be killed at any point.
package reconciler

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// finalizer keeps a Channel until its Deployments run their own pods again.
const finalizer = v1alpha1.Group + "/return-deployments"

const (
	// Nacos is not watched. These are the times between two reconciliations.
	busyInterval = time.Second
	idleInterval = 3 * time.Second
	// nacosTimeout limits the requests to Nacos in one reconciliation, so that its other steps still
	// run while Nacos is unavailable.
	nacosTimeout = 15 * time.Second
	workers      = 8
)

// Reconciler reconciles all Channel objects of an installation.
type Reconciler struct {
	Client  client.Client
	Events  events.EventRecorder
	Session session.Config
	// Env has the variables that tell a pod where Nacos is.
	Env []corev1.EnvVar

	monitors monitorCache

	mu       sync.Mutex
	channels map[client.ObjectKey]*channel
}

// channel is what the reconciler keeps of one object between two reconciliations.
type channel struct {
	scope     *cluster.Scope
	session   *session.Session
	collector collector
	syncTimer syncTimer
	status    statusWriter
	// adopted lists the services whose adoption has ended last.
	adopted []string
	// leftAt has the time since which each service waits for its return.
	leftAt map[string]time.Time
	// selectorChangedAt is the last time at which a Service had to change its colour.
	selectorChangedAt     time.Time
	frontendReports       reportCache
	waitTimer, doubtTimer conditionTimer
	timedRevision         int64 // of the release, when waitTimer began
}

// Register adds the reconciler and its metrics to a manager. It does not wait until the informers are loaded.
func (r *Reconciler) Register(m manager.Manager, deployments []cache.Informer) error {
	err := metrics.Registry.Register(conditionCollector{r.Client})
	for name, reconciler := range map[string]reconcile.Func{"channel": r.Reconcile, "scale": r.scale} {
		b := builder.ControllerManagedBy(m).Named(name).
			For(&v1alpha1.Channel{}, builder.WithPredicates(predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{}))).
			WithOptions(controller.Options{MaxConcurrentReconciles: workers})
		for _, informer := range deployments {
			b = b.WatchesRawSource(&source.Informer{
				Informer: informer, Handler: handler.EnqueueRequestsFromMapFunc(r.channelsOf), Predicates: []predicate.Predicate{predicate.GenerationChangedPredicate{}},
			})
		}
		err = errors.Join(err, b.Complete(reconciler))
	}
	return errors.Join(err, m.Add(manager.RunnableFunc(func(ctx context.Context) error {
		<-ctx.Done()
		r.Close()
		return nil
	})))
}

// channelsOf returns the channels that have the Deployment as a template.
func (r *Reconciler) channelsOf(ctx context.Context, d client.Object) (requests []reconcile.Request) {
	var list v1alpha1.ChannelList
	_ = r.Client.List(ctx, &list, client.InNamespace(d.GetNamespace())) // after an error, the next poll finds the change
	for i := range list.Items {
		if slices.Contains(list.Items[i].Spec.Deployments, d.GetName()) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&list.Items[i])})
		}
	}
	return requests
}

// Close stops all runners. Their releases continue under the next leader.
func (r *Reconciler) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all sync.WaitGroup
	for _, c := range r.channels {
		all.Go(c.session.Close)
	}
	all.Wait()
}

// Reconcile implements [reconcile.Reconciler]. It shows errors in the status and polls again,
// because a backoff would delay a release that is in progress.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	object := &v1alpha1.Channel{}
	if err := r.Client.Get(ctx, req.NamespacedName, object); err != nil {
		if apierrors.IsNotFound(err) {
			r.forget(req.NamespacedName)
		}
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	c := r.channelOf(req.NamespacedName)
	c.status.load(object)
	if err := r.Session.Policy.CheckChannel(object.Namespace, object.Name); err != nil && object.DeletionTimestamp == nil {
		return reconcile.Result{}, c.status.write(ctx, object, &findings{refusal: err, invalid: []error{err}})
	}
	if object.DeletionTimestamp != nil && !controllerutil.ContainsFinalizer(object, finalizer) {
		return reconcile.Result{}, nil
	}
	if err := r.editFinalizers(ctx, object, controllerutil.AddFinalizer); err != nil {
		return reconcile.Result{}, err
	}
	p := &pass{channel: c, object: object, policy: r.Session.Policy, monitors: &r.monitors}
	p.run(ctx)
	if p.isRemoved {
		return reconcile.Result{}, client.IgnoreNotFound(r.editFinalizers(ctx, object, controllerutil.RemoveFinalizer))
	}
	c.status.checkCRD(ctx, object)
	if err := c.status.write(ctx, object, &p.findings); client.IgnoreNotFound(err) != nil {
		r.Session.Logger.Warn("cannot write the status", "channel", req.String(), "error", err)
	}
	if p.phase() == phaseIdle {
		return reconcile.Result{RequeueAfter: idleInterval}, nil
	}
	return reconcile.Result{RequeueAfter: busyInterval}, nil
}

func (r *Reconciler) editFinalizers(ctx context.Context, object *v1alpha1.Channel, edit func(client.Object, string) bool) error {
	before := object.DeepCopy()
	if !edit(object, finalizer) {
		return nil
	}
	return r.Client.Patch(ctx, object, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}

func (r *Reconciler) channelOf(key client.ObjectKey) *channel {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.channels == nil {
		r.channels = map[client.ObjectKey]*channel{}
	}
	if r.channels[key] == nil {
		scope := &cluster.Scope{Client: r.Client, Namespace: key.Namespace, Channel: key.Name, Env: r.Env}
		r.channels[key] = &channel{scope: scope, session: session.New(r.Session, scope), status: statusWriter{client: r.Client, events: r.Events}}
	}
	return r.channels[key]
}

func (r *Reconciler) forget(key client.ObjectKey) {
	r.mu.Lock()
	c := r.channels[key]
	delete(r.channels, key)
	r.mu.Unlock()
	if c != nil {
		c.session.Close()
	}
}
