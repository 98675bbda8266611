package rmqwire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

// ErrClosed is returned by operations on a closed server.
var ErrClosed = errors.New("the development RocketMQ is closed")

// Options configures a server.
type Options struct {
	// NameAddr and BrokerAddr are loopback addresses of the name server and of the first broker.
	// Empty addresses select any free port.
	NameAddr, BrokerAddr string
	// BrokerNames contains the name of each broker.
	BrokerNames []string
	// Cluster is the name of the cluster.
	Cluster string
	// Queues is the number of queues of a topic that is created by its first message.
	Queues int
	// Delays contains the delay levels. The first one is level 1.
	Delays []time.Duration
	// Checks configures the checks of open transactions.
	Checks TransactionChecks
	// NoAutoTopics and NoAutoGroups disable the automatic creation of topics and groups.
	NoAutoTopics, NoAutoGroups bool
	// PropertyFilter allows subscriptions with SQL92 expressions.
	PropertyFilter bool
	// BinaryHeaders makes the server write the headers of commands in RocketMQ's binary form.
	BinaryHeaders bool
	// TLS makes the server require TLS; nil: no TLS.
	TLS *tls.Config
	// StateFile is the path of the state file, or empty. Start reads the file if it exists, and
	// Close writes it.
	StateFile string
	// MemberExpiry is the time after which a member without heartbeats is removed.
	MemberExpiry time.Duration
	// Logger is the logger for errors. It must not be nil.
	Logger *slog.Logger
	// Unknown is called for every request that is not implemented, possibly concurrently. It may be
	// nil.
	Unknown func(what string)
}

// handler handles a request. If it returns nil, the answer follows later, or there is none.
type handler func(p peer, c *remoting.Command) *remoting.Command

// Server is a running name server with its brokers. All methods may be called concurrently.
type Server struct {
	opts    Options
	faults  *faults
	brokers []*Broker

	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	goroutines sync.WaitGroup // all goroutines of the server; only they and Start may start further ones
	closeOnce  sync.Once

	lifecycleMu        sync.Mutex // serializes Restart, Refuse, Down and Close
	nameServerListener *listener
}

