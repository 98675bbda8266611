package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// caller calls the service by name, from several goroutines at the same time.
type caller struct {
	app          *bluegreen.App
	namingClient clientCloser
	httpClient   *http.Client

	stopCh   chan struct{}
	stopOnce sync.Once
	wg       sync.WaitGroup

	mu     sync.Mutex
	errors []error
}

func newCaller(at environment) (c *caller, err error) {
	c = &caller{stopCh: make(chan struct{})}
	if c.app, err = at.startApp(sdk.Identity{Service: "gateway"}); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			c.close(&err)
		}
	}()
	naming, err := at.newNamingClient()
	if err != nil {
		return nil, err
	}
	c.namingClient = naming
	stock, err := pick.Open(c.app.Tracer(), registry.Decorate(naming, c.app.Client()), "", service)
	if err != nil {
		return nil, err
	}
	c.httpClient = &http.Client{Transport: stock.Transport(&http.Transport{}), Timeout: 5 * time.Second}
	return c, nil
}

// startLoad sends calls until stopLoad. Each call belongs to a separate request.
func (c *caller) startLoad() {
	for range 4 {
		c.wg.Go(func() {
			for {
				if err := c.call(); err != nil {
					c.mu.Lock()
					c.errors = append(c.errors, err)
					c.mu.Unlock()
				}
				select {
				case <-c.stopCh:
					return
				case <-time.After(10 * time.Millisecond):
				}
			}
		})
	}
}

func (c *caller) call() error {
	req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, "http://"+service+"/items/1", http.NoBody)
	if err != nil {
		return err
	}
	res, err := c.httpClient.Do(req)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, res.Body)
	if err = errors.Join(err, res.Body.Close()); err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %s", res.Status)
	}
	return err
}

// stopLoad ends the load and waits for its last calls. It may be called twice.
func (c *caller) stopLoad() {
	c.stopOnce.Do(func() { close(c.stopCh) })
	c.wg.Wait()
}

func (c *caller) failureCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.errors)
}

func (c *caller) firstError() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(c.errors[:min(1, len(c.errors))]...)
}

func (c *caller) close(err *error) {
	*err = errors.Join(*err, c.app.Stop())
	if c.httpClient != nil {
		c.httpClient.CloseIdleConnections()
	}
	if c.namingClient != nil {
		c.namingClient.CloseClient()
	}
}
