package tenant

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// loadTimeout is how long a read waits for the first lists of a cache.
const loadTimeout = 5 * time.Second

var errLoading = errors.New("the controller has not loaded the objects yet")

// checkedCache is a cache that knows whether its content is complete and current.
type checkedCache struct {
	objects   cache.Cache
	informers []cache.Informer

	mu       sync.Mutex
	refusals map[*toolscache.Reflector]refusal
}

// refusal is a list or watch that the API server has forbidden. It holds until the reflector has
// another resource version.
type refusal struct {
	err             error
	resourceVersion string
}

// Start implements manager.Runnable. The manager does not wait until this cache is loaded.
func (c *checkedCache) Start(ctx context.Context) error { return c.objects.Start(ctx) }

// NeedLeaderElection returns false, because the readiness of each replica depends on its caches.
func (*checkedCache) NeedLeaderElection() bool { return false }

func (c *checkedCache) watch(ctx context.Context, kinds ...client.Object) error {
	for _, kind := range kinds {
		informer, err := c.objects.GetInformer(ctx, kind, cache.BlockUntilSynced(false))
		if err != nil {
			return fmt.Errorf("failed to watch %T: %w", kind, err)
		}
		c.informers = append(c.informers, informer)
	}
	return nil
}

func (c *checkedCache) recordRefusal(ctx context.Context, r *toolscache.Reflector, err error) {
	toolscache.DefaultWatchErrorHandler(ctx, r, err)
	if !apierrors.IsForbidden(err) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refusals == nil {
		c.refusals = map[*toolscache.Reflector]refusal{}
	}
	c.refusals[r] = refusal{err, r.LastSyncResourceVersion()}
}

// check returns an error if the cache is incomplete or gets no more changes.
func (c *checkedCache) check() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var reasons []string
	for r, last := range c.refusals {
		if r.LastSyncResourceVersion() == last.resourceVersion {
			reasons = append(reasons, last.err.Error())
		}
	}
	if len(reasons) > 0 { // always the same one, so that the status does not change
		return fmt.Errorf("%s; run helm upgrade for the controller to restore its Role", slices.Min(reasons))
	}
	if slices.ContainsFunc(c.informers, func(i cache.Informer) bool { return !i.HasSynced() }) {
		return errLoading
	}
	return nil
}

// awaitLoaded is like check, but first waits for a cache that is still loading.
func (c *checkedCache) awaitLoaded(ctx context.Context) error {
	if err := c.check(); !errors.Is(err, errLoading) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	c.objects.WaitForCacheSync(ctx)
	return c.check()
}
