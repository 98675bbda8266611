// Package hop passes an HTTP request to another process of the same service. Each process has a random
// secret, which its peers read in the registry. A peer signs each hop with it, so a client from outside
// cannot imitate one.
//
// The package keeps its own connections. The pool of [net/http.Transport] repeats a request after a broken
// connection, and loses an answer that comes before the end of an upload.
package hop

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"sync"
	"time"
)

// EntrySection is the name of the section of a report that has an [Entry].
const EntrySection = "entry"

// Entry describes a server that passes requests to the other colour.
type Entry struct {
	Port int `json:"port"`
}

// Peer is another process of the service.
type Peer struct{ Address, Secret string }

// Config gives a middleware the other colour of its service.
type Config struct {
	Link *Link
	// Peers returns the processes of the other colour.
	Peers func() []Peer
	// Assets has the prefixes of the paths that the other colour may have.
	Assets []string
	// IsEntry means that the process decides its own channel too, and passes requests on.
	IsEntry bool
	// Balanced returns a context that ends when the process must leave its load balancer. Only an entry has it.
	Balanced func() context.Context
	// StreamGracePeriod is how long the process still carries the streams of the other colour after that.
	StreamGracePeriod time.Duration
}

// Link connects one server with its peers. Its methods may be called concurrently.
type Link struct {
	// Secret is the value that peers need in [Peer.Secret].
	Secret string

	readTimeout, writeTimeout time.Duration
	now                       func() time.Time
	signers                   sync.Pool // *signer with Secret
	pool                      pool
	affinities                affinities
}

// NewLink prepares a server for hops. Call it before the server starts. It assumes that the peers have
// the same protocols and timeouts.
func NewLink(server *http.Server) (l *Link, err error) {
	l = &Link{Secret: rand.Text(), readTimeout: server.ReadTimeout, writeTimeout: server.WriteTimeout, now: time.Now}
	l.signers.New = func() any { return newSigner(l.Secret) }
	l.pool.idleTime = maxIdleTime
	if limit := cmp.Or(server.IdleTimeout, server.ReadTimeout); limit > 0 {
		l.pool.idleTime = min(maxIdleTime, limit/2) // a request would fail on a connection that the peer is closing
	}
	if server.TLSConfig != nil {
		l.pool.usesTLS = true
		server.TLSConfig, err = withPeerTLS(server.TLSConfig, l.Secret)
	}
	return l, err
}

// Reset closes the idle connections, and forgets the peers and their users.
func (l *Link) Reset() {
	l.pool.closeIdle()
	l.affinities.reset()
}
