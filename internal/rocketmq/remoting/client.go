package remoting

import (
	"context"
	"crypto/tls"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// DefaultTimeout is the default timeout of a request, including the time to connect.
const DefaultTimeout = 3 * time.Second

// adminRequestTimeout is the minimum timeout of a request that changes a topic or a group. The broker
// rewrites a file and contacts the name servers before it answers.
const adminRequestTimeout = 20 * time.Second

// ErrClosed is returned by requests after the client was closed.
var ErrClosed = message.DeclareError("broker.closed", "the RocketMQ client is closed")

// AnswerError is an answer with an error code.
type AnswerError struct {
	Addr    string // address of the server
	Request int    // code of the request
	Code    int    // code of the answer
	Remark  string // text of the answer
}

// Error implements error.
func (e *AnswerError) Error() string { return e.Message().String() }

// Message returns the text of the error in the form that the panel translates.
func (e *AnswerError) Message() message.Message {
	return textRefused.New(RequestName(e.Request), e.Addr, e.Code, e.Reason())
}

// HasCode reports whether err is an answer with the given code.
func HasCode(err error, code int) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	return ok && answer.Code == code
}

// Options configures a [Client].
type Options struct {
	// Credentials sign each request. With nil or without an access key, requests are not signed.
	Credentials Signer
	// Namespace is the instance for which a shared server handles each request; empty: none. Unlike
	// the namespace of RocketMQ 4, it is not part of the names of topics and groups.
	Namespace string
	// TLS is the configuration for servers that use TLS; nil: no TLS.
	TLS *tls.Config
	// Timeout is the timeout of a request; zero: [DefaultTimeout].
	Timeout time.Duration
	// OnServerRequest is called for each request of a server, such as the notification that the members of a
	// group have changed. [Client.Reply] answers it. OnDisconnect is called when a connection ended for
	// another reason than Close. Both may be nil. The goroutine that reads the connection calls
	// them, so they must return at once.
	OnServerRequest func(addr string, request *Command)
	OnDisconnect    func(addr string)
}

// Client keeps one connection to each address. It opens connections on demand, and again after they
// were lost. Its methods may be called concurrently.
type Client struct {
	options   Options
	readLoops sync.WaitGroup

	mu     sync.Mutex
	closed bool
	conns  map[string]*brokerConn
}

// brokerConn is the connection to one address, or the attempt to open it.
type brokerConn struct {
	dialLock chan struct{} // capacity 1; locked while a goroutine connects
	conn     *conn         // guarded by Client.mu; nil: not connected
}

// NewClient returns a client. Call Close after use.
func NewClient(options Options) *Client {
	if options.Timeout <= 0 {
		options.Timeout = DefaultTimeout
	}
	return &Client{options: options, conns: map[string]*brokerConn{}}
}

// Close closes all connections. Pending requests fail with [ErrClosed].
func (c *Client) Close() {
	c.mu.Lock()
	c.closed = true
	for _, l := range c.conns {
		if l.conn != nil {
			l.conn.closeWithError(ErrClosed)
		}
	}
	c.mu.Unlock()
	c.readLoops.Wait()
}

// Call sends a request and returns its answer. If the answer's code is not [CodeSuccess], it
// returns an [AnswerError]. If the connection turns out to be lost, Call sends the request once
// more on a new connection, so requests must be idempotent. Call does not change fields.
func (c *Client) Call(ctx context.Context, addr string, code int, fields map[string]string, body []byte) (*Command, error) {
	timeout := c.options.Timeout
	switch code {
	case ReqUpdateTopic, ReqUpdateGroup, ReqDeleteTopicBroker, ReqDeleteGroup:
		timeout = max(timeout, adminRequestTimeout)
	}
	answer, err := c.callWithTimeout(ctx, timeout, addr, code, maps.Clone(fields), body)
	if err != nil {
		return nil, err
	}
	if answer.Code != CodeSuccess {
		return nil, &AnswerError{Addr: addr, Request: code, Code: answer.Code, Remark: answer.Remark}
	}
	return answer, nil
}

// callWithTimeout does the same as Call, but with its own timeout, and it returns answers with any code. It
// may change fields.
func (c *Client) callWithTimeout(ctx context.Context, limit time.Duration, addr string, code int, fields map[string]string, body []byte) (*Command, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errNoAnswer)
	defer cancel()
	request := &Command{Code: code, Language: Language, Version: Version, Fields: fields, Body: body}
	if request.Fields == nil {
		request.Fields = map[string]string{}
	}
	if c.options.Namespace != "" { // as the Java client's namespaceV2; the signature covers it
		request.Fields["nsd"], request.Fields["ns"] = "true", c.options.Namespace
	}
	if c.options.Credentials != nil {
		c.options.Credentials.sign(request)
	}
	answer, err := c.roundTrip(ctx, addr, request)
	if err != nil {
		return nil, textRequestFailed.NewError(RequestName(code), addr, err)
	}
	return answer, nil
}

func (c *Client) roundTrip(ctx context.Context, addr string, request *Command) (*Command, error) {
	l, err := c.connForAddr(addr)
	if err != nil {
		return nil, err
	}
	for again := false; ; again = true {
		to, err := c.connect(ctx, l, addr)
		if err != nil {
			return nil, err
		}
		request.Binary = request.Code == ReqPullMessage // pulls are the most frequent requests, and this header needs less CPU time
		answer, err := to.call(ctx, request)
		if errors.Is(err, errConnectionLost) {
			if request.Code == ReqPullMessage && request.Number("sysFlag")&pullFlagCommit != 0 {
				return nil, err // another member may have the queue by now
			}
			if !again {
				continue
			}
			if c.options.TLS == nil && !errors.Is(err, errNoAnswer) {
				err = textMayRequireTLS.NewError(err)
			}
		}
		return answer, err
	}
}

// connect returns the connection to an address and opens it if necessary.
func (c *Client) connect(ctx context.Context, l *brokerConn, addr string) (*conn, error) {
	select {
	case l.dialLock <- struct{}{}:
		defer func() { <-l.dialLock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.mu.Lock()
	to := l.conn
	c.mu.Unlock()
	if to != nil && to.isOpen() {
		return to, nil
	}
	to, err := dial(ctx, addr, c.options.TLS)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		to.closeWithError(ErrClosed)
		return nil, ErrClosed
	}
	l.conn = to
	c.readLoops.Go(func() { c.readLoop(addr, to) })
	return to, nil
}

// readLoop reads from a connection until it ends.
func (c *Client) readLoop(addr string, from *conn) {
	from.readLoop(func(request *Command) {
		if c.options.OnServerRequest != nil {
			c.options.OnServerRequest(addr, request)
		}
	})
	if c.options.OnDisconnect != nil && !errors.Is(from.closeReason(), ErrClosed) {
		c.options.OnDisconnect(addr)
	}
}

func (c *Client) connForAddr(addr string) (*brokerConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClosed
	}
	l := c.conns[addr]
	if l == nil {
		l = &brokerConn{dialLock: make(chan struct{}, 1)}
		c.conns[addr] = l
	}
	return l, nil
}

// Addrs returns the addresses with an open connection, sorted.
func (c *Client) Addrs() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []string
	for addr, l := range c.conns {
		if l.conn != nil && l.conn.isOpen() {
			all = append(all, addr)
		}
	}
	slices.Sort(all)
	return all
}
