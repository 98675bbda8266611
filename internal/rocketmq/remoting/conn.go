package remoting

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

// errConnectionLost means that the connection was lost before the answer arrived.
var errConnectionLost = message.DeclareError("broker.lost.v2", "connection lost")

// errNoAnswer is the cause with which the timeout of a request ends its context.
var errNoAnswer = message.DeclareError("broker.silent", "the server has sent nothing within the timeout of a request")

// conn is a connection with its pending requests.
type conn struct {
	socket    net.Conn
	writeMu   sync.Mutex
	bytesRead atomic.Int64

	mu              sync.Mutex
	lastRequestID   int32
	pendingRequests map[int32]chan *Command
	err             error         // why the connection ended
	done            chan struct{} // closed when the connection ends
}

func dial(ctx context.Context, addr string, secure *tls.Config) (_ *conn, err error) {
	var socket net.Conn
	if secure != nil {
		socket, err = (&tls.Dialer{Config: secure}).DialContext(ctx, "tcp", addr)
	} else {
		socket, err = network.Dial(ctx, addr)
	}
	if err != nil {
		return nil, err
	}
	return newConn(socket), nil
}

func newConn(socket net.Conn) *conn {
	return &conn{socket: socket, pendingRequests: map[int32]chan *Command{}, done: make(chan struct{})}
}

// Read reads from the socket and counts the bytes.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.socket.Read(p)
	c.bytesRead.Add(int64(n))
	return n, err
}

func (c *conn) isOpen() bool {
	select {
	case <-c.done:
		return false
	default:
		return true
	}
}

// closeWithError closes the connection. Only the first reason is kept.
func (c *conn) closeWithError(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil {
		c.err = why
		close(c.done)
		socket := c.socket
		if secure, ok := socket.(*tls.Conn); ok {
			socket = secure.NetConn() // the Close of TLS may wait for the server
		}
		_ = socket.Close()
	}
}

// readLoop passes answers to their requests, and requests of the server to asked, until the connection
// ends.
func (c *conn) readLoop(asked func(*Command)) {
	r := bufio.NewReader(c)
	for {
		answer, err := ReadCommand(r)
		if err != nil {
			c.closeWithError(message.Because.NewError(errConnectionLost, err))
			return
		}
		if !answer.IsResponse() {
			asked(answer)
			continue
		}
		if to := c.removePendingRequest(answer.Opaque); to != nil {
			to <- answer
		}
	}
}

func (c *conn) removePendingRequest(opaque int32) chan *Command {
	c.mu.Lock()
	defer c.mu.Unlock()
	to := c.pendingRequests[opaque]
	delete(c.pendingRequests, opaque)
	return to
}

// call sends a request with a new number and waits for the answer. It closes the connection if nothing at
// all arrives until the timeout: the kernel needs about 15 minutes to notice that packets are dropped.
func (c *conn) call(ctx context.Context, request *Command) (*Command, error) {
	answered := make(chan *Command, 1)
	c.mu.Lock()
	c.lastRequestID++
	sent := *request
	sent.Opaque = c.lastRequestID
	c.pendingRequests[sent.Opaque] = answered
	c.mu.Unlock()
	defer c.removePendingRequest(sent.Opaque)

	frame, err := sent.Encode()
	if err != nil {
		return nil, err
	}
	readBefore := c.bytesRead.Load()
	if err := c.write(ctx, frame); err != nil {
		return nil, err
	}
	select {
	case answer := <-answered:
		return answer, nil
	case <-c.done:
		return nil, c.closeReason()
	case <-ctx.Done():
		if errors.Is(context.Cause(ctx), errNoAnswer) && c.bytesRead.Load() == readBefore {
			c.closeWithError(message.Because.NewError(errConnectionLost, errNoAnswer))
		}
		return nil, ctx.Err()
	}
}

// write writes a frame. If it cannot write the whole frame in time, it closes the connection.
func (c *conn) write(ctx context.Context, frame []byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(DefaultTimeout)
	}
	_ = c.socket.SetWriteDeadline(deadline)
	if _, err := c.socket.Write(frame); err != nil {
		c.closeWithError(message.Because.NewError(errConnectionLost, err))
		return c.closeReason()
	}
	return nil
}

func (c *conn) closeReason() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}
