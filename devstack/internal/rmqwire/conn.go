package rmqwire

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// writeTimeout is the time after which a connection is closed if the client does not read.
const writeTimeout = 30 * time.Second

// tlsHandshakeByte is the first byte of a TLS connection. A frame begins with 0, because its length is
// below 16 MB.
const tlsHandshakeByte = 0x16

// peer is the client's end of a connection, as handlers see it.
type peer interface {
	// send queues a request of the broker. It never blocks, and it does not report whether the
	// client is still connected.
	send(c *remoting.Command)
	// request queues a request that expects an answer, and passes the answer to answered. The request
	// ends without an answer if the connection ends or if the caller calls forget. forget reports
	// whether the request was still pending.
	request(c *remoting.Command, answered func(*remoting.Command)) (forget func() bool)
	// reply queues the answer to a request, in the same way as send.
	reply(request, answer *remoting.Command)
	// isAlive reports whether the connection is open.
	isAlive() bool
	// addr returns the client's address.
	addr() string
	// disconnect closes the connection.
	disconnect()
}

// listener accepts connections for one set of handlers. It can refuse connections while it keeps
// its port.
type listener struct {
	server   *Server
	broker   *Broker // nil for the name server
	socket   net.Listener
	handlers map[int]handler

	mu           sync.Mutex
	refusesConns bool
	closed       bool
	conns        map[*conn]struct{}
}

func newListener(s *Server, socket net.Listener, b *Broker, handlers map[int]handler) *listener {
	if s.opts.TLS != nil {
		socket = tls.NewListener(socket, s.opts.TLS)
	}
	return &listener{server: s, broker: b, socket: socket, handlers: handlers, conns: map[*conn]struct{}{}}
}

func (l *listener) serve() {
	for {
		socket, err := l.socket.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			l.server.opts.Logger.Error("the development RocketMQ failed to accept a connection", "error", err)
			return
		}
		c := &conn{listener: l, socket: socket, wake: wake.NewSignal(), closed: make(chan struct{})}
		if !l.trackConn(c) {
			c.disconnect()
		}
	}
}

func (l *listener) trackConn(c *conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusesConns || l.closed {
		return false
	}
	l.conns[c] = struct{}{}
	l.server.goroutines.Go(c.readLoop)
	l.server.goroutines.Go(c.writeLoop)
	return true
}

func (l *listener) setRefusing(on bool) {
	l.mu.Lock()
	l.refusesConns = on
	l.mu.Unlock()
	if on {
		l.disconnectMatching(func(*conn) bool { return true })
	}
}

// isRefusing reports whether connections are refused.
func (l *listener) isRefusing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refusesConns
}

func (l *listener) close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	_ = l.socket.Close()
	l.disconnectMatching(func(*conn) bool { return true })
}

// disconnectMatching resets the connections for which match returns true, and returns their number.
func (l *listener) disconnectMatching(match func(*conn) bool) (n int) {
	for _, c := range l.openConns() {
		if match(c) {
			c.disconnect()
			n++
		}
	}
	return n
}

func (l *listener) openConns() []*conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make([]*conn, 0, len(l.conns))
	for c := range l.conns {
		all = append(all, c)
	}
	return all
}

// conn is the connection of a client. One goroutine reads and handles its requests one after the
// other, and another one writes.
type conn struct {
	listener *listener
	socket   net.Conn

	mu              sync.Mutex
	sendQueue       []*remoting.Command
	pendingRequests map[int32]func(*remoting.Command) // requests that the client has not answered yet
	lastRequestID   int32
	wake            wake.Signal // signals that the queue has changed
	closeOnce       sync.Once
	closed          chan struct{} // closed by cut
}

func (c *conn) addr() string { return c.socket.RemoteAddr().String() }

func (c *conn) isAlive() bool {
	select {
	case <-c.closed:
		return false
	default:
		return true
	}
}

func (c *conn) send(cmd *remoting.Command) {
	c.mu.Lock()
	c.sendQueue = append(c.sendQueue, cmd)
	c.mu.Unlock()
	c.wake.Notify()
}

// disconnect resets the connection, as for a killed process, and removes the client's data from the
// broker.
func (c *conn) disconnect() { c.close(true) }

func (c *conn) close(reset bool) {
	c.closeOnce.Do(func() {
		if tcp, ok := c.socket.(interface{ SetLinger(int) error }); ok && reset {
			_ = tcp.SetLinger(0)
		}
		close(c.closed)
		_ = c.socket.Close()
		c.listener.mu.Lock()
		delete(c.listener.conns, c)
		c.listener.mu.Unlock()
		if b := c.listener.broker; b != nil {
			b.removePeer(c)
		}
	})
}

func (c *conn) readLoop() {
	defer c.close(false)
	r := bufio.NewReader(c.socket)
	if first, err := r.Peek(1); err == nil && first[0] == tlsHandshakeByte {
		c.listener.server.opts.Logger.Warn("a client uses TLS, which the development RocketMQ does not support", "client", c.addr())
		return
	}
	for {
		cmd, err := remoting.ReadCommand(r)
		if err != nil {
			if errors.Is(err, remoting.ErrFrame) && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, net.ErrClosed) {
				c.listener.server.opts.Logger.Warn("the development RocketMQ failed to read a request", "client", c.addr(), "error", err)
			}
			return
		}
		if !cmd.IsResponse() {
			c.listener.server.dispatch(c, cmd)
		} else if answered := c.takeAnswerCallback(cmd.Opaque); answered != nil {
			answered(cmd)
		}
	}
}

func (c *conn) writeLoop() {
	defer c.close(false)
	w := bufio.NewWriter(c.socket)
	for {
		select {
		case <-c.wake:
		case <-c.closed:
			return
		}
		_ = c.socket.SetWriteDeadline(time.Now().Add(writeTimeout))
		for _, cmd := range c.takeSendQueue() {
			cmd.Binary = c.listener.server.opts.BinaryHeaders
			frame, err := cmd.Encode()
			if err != nil {
				c.listener.server.opts.Logger.Error("the development RocketMQ failed to send a response", "client", c.addr(), "error", err)
				continue
			}
			if _, err := w.Write(frame); err != nil {
				return
			}
		}
		if err := w.Flush(); err != nil {
			return
		}
	}
}

func (c *conn) request(cmd *remoting.Command, answered func(*remoting.Command)) (forget func() bool) {
	c.mu.Lock()
	c.lastRequestID++
	cmd.Opaque = c.lastRequestID
	if c.pendingRequests == nil {
		c.pendingRequests = map[int32]func(*remoting.Command){}
	}
	c.pendingRequests[cmd.Opaque] = answered
	c.mu.Unlock()
	c.send(cmd)
	return func() bool { return c.takeAnswerCallback(cmd.Opaque) != nil }
}

// takeAnswerCallback removes and returns the function that waits for the answer to a request.
func (c *conn) takeAnswerCallback(opaque int32) func(*remoting.Command) {
	c.mu.Lock()
	defer c.mu.Unlock()
	answered := c.pendingRequests[opaque]
	delete(c.pendingRequests, opaque)
	return answered
}

func (c *conn) takeSendQueue() []*remoting.Command {
	c.mu.Lock()
	defer c.mu.Unlock()
	queue := c.sendQueue
	c.sendQueue = nil
	return queue
}
