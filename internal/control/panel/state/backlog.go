package state

import (
	"maps"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Backlog is the number of messages that wait for each colour of a service.
type Backlog struct {
	MeasuredAt time.Time // when the brokers were asked
	Messages   sdk.PerColor[float64]
}

// Backlogs contains the last known backlog of each service that has messages for each colour. It is
// immutable; nil means that the panel has no source.
type Backlogs map[string]Backlog

// withBrokerResult returns the backlogs after a result of the brokers. If the result has a problem, services
// that are missing in it keep their last known backlog.
func (b Backlogs) withBrokerResult(f Result[[]Subscription]) Backlogs {
	if !f.IsConnected {
		return nil
	}
	next := Backlogs{}
	for i := range f.Value {
		s := &f.Value[i]
		if s.State != SubscriptionColoured && s.State != SubscriptionClosing {
			continue // the base group has the messages of both colours
		}
		sum := next[s.Service].Messages
		sum.Blue += float64(s.Blue.Backlog)
		sum.Green += float64(s.Green.Backlog)
		next[s.Service] = Backlog{f.ReadAt, sum}
	}
	if f.Problem == nil && f.HasData {
		return next
	}
	all := maps.Clone(b)
	if all == nil {
		all = Backlogs{}
	}
	maps.Copy(all, next)
	return all
}

// Sum returns the sum for some services. Its At is the time of the oldest value; it is zero if none is
// known.
func (b Backlogs) Sum(services ...string) (sum Backlog) {
	sum.Messages = sdk.Both(math.NaN())
	for _, name := range services {
		one, known := b[name]
		switch {
		case !known:
			continue
		case sum.MeasuredAt.IsZero():
			sum = one
			continue
		case one.MeasuredAt.Before(sum.MeasuredAt):
			sum.MeasuredAt = one.MeasuredAt
		}
		sum.Messages.Blue += one.Messages.Blue
		sum.Messages.Green += one.Messages.Green
	}
	return sum
}
