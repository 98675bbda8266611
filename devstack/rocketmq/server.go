package rocketmq

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack/internal/rmqwire"
)

// ErrClosed is returned by operations on a closed server.
var ErrClosed = rmqwire.ErrClosed

// Server is a running name server with its brokers. The embedded [Broker] is the first broker, and
// the only one unless [WithBrokers] is used. All methods may be called concurrently.
type Server struct {
	*Broker

	impl *rmqwire.Server
}

// Start starts a server on loopback. Call Close after use.
func Start(opts ...Option) (*Server, error) {
	c := newConfig(opts)
	names := make([]string, c.brokerCount)
	for i := range names {
		names[i] = "broker-" + string(rune('a'+i))
	}
	wire, err := rmqwire.Start(rmqwire.Options{
		NameAddr: c.nameServerAddr, BrokerAddr: c.brokerAddr, BrokerNames: names, Cluster: ClusterName,
		Queues: DefaultQueues, Delays: c.delayLevels, Checks: c.transactionChecks, NoAutoTopics: c.noAutoCreateTopics, NoAutoGroups: c.noAutoCreateGroups,
		PropertyFilter: c.enablesPropertyFilter, BinaryHeaders: c.usesBinaryHeaders, MemberExpiry: DefaultMemberExpiry, StateFile: c.stateFile, Logger: c.logger, Unknown: c.onUnknownRequest,
		TLS: c.tls,
	})
	if err != nil {
		return nil, fmt.Errorf("start RocketMQ: %w", err)
	}
	s := &Server{impl: wire}
	for _, b := range s.Brokers() {
		for _, t := range c.topics {
			b.CreateTopic(t.name, t.queues)
		}
		for _, name := range c.groups {
			b.CreateGroup(name)
		}
	}
	s.Broker = s.Brokers()[0]
	return s, nil
}

// RunT starts a server for a test and closes it when the test ends. By default it fails the test on
// every request that the server does not implement.
func RunT(t testing.TB, opts ...Option) *Server {
	t.Helper()
	s, err := Start(append([]Option{
		withUnknownRequests(func(what string) { t.Errorf("rocketmq: not implemented: %s", what) }),
	}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("close rocketmq: %v", err)
		}
	})
	return s
}

// NameServerAddr returns the address of the name server as host:port. Clients need no other
// address.
func (s *Server) NameServerAddr() string { return s.impl.NameServerAddr() }

// Brokers returns the brokers, sorted by name.
func (s *Server) Brokers() []*Broker {
	return mapSlice(s.impl.Brokers(), func(b *rmqwire.Broker) *Broker { return &Broker{s.impl, b} })
}

// Close closes all connections, waits until all goroutines of the server have ended, and writes the
// state file if there is one. It returns an error if the file cannot be written. It may be called
// more than once. A running function of Control blocks Close until it returns.
func (s *Server) Close() error { return s.impl.Close() }
