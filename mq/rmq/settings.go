package rmq

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/hooks"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/workaround"
)

// Defaults of the client's consumers.
const (
	defaultMaxRetries      = 16
	defaultTimeout         = 15 * time.Minute
	timestampLayout        = "20060102150405" // in UTC, as the client interprets it
	defaultStartTimeOffset = -30 * time.Minute
	defaultLockRenewal     = 20 * time.Second
)

// settings contains the values of the options.
type settings struct {
	group, namespace, instanceName, unitName string
	resolver                                 primitive.NsResolver // nil: none
	credentials                              primitive.Credentials
	tls                                      *tls.Config

	isOrdered, isBroadcasting, commitsManually bool
	disablesQueueLocks, disablesBrokerFilter   bool

	startPosition                                  pullloop.StartPosition
	limits                                         pullloop.Limits
	lockRenewInterval, suspendDuration, leaveLimit time.Duration

	strategy    consumer.AllocateStrategy
	hooks       []hooks.FilterMessageHook
	limiter     func(topic string)    // nil: none
	interceptor primitive.Interceptor // nil: none
	close       func()                // stops what the options have started
}

// readSettings applies the options as the client does for a new consumer.
func readSettings(options []consumer.Option, log *slog.Logger) (*settings, error) {
	if slices.ContainsFunc(options, func(o consumer.Option) bool { return o == nil }) {
		return nil, errors.New("a consumer option is nil; remove it from the list")
	}
	s, set := &settings{close: func() {}}, newClientOptions(consumer.WithGroupName(""))
	set.RemotingClientConfig = newOfSameType(set.RemotingClientConfig)
	set.ConsumerModel, set.Strategy, set.AutoCommit = consumer.Clustering, consumer.AllocateByAveragely, true
	set.MaxReconsumeTimes, set.ConsumeTimeout = -1, defaultTimeout
	set.ConsumeTimestamp = time.Now().Add(defaultStartTimeOffset).UTC().Format(timestampLayout)
	for _, o := range options {
		resolver := set.Resolver
		o(set)
		if own, ok := set.Resolver.(sdkOption); ok {
			own.apply(s)
			set.Resolver = resolver
		}
	}
	if set.TraceDispatcher != nil {
		s.close = set.TraceDispatcher.Close
	}
	s.group, s.namespace, s.instanceName, s.unitName = set.GroupName, set.Namespace, set.InstanceName, set.UnitName
	s.resolver, s.credentials, s.strategy = set.Resolver, set.Credentials, set.Strategy
	s.isOrdered, s.isBroadcasting, s.commitsManually = set.ConsumeOrderly, set.ConsumerModel == consumer.BroadCasting, !set.AutoCommit
	s.lockRenewInterval, s.suspendDuration = min(set.RebalanceLockInterval, defaultLockRenewal), set.SuspendCurrentQueueTimeMillis
	s.hooks, s.interceptor = workaround.FilterHooks(set, log), primitive.ChainInterceptors(set.Interceptors...)
	if !s.isOrdered { // as in the client
		s.limiter = set.Limiter
	}
	if s.tls == nil && usesTLS(set.RemotingClientConfig) {
		s.tls = &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the meaning of the client's option
	}
	s.limits = pullloop.Limits{
		MessagesPerPull: int(numericOption(&set.PullBatchSize)), MessagesPerCall: set.ConsumeMessageBatchMaxSize, MaxHandlers: set.ConsumeGoroutineNums,
		MaxInFlightMessages: int(numericOption(&set.PullThresholdForQueue)), MaxInFlightBytes: int(numericOption(&set.PullThresholdSizeForQueue)), MaxOffsetSpan: set.ConsumeConcurrentlyMaxSpan,
		PullInterval: time.Duration(numericOption(&set.PullInterval)), HandlerTimeout: set.ConsumeTimeout, MaxTries: int(set.MaxReconsumeTimes),
	}
	var err error
	s.startPosition, err = startPosition(set.FromWhere, set.ConsumeTimestamp)
	if err = cmp.Or(err, s.applyDefaults()); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// newClientOptions returns a value to which options of the client can be applied. Its type is not exported and
// can only be inferred.
func newClientOptions[Options any](func(*Options)) *Options { return new(Options) }

func newOfSameType[T any](*T) *T { return new(T) }

// numericOption returns the value of a numeric option. After v2.1.2, the client has atomic types for some.
func numericOption(field any) int64 {
	switch n := field.(type) {
	case interface{ Load() int32 }:
		return int64(n.Load())
	case interface{ Load() int64 }:
		return n.Load()
	case interface{ Load() time.Duration }:
		return int64(n.Load())
	}
	return reflect.ValueOf(field).Elem().Int()
}

// usesTLS returns the value of the option WithTls, which v2.1.2 does not have.
func usesTLS(config any) bool {
	field := reflect.ValueOf(config).Elem().FieldByName("UseTls")
	return field.Kind() == reflect.Bool && field.Bool()
}

// applyDefaults sets missing values to the client's defaults, and returns an error for values that the
// client would refuse.
func (s *settings) applyDefaults() error {
	const outOfRange, mostInterval = "option %s is %v, outside the range [%v, %v]", 65535 * time.Millisecond
	l := &s.limits
	for _, n := range []struct {
		name     string
		of       *int
		is, most int
	}{
		{"PullBatchSize", &l.MessagesPerPull, 32, 1024},
		{"ConsumeMessageBatchMaxSize", &l.MessagesPerCall, 1, 1024},
		{"ConsumeGoroutineNums", &l.MaxHandlers, 20, 100_000},
		{"PullThresholdForQueue", &l.MaxInFlightMessages, 1024, 65535},
		{"PullThresholdSizeForQueue", &l.MaxInFlightBytes, 512, 1024}, // MiB
		{"ConsumeConcurrentlyMaxSpan", &l.MaxOffsetSpan, 1000, 65535},
	} {
		if *n.of = cmp.Or(*n.of, n.is); *n.of < 1 || *n.of > n.most {
			return fmt.Errorf(outOfRange, n.name, *n.of, 1, n.most)
		}
	}
	l.MaxInFlightBytes <<= 20
	if l.MaxTries == -1 {
		if l.MaxTries = defaultMaxRetries; s.isOrdered {
			l.MaxTries = math.MaxInt32
		}
	}
	switch {
	case l.PullInterval < 0 || l.PullInterval > mostInterval:
		return fmt.Errorf(outOfRange, "PullInterval", l.PullInterval, 0, mostInterval)
	case s.strategy == nil:
		return errors.New("the queue allocation strategy is nil; pass one to consumer.WithStrategy, or leave that option out")
	}
	return nil
}

func startPosition(where consumer.ConsumeFromWhere, timestamp string) (pullloop.StartPosition, error) {
	switch where {
	case consumer.ConsumeFromLastOffset:
		return pullloop.StartPosition{Kind: pullloop.FromLastOffset}, nil
	case consumer.ConsumeFromFirstOffset:
		return pullloop.StartPosition{Kind: pullloop.FromFirstOffset}, nil
	case consumer.ConsumeFromTimestamp:
		at, err := time.Parse(timestampLayout, timestamp)
		if err != nil {
			return pullloop.StartPosition{}, fmt.Errorf("ConsumeTimestamp: %w", err)
		}
		return pullloop.StartPosition{Kind: pullloop.FromTimestamp, Timestamp: at}, nil
	}
	return pullloop.StartPosition{}, fmt.Errorf("unknown ConsumeFromWhere value %d", where)
}

// withNamespace returns the name of a group or a topic on the brokers.
func (s *settings) withNamespace(name string) string {
	if s.namespace == "" || name == "" || strings.HasPrefix(name, s.namespace+"%") {
		return name
	}
	return s.namespace + "%" + name
}

// withoutNamespace returns a topic as the client passes it to a limiter.
func withoutNamespace(topic string) string {
	name := topic[strings.LastIndexByte(topic, '%')+1:]
	if strings.HasPrefix(topic, remoting.RetryPrefix) {
		return remoting.RetryPrefix + name
	}
	return name
}
