package hop

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

const (
	connectTimeout = 2 * time.Second // allows one repeated SYN
	maxIdleTime    = 30 * time.Second
	maxIdleConns   = 256 // for each endpoint
)

// endpoint is a peer with a protocol. A hop has the protocol of its client, because gRPC needs HTTP/2.
type endpoint struct {
	Peer
	isHTTP2 bool
}

// conn is a connection to a peer. It carries one request at a time, also with HTTP/2: on a shared connection,
// the unread upload of one client would stop those of all others.
type conn struct {
	endpoint
	socket net.Conn
	stream net.Conn // socket, or TLS on top of it
	expiry *time.Timer
	signer *signer
	// clockOffset is the time by which the peer is ahead. Hops must work between hosts whose clocks differ.
	clockOffset time.Duration

	reader *bufio.Reader // HTTP/1
	writer *bufio.Writer
	http2  *http.ClientConn
}

// close may be called concurrently, and more than once.
func (c *conn) close() { _ = c.socket.Close() }

func (c *conn) closeWrite() {
	if half, ok := c.stream.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // the reader notices a broken connection
	}
}

func (c *conn) isUsable() bool {
	if c.isHTTP2 {
		return c.http2.Err() == nil && c.http2.Available() > 0
	}
	return c.reader.Buffered() == 0 && isSilent(c.socket)
}

// pool has the idle connections.
type pool struct {
	usesTLS  bool
	idleTime time.Duration

	mu   sync.Mutex
	idle map[endpoint][]*conn // the newest is last
}

func (p *pool) dial(ctx context.Context, to endpoint) (c *conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	c = &conn{endpoint: to, signer: newSigner(to.Secret)}
	if c.socket, err = network.Dial(ctx, to.Address); err != nil {
		return nil, err
	}
	if c.stream = c.socket; p.usesTLS {
		err = c.startTLS(ctx)
	}
	if !to.isHTTP2 {
		c.reader, c.writer = bufio.NewReader(c.stream), bufio.NewWriter(c.stream)
	} else if err == nil {
		err = c.startHTTP2(ctx)
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *conn) startTLS(ctx context.Context) error {
	protocol := "http/1.1"
	if c.isHTTP2 {
		protocol = "h2"
	}
	config, err := peerTLS(c.Secret, protocol)
	if err != nil {
		return err
	}
	secured := tls.Client(c.socket, config)
	c.stream = secured
	return secured.HandshakeContext(ctx)
}

// take returns an idle connection that the peer has not closed, or nil.
func (p *pool) take(to endpoint) *conn {
	for {
		c := p.remove(to, nil)
		if c == nil || c.isUsable() {
			return c
		}
		c.close()
	}
}

// remove removes and returns c, or the newest connection if c is nil. It returns nil if that is not idle.
func (p *pool) remove(to endpoint, c *conn) *conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	idle := p.idle[to]
	at := len(idle) - 1
	if c != nil {
		at = slices.Index(idle, c)
	}
	if at < 0 {
		return nil
	}
	c = idle[at]
	c.expiry.Stop()
	p.idle[to] = slices.Delete(idle, at, at+1)
	return c
}

func (p *pool) put(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle[c.endpoint]) >= maxIdleConns {
		c.close()
		return
	}
	if p.idle == nil {
		p.idle = map[endpoint][]*conn{}
	}
	p.idle[c.endpoint] = append(p.idle[c.endpoint], c)
	if c.expiry != nil {
		c.expiry.Reset(p.idleTime)
		return
	}
	c.expiry = time.AfterFunc(p.idleTime, func() {
		if p.remove(c.endpoint, c) != nil {
			c.close()
		}
	})
}

func (p *pool) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, idle := range p.idle {
		for _, c := range idle {
			c.expiry.Stop()
			c.close()
		}
	}
	p.idle = nil
}
