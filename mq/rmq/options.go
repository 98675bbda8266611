package rmq

import (
	"errors"
	"reflect"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// Defaults of consumers that [Config] can override.
const (
	// DefaultPullThreshold is the maximum number of messages of a queue in memory. When a consumer
	// leaves, other members fetch its messages again if they were not begun, and the client keeps
	// them in memory for a while.
	DefaultPullThreshold = 64
	// DefaultConsumeTimeout is how long a handler may take before the client asks the broker to
	// deliver the message again. The client also keeps a closed consumer in memory for this time.
	DefaultConsumeTimeout = 2 * time.Minute
)

// checkOptions returns an error for options that coloured groups do not support. Otherwise it
// returns the strategy that assigns queues to members.
func checkOptions(options []consumer.Option) (consumer.AllocateStrategy, error) {
	set := newOf(consumer.WithConsumerModel(consumer.Clustering))
	set.ConsumerModel, set.ConsumeMessageBatchMaxSize, set.Strategy = consumer.Clustering, 1, consumer.AllocateByAveragely
	for _, o := range options {
		if o == nil {
			return nil, errors.New("an option is nil")
		}
		o(set)
	}
	if set.TraceDispatcher != nil { // WithTrace starts one when the option is applied, here and in each membership
		set.TraceDispatcher.Close()
	}
	switch {
	case set.ConsumeOrderly:
		return nil, errors.New("orderly consumption: a queue's order does not hold over several groups; give ordered topics to a plain consumer")
	case set.ConsumerModel != consumer.Clustering:
		return nil, errors.New("broadcast: each process gets each message, there is nothing to divide; use a plain consumer")
	case set.ConsumeMessageBatchMaxSize != 1:
		return nil, errors.New("ConsumeMessageBatchMaxSize must be 1: messages of a batch share one result, and need not have one context")
	case set.Namespace != "":
		return nil, errors.New("namespace: write it into the names of the group and of the topics, as in ns%orders")
	case reflect.ValueOf(set).Elem().FieldByName("filterMessageHooks").Len() > 0:
		return nil, errors.New("WithFilterMessageHook: give the hooks in Config.Hooks")
	case set.Strategy == nil:
		return nil, errors.New("the strategy is nil")
	}
	return set.Strategy, nil
}

// newOf returns a value to which options of the client can be applied. Its type is not exported and
// can only be inferred.
func newOf[Options any](func(*Options)) *Options { return new(Options) }

// options returns the client's options for one membership.
func (d *Driver) options(m *member) []consumer.Option {
	all := []consumer.Option{
		consumer.WithPullThresholdForQueue(DefaultPullThreshold),
		consumer.WithConsumeTimeout(DefaultConsumeTimeout),
		// The outermost: the user's interceptors see only messages that it passes on.
		consumer.WithInterceptor(m.intercept),
	}
	all = append(all, d.config.Options...)
	if m.group != d.config.Group {
		all = append(all, consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	}
	if !d.config.Credentials.IsEmpty() {
		all = append(all, consumer.WithCredentials(d.config.Credentials))
	}
	var names []string
	for _, addr := range d.config.NameServers {
		names = append(names, "http://"+addr) // the client accepts host names only with this prefix
	}
	return append(all,
		consumer.WithGroupName(m.group), consumer.WithInstance(m.instance),
		consumer.WithNsResolver(primitive.NewPassthroughResolver(names)),
		consumer.WithFilterMessageHook(filters(m.filter)), consumer.WithStrategy(m.allocate),
	)
}
