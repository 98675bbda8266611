// Package directory registers the gRPC and HTTP servers of a process in Nacos and
// finds those of others. A process has one naming client for each namespace that it uses.
package directory

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is the process.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
}

// Directory is the registry as one process uses it. Its methods may be called concurrently.
type Directory struct {
	client    *sdk.Client
	startOnce sync.Once
	stopped   chan struct{} // closed when the process has stopped
	expected  sync.Map      // the keys are channels; see [Directory.ExpectSubscription]

	configured           chan struct{} // closed when the next fields are set
	config               nacos.Config  // of the rules; its namespace is never ""
	copies               copyMode
	rulesNamespaceAccess func() access // asks Nacos at its first call

	mu      iolock.Lock
	namings map[string]*registry.Naming // by namespace
	opened  []*libraryclient.Client
}

// Of returns the directory of a process, and creates it at the first call. A starting process is then not ready until
// it knows its Nacos.
func Of(app App) *Directory {
	client := app.Tracer().Client()
	d := client.Process().Directory.Get(func() *Directory {
		return &Directory{client: client, stopped: make(chan struct{}), configured: make(chan struct{}), namings: map[string]*registry.Naming{}}
	})
	d.startOnce.Do(func() {
		if client.Process().Mode.IsLocal {
			return
		}
		client.OnShutdown(sdk.StopClients, "naming clients", d.close)
		client.Process().Readiness.AddForStart(d.checkAddress)
		app.OnNacos(d.configure)
	})
	return d
}

// checkAddress returns an error while the process has no Nacos. A process with rules has one, or has a source of its own.
func (d *Directory) checkAddress() error {
	if d.client.Rules().Origin() == sdk.NotLoaded {
		return errors.New("this process needs Nacos to register or to find a service, but has no address; set " + nacos.EnvAddress)
	}
	return nil
}

func (d *Directory) configure(cfg nacos.Config) (err error) {
	cfg.Namespace = cmp.Or(cfg.Namespace, publicNamespace)
	d.config = cfg
	d.copies, err = copyModeFromEnv()
	d.rulesNamespaceAccess = sync.OnceValue(d.checkRulesNamespace)
	close(d.configured)
	return err
}

var errStopped = errors.New("the process has stopped")

// awaitConfig blocks until the address of Nacos is known.
func (d *Directory) awaitConfig(ctx context.Context) error {
	select {
	case <-d.configured:
		return nil
	case <-d.stopped:
		return errStopped
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// naming returns the naming client of a namespace, and opens it at the first call.
func (d *Directory) naming(namespace string) (*registry.Naming, error) {
	opts := []registry.Option{registry.WithFarewell(registry.DefaultFarewell)}
	if namespace != d.config.Namespace && d.hasCopies(namespace) {
		copies, err := d.naming(d.config.Namespace)
		if err != nil {
			return nil, err
		}
		opts = append(opts, registry.WithCopiesIn(copies))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.namings == nil {
		return nil, errStopped
	}
	if n := d.namings[namespace]; n != nil {
		return n, nil
	}
	cfg := d.config
	cfg.Namespace = namespace
	c, err := libraryclient.Open(cfg.CacheDir, cfg.ClientParam)
	if err != nil {
		return nil, err
	}
	d.opened = append(d.opened, c)
	d.namings[namespace] = registry.Decorate(c.Client, d.client, append(opts, registry.WithServers(c.Param.ServerConfigs, *c.Param.ClientConfig))...)
	return d.namings[namespace], nil
}

func (d *Directory) close(ctx context.Context) (err error) {
	close(d.stopped)
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range d.namings {
		_ = n.Shutdown(ctx) // its own hook returns the error; that has not run if the client has just been opened
	}
	for _, c := range d.opened {
		err = errors.Join(err, c.Close())
	}
	d.namings = nil
	return err
}
