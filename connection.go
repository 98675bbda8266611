package bluegreen

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// nacosConnection is the connection to the Nacos that contains the rules. Its address may be unknown
// until dubbo-go connects to its registry.
type nacosConnection struct {
	openOnce sync.Once
	err      error         // result of open
	opened   chan struct{} // closed when the fields below are set
	nacos    *nacos.Nacos
	config   nacos.Config
	log      *slog.Logger // of the client; set before anything watches a document
}

var (
	_ sdk.Opener   = (*nacosConnection)(nil)
	_ sdk.Reporter = (*nacosConnection)(nil)
)

func newNacosConnection() *nacosConnection { return &nacosConnection{opened: make(chan struct{})} }

// open connects to the Nacos in the environment variables, or else to the given one. Only the first
// call has an effect.
func (c *nacosConnection) open(given nacos.Config) error {
	c.openOnce.Do(func() {
		if c.config, c.err = nacos.ConfigFromEnv(given); c.err != nil {
			return
		}
		if c.nacos, c.err = nacos.Open(c.config); c.err == nil {
			close(c.opened)
		}
	})
	return c.err
}

// adopt takes over a connection unless there is one already, and reports whether it has.
func (c *nacosConnection) adopt(config nacos.Config, n *nacos.Nacos) (isAdopted bool) {
	c.openOnce.Do(func() {
		c.config, c.nacos, isAdopted = config, n, true
		close(c.opened)
	})
	return isAdopted
}

func (c *nacosConnection) isOpen() bool {
	select {
	case <-c.opened:
		return true
	default:
		return false
	}
}

// Opened implements sdk.Opener.
func (c *nacosConnection) Opened() <-chan struct{} { return c.opened }

// awaitOpen blocks until the connection is open.
func (c *nacosConnection) awaitOpen(ctx context.Context) error {
	select {
	case <-c.opened:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Load implements sdk.Source.
func (c *nacosConnection) Load(ctx context.Context, dataID string) (string, error) {
	if err := c.awaitOpen(ctx); err != nil {
		return "", err
	}
	return c.nacos.Load(ctx, dataID)
}

// Publish replaces a document by compare-and-set. A process writes its goodbye and the notes of
// version sets with it.
func (c *nacosConnection) Publish(ctx context.Context, dataID, content, old string) error {
	if err := c.awaitOpen(ctx); err != nil {
		return err
	}
	return c.nacos.Publish(ctx, dataID, content, old)
}

// Swap is like Publish, with fewer reads.
func (c *nacosConnection) Swap(ctx context.Context, dataID, content, old string) error {
	if err := c.awaitOpen(ctx); err != nil {
		return err
	}
	return c.nacos.Swap(ctx, dataID, content, old)
}

// Watch implements sdk.Source. Before the connection is open, it returns at once and begins to
// watch when the connection opens. It then retries after errors, because the caller has no other
// way to learn about them.
func (c *nacosConnection) Watch(dataID string, changed func(string)) (stop func(), err error) {
	if c.isOpen() {
		return c.nacos.Watch(dataID, changed)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if c.awaitOpen(ctx) != nil {
			return
		}
		watchWithRetry(ctx, c.log, dataID, func() (func(), error) { return c.nacos.Watch(dataID, changed) })
	}()
	return func() { cancel(); <-ended }, nil
}

// watchBackoff spaces the attempts to watch a document.
var watchBackoff = backoff.Policy{First: time.Second, Max: time.Minute}

// watchWithRetry watches a document until ctx ends. If watch fails, watchWithRetry logs each new error
// and tries again, unless the error is permanent.
func watchWithRetry(ctx context.Context, log *slog.Logger, dataID string, watch func() (stop func(), err error)) {
	logged := ""
	for delays := watchBackoff.Start(); ; {
		stop, err := watch()
		if err == nil {
			<-ctx.Done()
			stop()
			return
		}
		if text := err.Error(); text != logged {
			logged = text
			log.Warn("bluegreen: cannot watch a document for changes", "document", dataID, "error", err)
		}
		if errors.Is(err, sdk.ErrPermanent) || !pause.For(ctx, delays.Next()) {
			return
		}
	}
}

// Report implements sdk.Reporter.
func (c *nacosConnection) Report(ctx context.Context, r sdk.Report) error {
	if err := c.awaitOpen(ctx); err != nil {
		return err
	}
	return c.nacos.Report(ctx, r)
}

// Peers returns the reports of a service.
func (c *nacosConnection) Peers(ctx context.Context, service string) ([]sdk.Report, error) {
	if err := c.awaitOpen(ctx); err != nil {
		return nil, err
	}
	return c.nacos.Peers(ctx, service)
}

// Location returns the location of the rules, or "" before the connection is open.
func (c *nacosConnection) Location() string {
	if !c.isOpen() {
		return ""
	}
	return c.nacos.Location()
}

// Close implements sdk.Reporter. It removes the report.
func (c *nacosConnection) Close(ctx context.Context) error {
	if !c.isOpen() {
		return nil
	}
	return c.nacos.Reporter().Close(ctx)
}

// close closes the connection.
func (c *nacosConnection) close(ctx context.Context) error {
	if !c.isOpen() {
		return nil
	}
	return c.nacos.Close(ctx)
}
