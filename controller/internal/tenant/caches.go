// Package tenant keeps a separate cache for each namespace, so that a namespace that is deleted or
// forbidden does not stop the others. A read from such a namespace returns an error, never an empty or
// outdated list.
package tenant

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// Caches has the caches of all namespaces. Its methods may be called concurrently.
type Caches struct {
	// Client reads from the caches, and writes to the API server.
	Client client.Client
	// Deployments and Services have the informer for these objects in each namespace.
	Deployments, Services []cache.Informer

	shared     *checkedCache // Channels and nodes, which the ClusterRole lets the controller read
	namespaces map[string]*checkedCache
}

// New adds a cache for each namespace to a manager that has not started yet.
func New(ctx context.Context, m manager.Manager, namespaces []string) (*Caches, error) {
	c := &Caches{shared: &checkedCache{objects: m.GetCache()}, namespaces: map[string]*checkedCache{}}
	err := c.shared.watch(ctx, &v1alpha1.Channel{}, &corev1.Node{})
	if err != nil {
		return nil, err
	}
	for _, name := range namespaces {
		n := &checkedCache{}
		n.objects, err = cache.New(m.GetConfig(), cache.Options{
			HTTPClient: m.GetHTTPClient(), Scheme: m.GetScheme(), Mapper: m.GetRESTMapper(), ReaderFailOnMissingInformer: true,
			DefaultNamespaces: map[string]cache.Config{name: {}}, DefaultTransform: cache.TransformStripManagedFields(), DefaultWatchErrorHandler: n.recordRefusal,
		})
		if err != nil {
			return nil, err
		}
		err = n.watch(ctx, &appsv1.Deployment{}, &corev1.Service{}, &appsv1.ReplicaSet{}, &appsv1.ControllerRevision{}, &corev1.Pod{}, &corev1.ConfigMap{}, &corev1.Secret{},
			&corev1.PersistentVolumeClaim{}, &autoscalingv2.HorizontalPodAutoscaler{}, &policyv1.PodDisruptionBudget{}, &networkingv1.Ingress{})
		if err := errors.Join(err, m.Add(n)); err != nil {
			return nil, err
		}
		c.namespaces[name], c.Deployments, c.Services = n, append(c.Deployments, n.informers[0]), append(c.Services, n.informers[1])
	}
	c.Client, err = client.New(m.GetConfig(), client.Options{
		HTTPClient: m.GetHTTPClient(), Scheme: m.GetScheme(), Mapper: m.GetRESTMapper(),
		Cache: &client.CacheOptions{Reader: c, DisableFor: []client.Object{&corev1.Namespace{}}},
	})
	return c, err
}

// CheckReady returns an error unless the controller can serve at least one namespace.
func (c *Caches) CheckReady(*http.Request) (err error) {
	for _, n := range c.namespaces {
		if err = n.check(); err == nil {
			return c.shared.check()
		}
	}
	return err
}

// Get implements [client.Reader].
func (c *Caches) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	reader, err := c.readerOf(ctx, into, key.Namespace)
	if err != nil {
		return err
	}
	return reader.Get(ctx, key, into, opts...)
}

// List implements [client.Reader].
func (c *Caches) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	reader, err := c.readerOf(ctx, into, new(client.ListOptions).ApplyOptions(opts).Namespace)
	if err != nil {
		return err
	}
	return reader.List(ctx, into, opts...)
}

func (c *Caches) readerOf(ctx context.Context, object any, namespace string) (client.Reader, error) {
	switch object.(type) {
	case *v1alpha1.Channel, *v1alpha1.ChannelList, *corev1.NodeList:
		return c.shared.objects, nil
	}
	n := c.namespaces[namespace]
	if n == nil {
		return nil, fmt.Errorf("the controller does not serve namespace %q", namespace)
	}
	return n.objects, n.awaitLoaded(ctx)
}