// Start starts a server.
func Start(opts Options) (*Server, error) {
	s := &Server{opts: opts, faults: newFaults()}
	kept, err := readState(opts.StateFile)
	if err != nil {
		return nil, err
	}
	names, err := listen(opts.NameAddr)
	if err != nil {
		return nil, fmt.Errorf("name server: %w", err)
	}
	s.nameServerListener = newListener(s, names, nil, s.nameServerHandlers())
	for i, name := range opts.BrokerNames {
		old := kept.findBroker(name)
		socket, err := s.listenBroker(i, old)
		if err != nil {
			s.closeSockets()
			return nil, fmt.Errorf("broker %s: %w", name, err)
		}
		b := newBroker(opts, name, newClock(), s.faults, socket.Addr().String())
		b.listener = newListener(s, socket, b, b.handlers())
		s.brokers = append(s.brokers, b)
		if old != nil {
			if err := b.restore(old); err != nil {
				s.closeSockets()
				return nil, fmt.Errorf("state in %s: %w", opts.StateFile, err)
			}
		}
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for _, b := range s.brokers {
		s.goroutines.Go(b.listener.serve)
		s.goroutines.Go(func() { b.clock.run(s.ctx) })
	}
	s.goroutines.Go(s.nameServerListener.serve)
	s.goroutines.Go(s.expireSilentMembers)
	return s, nil
}

// listenBroker opens the port of a broker. It uses the configured address. Otherwise it tries the
// address from the state file, because the IDs of old messages contain it, and then any free port.
func (s *Server) listenBroker(i int, old *brokerState) (net.Listener, error) {
	if i == 0 && s.opts.BrokerAddr != "" {
		return listen(s.opts.BrokerAddr)
	}
	if old != nil {
		if socket, err := listen(old.Addr); err == nil {
			return socket, nil
		}
	}
	return listen("")
}

// closeSockets closes the sockets of a server that could not start.
func (s *Server) closeSockets() {
	for _, l := range s.listeners() {
		_ = l.socket.Close()
	}
}

// listeners returns the listeners of the brokers, followed by that of the name server.
func (s *Server) listeners() []*listener {
	all := make([]*listener, 0, len(s.brokers)+1)
	for _, b := range s.brokers {
		all = append(all, b.listener)
	}
	return append(all, s.nameServerListener)
}

// NameServerAddr returns the name server's address as host:port.
func (s *Server) NameServerAddr() string { return s.nameServerListener.socket.Addr().String() }

// Brokers returns the brokers, sorted by name.
func (s *Server) Brokers() []*Broker { return slices.Clone(s.brokers) }

// Close closes all connections, waits until all goroutines have ended, and writes the state file.
// Further calls have no effect.
func (s *Server) Close() (err error) {
	s.closeOnce.Do(func() {
		s.cancel()
		s.lifecycleMu.Lock()
		defer s.lifecycleMu.Unlock()
		for _, l := range s.listeners() {
			l.close()
		}
		s.goroutines.Wait()
		if s.opts.StateFile != "" {
			err = s.saveState()
		}
	})
	return err
}

// Refuse closes all connections and refuses new ones while on is true.
func (s *Server) Refuse(on bool) {
	s.lifecycleMu.Lock()
	defer s.lifecycleMu.Unlock()
	s.setRefusing(on)
}

// setRefusing changes the state of all listeners. It opens those of the brokers first, so that the name
// server never lacks a broker.
func (s *Server) setRefusing(on bool) {
	all := s.listeners()
	if on {
		slices.Reverse(all)
	}
	for _, l := range all {
		l.setRefusing(on)
	}
}

// Down simulates a crash of one broker while on is true: it closes all connections, refuses new
// ones and loses its queue locks, and the name server does not list it.
func (s *Server) Down(b *Broker, on bool) {
	s.lifecycleMu.Lock()
	defer s.lifecycleMu.Unlock()
	b.listener.setRefusing(on)
	b.dropLocks()
}

// Restart closes all connections and refuses new ones for the given time. Topics, messages, offsets
// and groups are kept; members, waiting pulls and queue locks are lost.
func (s *Server) Restart(down time.Duration) error {
	s.lifecycleMu.Lock()
	defer s.lifecycleMu.Unlock()
	if s.ctx.Err() != nil {
		return ErrClosed
	}
	s.setRefusing(true)
	for _, b := range s.brokers {
		b.dropLocks()
	}
	select {
	case <-time.After(down):
	case <-s.ctx.Done():
		return ErrClosed
	}
	s.setRefusing(false)
	return nil
}

// Cut closes the connections to brokers for which match returns true, and returns their number. The
// clients may reconnect at once.
func (s *Server) Cut(match func(Conn) bool) (n int) {
	for _, b := range s.brokers {
		n += b.listener.disconnectMatching(func(c *conn) bool { return match(b.describeConn(c)) })
	}
	return n
}

// expireSilentMembers closes the connections of members that no longer send heartbeats.
func (s *Server) expireSilentMembers() {
	tick := time.NewTicker(max(s.opts.MemberExpiry/12, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			for _, b := range s.brokers {
				for _, p := range b.silentMembers(s.opts.MemberExpiry) {
					p.disconnect()
				}
			}
		case <-s.ctx.Done():
			return
		}
	}
}

func listen(addr string) (net.Listener, error) {
	if addr == "" {
		addr = "127.0.0.1:0"
	}
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, fmt.Errorf("address %q: %w", addr, err)
	}
	if ip := net.ParseIP(host).To4(); ip == nil || !ip.IsLoopback() {
		return nil, fmt.Errorf("address %q: use an IPv4 loopback address, because the server has no access control", addr)
	}
	return network.Listen(addr)
}
