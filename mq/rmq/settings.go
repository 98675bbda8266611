package rmq

import (
	"fmt"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

// Defaults and limits of the client's consumers.
const (
	defaultPullBatch = 32
	defaultHandlers  = 20
	defaultTries     = 16
	defaultThreshold = 1024
	timestampLayout  = "20060102150405" // in UTC, as the client interprets it
	defaultTimestamp = -30 * time.Minute
	mostMessages     = 1024
	mostThreshold    = 65535
	mostHandlers     = 100_000
	mostPullInterval = 65535 * time.Millisecond
	outOfRange       = "%s is %v, out of [%v, %v]"
)

// settings contains the client's options for a member that pulls messages itself.
type settings struct {
	from        pullloop.From
	batch       int
	handlers    int
	interval    time.Duration
	timeout     time.Duration
	tries       int
	unit        string
	limit       func(topic string)
	interceptor primitive.Interceptor // nil: none
	close       func()
}

// readSettings applies the options as the client does for a new consumer. Anything that the options
// start runs until close is called.
func readSettings(options []consumer.Option) (*settings, error) {
	set := newOf(consumer.WithConsumerModel(consumer.Clustering))
	set.MaxReconsumeTimes, set.ConsumeTimeout, set.PullThresholdForQueue = -1, DefaultConsumeTimeout, DefaultPullThreshold
	set.ConsumeTimestamp = time.Now().Add(defaultTimestamp).Format(timestampLayout)
	for _, o := range options {
		o(set)
	}
	s := &settings{
		handlers: set.ConsumeGoroutineNums, batch: int(set.PullBatchSize), interval: set.PullInterval, timeout: set.ConsumeTimeout,
		tries: int(set.MaxReconsumeTimes), unit: set.UnitName, interceptor: primitive.ChainInterceptors(set.Interceptors...),
		close: func() {},
	}
	if set.TraceDispatcher != nil {
		s.close = set.TraceDispatcher.Close
	}
	if set.Limiter != nil {
		s.limit = set.Limiter
	}
	threshold := int(set.PullThresholdForQueue)
	err := s.complete(&threshold)
	if err == nil {
		s.batch = min(s.batch, threshold)
		s.from, err = whereFrom(set.FromWhere, set.ConsumeTimestamp)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// complete sets missing values to their defaults, and returns an error for values that the client
// would refuse.
func (s *settings) complete(threshold *int) error {
	if s.tries == -1 {
		s.tries = defaultTries
	}
	for _, n := range []struct {
		name     string
		of       *int
		is, most int
	}{
		{"PullBatchSize", &s.batch, defaultPullBatch, mostMessages},
		{"ConsumeGoroutineNums", &s.handlers, defaultHandlers, mostHandlers},
		{"PullThresholdForQueue", threshold, defaultThreshold, mostThreshold},
	} {
		if *n.of == 0 {
			*n.of = n.is
		}
		if *n.of < 1 || *n.of > n.most {
			return fmt.Errorf(outOfRange, n.name, *n.of, 1, n.most)
		}
	}
	if s.interval < 0 || s.interval > mostPullInterval {
		return fmt.Errorf(outOfRange, "PullInterval", s.interval, 0, mostPullInterval)
	}
	return nil
}

func whereFrom(where consumer.ConsumeFromWhere, timestamp string) (pullloop.From, error) {
	switch where {
	case consumer.ConsumeFromLastOffset:
		return pullloop.From{Where: pullloop.FromLast}, nil
	case consumer.ConsumeFromFirstOffset:
		return pullloop.From{Where: pullloop.FromFirst}, nil
	case consumer.ConsumeFromTimestamp:
		at, err := time.Parse(timestampLayout, timestamp)
		if err != nil {
			return pullloop.From{}, fmt.Errorf("ConsumeTimestamp: %w", err)
		}
		return pullloop.From{Where: pullloop.FromTimestamp, At: at}, nil
	}
	return pullloop.From{}, fmt.Errorf("ConsumeFromWhere %d is not known", where)
}
