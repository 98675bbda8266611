package journey

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// requestInterval is the time between two requests. Clients do not wait for each other.
const requestInterval = 50 * time.Millisecond

// request is what a client saw.
type request struct {
	work         int64
	began, ended time.Time
	path         string
	err          error
}

// version returns the version of the services behind the gateway. It returns "" if the request failed or
// met two versions.
func (r request) version() string {
	var versions []string
	for hop := range strings.FieldsSeq(r.path) {
		if service, version, _ := strings.Cut(hop, "/"); service != gateway.Name {
			versions = append(versions, version)
		}
	}
	if r.err != nil || len(slices.Compact(versions)) != 1 {
		return ""
	}
	return versions[0]
}

// clients sends requests to the gateway, without the SDK.
type clients struct {
	stop     func() // waits for the running requests
	address  atomic.Pointer[string]
	interval atomic.Int64 // if set, it replaces requestInterval
	patience atomic.Int64 // if set, clients give up after this time

	mu       sync.Mutex
	requests []request // in the order of their ends
}

// startClients numbers the requests step, 2*step and so on.
func startClients(m *machine, address string, step int64) *clients {
	return startClientsWith(m, &http.Client{Transport: &http.Transport{}}, address, step)
}

func startClientsWith(m *machine, client *http.Client, address string, step int64) *clients {
	ctx, cancel := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	c := &clients{stop: func() { cancel(); running.Wait(); client.CloseIdleConnections() }}
	c.address.Store(&address)
	running.Go(func() {
		for work := step; pause.For(ctx, cmp.Or(time.Duration(c.interval.Load()), requestInterval)); work += step {
			running.Go(func() {
				r := request{work: work, began: time.Now()}
				waiting, giveUp := context.WithTimeout(m.t.Context(), cmp.Or(time.Duration(c.patience.Load()), eventually.Limit))
				defer giveUp()
				r.path, r.err = script.Order(waiting, client, *c.address.Load(), work)
				r.ended = time.Now()
				c.mu.Lock()
				defer c.mu.Unlock()
				c.requests = append(c.requests, r)
			})
		}
	})
	m.t.Cleanup(c.stop)
	return c
}

// since returns the finished requests that began after the time.
func (c *clients) since(at time.Time) []request {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.requests), func(r request) bool { return r.began.Before(at) })
}
