package registry

import (
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Option configures [Decorate].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

type config struct {
	namespace           string  // of the records; "" if it is unknown
	location            string  // identifies the servers and the namespace; "" if they are unknown
	copies              *Naming // see WithCopiesIn
	fullWeight          int
	reader              func() (Reader, error)
	reconcileInterval   time.Duration
	deregisterWait      time.Duration
	jitter              func(limit time.Duration) time.Duration
	isInstanceReachable func(model.Instance) bool
}

func newConfig(opts []Option) config {
	c := config{fullWeight: FullWeight, reconcileInterval: 30 * time.Second, jitter: sdk.RandomDelay, isInstanceReachable: acceptsConnections}
	for _, o := range opts {
		o.apply(&c)
	}
	return c
}

// WithFullWeight sets the weight of the colour with the larger share. Values outside 1..10000 are
// changed to the nearest valid one. The default is [FullWeight]. Callers without the SDK still send
// some calls to a colour with share 0; with a full weight of 10000 they send a hundred times fewer.
func WithFullWeight(w int) Option {
	return optionFunc(func(c *config) { c.fullWeight = min(10000, max(1, w)) })
}

// Reader reads the current state of the registry, independently of subscriptions.
type Reader interface {
	// Instances returns the enabled instances of a service.
	Instances(group, service string) ([]model.Instance, error)
	Close()
}

// WithReader sets the function that opens a reader. The process reads with it before it disables
// its own records, and to verify its subscriptions. Without a reader, it uses the view of the
// decorated client, which may be out of date, and does not verify subscriptions.
func WithReader(open func() (Reader, error)) Option {
	return optionFunc(func(c *config) { c.reader = open })
}

// WithReconcileInterval sets how often the records are compared with the registry. The default is
// 30 s.
func WithReconcileInterval(d time.Duration) Option {
	return optionFunc(func(c *config) { c.reconcileInterval = d })
}

// WithJitter replaces the random delay before writes. The argument of f is the current upper limit
// of the delay. It is for tests.
func WithJitter(f func(limit time.Duration) time.Duration) Option {
	return optionFunc(func(c *config) { c.jitter = f })
}

// WithCopiesIn names a client that registers the same servers in another namespace. The process may
// disable its records if the other colour is live only there. It is for adapters.
func WithCopiesIn(other *Naming) Option { return optionFunc(func(c *config) { c.copies = other }) }
