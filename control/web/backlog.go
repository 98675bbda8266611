package web

import (
	"maps"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// backlog is the number of messages that wait for each colour of a service.
type backlog struct {
	at    time.Time // when the brokers were asked
	waits sdk.PerColor[float64]
}

// backlogs contains the last known backlog of each service that has messages for each colour. It is
// immutable; nil means that the panel has no source.
type backlogs map[string]backlog

// update returns the backlogs after a result of the brokers. If the result has a problem, services
// that are missing in it keep their last known backlog.
func (b backlogs) update(f fact[[]Subscription]) backlogs {
	if !f.connected {
		return nil
	}
	next := backlogs{}
	for i := range f.value {
		s := &f.value[i]
		if s.State != Coloured && s.State != Closing {
			continue // the base group has the messages of both colours
		}
		sum := next[s.Service].waits
		sum.Blue += float64(s.Blue.Backlog)
		sum.Green += float64(s.Green.Backlog)
		next[s.Service] = backlog{f.at, sum}
	}
	if f.problem == "" && f.known {
		return next
	}
	all := maps.Clone(b)
	if all == nil {
		all = backlogs{}
	}
	maps.Copy(all, next)
	return all
}

// of returns the sum for some services. at is the time of the oldest value; it is zero if none is
// known.
func (b backlogs) of(services ...string) (sum backlog) {
	sum.waits = sdk.Both(math.NaN())
	for _, name := range services {
		one, known := b[name]
		switch {
		case !known:
			continue
		case sum.at.IsZero():
			sum = one
			continue
		case one.at.Before(sum.at):
			sum.at = one.at
		}
		sum.waits.Blue += one.waits.Blue
		sum.waits.Green += one.waits.Green
	}
	return sum
}
