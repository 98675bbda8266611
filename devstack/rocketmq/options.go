package rocketmq

import (
	"crypto/tls"
	"log/slog"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/internal/rmqwire"
)

// Defaults of a server.
const (
	// DefaultQueues is the number of queues of a topic that is created by its first message.
	DefaultQueues = 4
	// DefaultMemberExpiry is the time after which a member without heartbeats is removed.
	DefaultMemberExpiry = 2 * time.Minute
	// BrokerName is the name of the first broker, ClusterName the name of the cluster.
	BrokerName  = "broker-a"
	ClusterName = "DefaultCluster"
)

// DefaultDelayLevels returns the delay levels of RocketMQ: 1 s 5 s 10 s 30 s, 1 to 10 min, 20 min
// 30 min, 1 h 2 h. The first one is level 1. The first retry of a message has level 3, and each
// further retry is one level higher.
func DefaultDelayLevels() []time.Duration {
	levels := []time.Duration{time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second}
	for m := range 10 {
		levels = append(levels, time.Duration(m+1)*time.Minute)
	}
	return append(levels, 20*time.Minute, 30*time.Minute, time.Hour, 2*time.Hour)
}

// Option configures [Start] and [RunT].
type Option interface {
	apply(config) config
}

type optionFunc func(config) config

func (f optionFunc) apply(c config) config { return f(c) }

type initialTopic struct {
	name   string
	queues int
}

type config struct {
	nameServerAddr, brokerAddr               string
	brokerCount                              int
	delayLevels                              []time.Duration
	transactionChecks                        rmqwire.TransactionChecks
	noAutoCreateTopics, noAutoCreateGroups   bool
	enablesPropertyFilter, usesBinaryHeaders bool
	stateFile                                string
	tls                                      *tls.Config
	logger                                   *slog.Logger
	onUnknownRequest                         func(what string)
	topics                                   []initialTopic
	groups                                   []string
}

func newConfig(opts []Option) config {
	c := config{
		brokerCount: 1, delayLevels: DefaultDelayLevels(), logger: slog.Default(),
		transactionChecks: rmqwire.TransactionChecks{FirstDelay: 6 * time.Second, Interval: 30 * time.Second, MaxChecks: 15},
	}
	for _, o := range opts {
		c = o.apply(c)
	}
	return c
}

// WithBrokers sets the number of brokers, from 1 to 26. Their names are broker-a, broker-b and so
// on. Topics and groups of other options are created on each broker, so a topic has its number of
// queues on each of them.
func WithBrokers(n int) Option {
	return optionFunc(func(c config) config { c.brokerCount = min(max(n, 1), 26); return c })
}

// WithAddrs sets the addresses of the name server and of the first broker, such as 127.0.0.1:9876
// and 127.0.0.1:10911. Only IPv4 loopback addresses are accepted, because clients do not support
// others. By default, the server uses any free ports.
func WithAddrs(nameServer, broker string) Option {
	return optionFunc(func(c config) config { c.nameServerAddr, c.brokerAddr = nameServer, broker; return c })
}

// WithDelayLevels sets the delay levels. The first one is level 1. A message with a higher level
// than the last one gets the last one. An empty list keeps [DefaultDelayLevels].
func WithDelayLevels(levels ...time.Duration) Option {
	return optionFunc(func(c config) config {
		if len(levels) > 0 {
			c.delayLevels = slices.Clone(levels)
		}
		return c
	})
}

// WithTransactionChecks sets when the broker asks a producer for the state of an open transaction.
// The first check takes place when the message has the age after, and further ones follow at the
// interval every. After most checks, the message is dropped. The defaults are those of RocketMQ: 6
// s, 30 s and 15.
func WithTransactionChecks(after, every time.Duration, most int) Option {
	return optionFunc(func(c config) config {
		c.transactionChecks = rmqwire.TransactionChecks{FirstDelay: after, Interval: every, MaxChecks: most}
		return c
	})
}

// WithTopic creates a topic before the first client can connect.
func WithTopic(name string, queues int) Option {
	return optionFunc(func(c config) config {
		c.topics = append(slices.Clip(c.topics), initialTopic{name, queues})
		return c
	})
}

// WithGroup creates a consumer group before the first client can connect.
func WithGroup(name string) Option {
	return optionFunc(func(c config) config { c.groups = append(slices.Clip(c.groups), name); return c })
}

// WithoutAutoTopics refuses messages to topics that do not exist. By default, the first message
// creates the topic.
func WithoutAutoTopics() Option {
	return optionFunc(func(c config) config { c.noAutoCreateTopics = true; return c })
}

// WithoutAutoGroups disables the automatic creation of consumer groups. The server ignores
// heartbeats for a missing group, so its consumers get no queues and no error.
func WithoutAutoGroups() Option {
	return optionFunc(func(c config) config { c.noAutoCreateGroups = true; return c })
}

// WithPropertyFilter allows consumers to select messages with SQL92 expressions, like the broker's
// setting enablePropertyFilter=true. By default the server refuses them, as a real broker does.
func WithPropertyFilter() Option {
	return optionFunc(func(c config) config { c.enablesPropertyFilter = true; return c })
}

// WithBinaryHeaders makes the server write the headers of commands in binary form, like brokers
// with ROCKETMQ_SERIALIZE_TYPE=ROCKETMQ in their environment. The default is JSON. The server
// always accepts both.
func WithBinaryHeaders() Option {
	return optionFunc(func(c config) config { c.usesBinaryHeaders = true; return c })
}

// WithTLS makes the name server and the brokers require TLS, like tlsServerMode=enforcing.
func WithTLS(server *tls.Config) Option {
	return optionFunc(func(c config) config { c.tls = server; return c })
}

// WithStateFile keeps topics, groups, messages and offsets in a file. A server loads the file at
// the start if it exists, and writes it in Close. If the process is killed, the file remains
// unchanged.
func WithStateFile(path string) Option {
	return optionFunc(func(c config) config { c.stateFile = path; return c })
}

// WithLogger sets the logger for errors of the server. The default is [slog.Default], which also
// applies if l is nil.
func WithLogger(l *slog.Logger) Option {
	return optionFunc(func(c config) config {
		if l != nil {
			c.logger = l
		}
		return c
	})
}

// withUnknownRequests sets a function that is called for every request that the server does not
// implement. The server also logs these requests. The function may be called concurrently. By
// default, RunT fails the test on such requests; pass a function that does nothing to allow them.
func withUnknownRequests(fn func(what string)) Option {
	return optionFunc(func(c config) config { c.onUnknownRequest = fn; return c })
}
