package nacoswire

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	nacosgrpc "github.com/nacos-group/nacos-sdk-go/v2/api/grpc"

	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// Conn describes a client's gRPC connection.
type Conn struct {
	// ID is the connection ID that the server assigns at the server check.
	ID string
	// RemoteAddr is the client's address.
	RemoteAddr string
	// App is the application name from the labels, or "" if the client sent none.
	App string
	// Version and Namespace are reported by the client.
	Version, Namespace string
	// Labels contains all labels of the connection.
	Labels map[string]string
	// Published contains the services that the connection has registered. During the check of a
	// write, it also contains the service to be written.
	Published []ServiceKey
	// Subscribed contains the services that the connection watches.
	Subscribed []ServiceKey
}

// conn is the server's state of a connection. A client has one connection for naming and one or
// more for configs.
type conn struct {
	id              string
	remoteAddr      string
	isClosed        atomic.Bool // set once; no data is stored for the connection afterwards
	wakeWriter      wake.Signal
	lastActiveNanos atomic.Int64 // time of the client's last message, in unix nanoseconds
	probeSentNanos  atomic.Int64 // time of the server's request for a sign of life; zero: none is pending

	mu              sync.Mutex
	isSetUp         bool // the setup request has arrived
	app             string
	version         string
	tenant          string
	labels          map[string]string
	pendingServices map[ServiceKey]struct{} // services with a pending push
	pendingConfigs  map[ConfigKey]string    // configs with a pending notification, with the namespace as the client wrote it
	outbox          []*nacosgrpc.Payload    // other messages to send
}

func newConn(id, remote string) *conn {
	c := &conn{
		id: id, remoteAddr: remote, wakeWriter: wake.NewSignal(),
		pendingServices: map[ServiceKey]struct{}{}, pendingConfigs: map[ConfigKey]string{},
	}
	c.markActive()
	return c
}

// markActive records that the client is alive.
func (c *conn) markActive() { c.lastActiveNanos.Store(time.Now().UnixNano()) }

func (c *conn) lastActive() time.Time { return time.Unix(0, c.lastActiveNanos.Load()) }

func (c *conn) queueServicePush(k ServiceKey) {
	c.mu.Lock()
	c.pendingServices[k] = struct{}{}
	c.mu.Unlock()
	c.wakeWriter.Notify()
}

func (c *conn) queueConfigPush(k ConfigKey, tenant string) {
	c.mu.Lock()
	c.pendingConfigs[k] = tenant
	c.mu.Unlock()
	c.wakeWriter.Notify()
}

func (c *conn) enqueuePush(p *nacosgrpc.Payload) {
	c.mu.Lock()
	c.outbox = append(c.outbox, p)
	c.mu.Unlock()
	c.wakeWriter.Notify()
}

// pendingPushes contains the messages and pushes that a writer sends in one round.
type pendingPushes struct {
	outbox   []*nacosgrpc.Payload
	services []ServiceKey
	configs  map[ConfigKey]string
}

// takePendingPushes returns and clears the pending work. If hold is true, the pushes remain pending.
func (c *conn) takePendingPushes(hold bool) pendingPushes {
	c.mu.Lock()
	defer c.mu.Unlock()
	if hold {
		w := pendingPushes{outbox: c.outbox}
		c.outbox = nil
		return w
	}
	w := pendingPushes{outbox: c.outbox, services: slices.Collect(maps.Keys(c.pendingServices)), configs: c.pendingConfigs}
	c.outbox, c.pendingConfigs = nil, map[ConfigKey]string{}
	clear(c.pendingServices)
	return w
}

func (c *conn) isReady() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.isSetUp && !c.isClosed.Load()
}

// describe returns the description without the published and subscribed services, which the naming
// store adds.
func (c *conn) describe() Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Conn{
		ID: c.id, RemoteAddr: c.remoteAddr, App: c.app, Version: c.version, Namespace: c.tenant,
		Labels: maps.Clone(c.labels),
	}
}
