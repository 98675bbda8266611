package handover

import (
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/mq"
)

// DefaultSettle is the default of [WithSettle].
const DefaultSettle = 5 * time.Second

// Option configures [New].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

type config struct {
	timeout, pollInterval, sendGracePeriod time.Duration
	emit                                   func(Event)
	isDryRun, ignoresDeadLetters           bool
	discardsBacklog                        bool
	goneBrokers                            []string
}

func newConfig(opts []Option) config {
	c := config{timeout: 2 * time.Minute, pollInterval: 500 * time.Millisecond, sendGracePeriod: DefaultSettle, emit: func(Event) {}}
	for _, o := range opts {
		o.apply(&c)
	}
	return c
}

// WithTimeout sets the timeout of each wait. The default is 2 minutes.
func WithTimeout(d time.Duration) Option { return optionFunc(func(c *config) { c.timeout = d }) }

// WithPoll sets the pause between two checks during a wait. The default is 500 ms.
func WithPoll(d time.Duration) Option { return optionFunc(func(c *config) { c.pollInterval = d }) }

// WithSettle sets the maximum time that a message may take from the producer to the broker,
// including the producer's retries. The default is [DefaultSettle].
func WithSettle(d time.Duration) Option { return optionFunc(func(c *config) { c.sendGracePeriod = d }) }

// WithGoneBrokers declares that brokers will not return. The steps do not wait for them and record
// this in the history. If such a broker does return, messages of retired groups on it are lost.
func WithGoneBrokers(names ...string) Option {
	return optionFunc(func(c *config) { c.goneBrokers = append(c.goneBrokers, names...) })
}

// WithoutDeadLetterCheck lets groups end although they have dead letters, see [ErrDeadLetters].
func WithoutDeadLetterCheck() Option {
	return optionFunc(func(c *config) { c.ignoresDeadLetters = true })
}

// WithDiscardedBacklog lets [Handover.Retire] end the subscriptions that have no consumer any more, whatever their
// coloured groups contain. A later consumer of the base group does not get these messages.
func WithDiscardedBacklog() Option {
	return optionFunc(func(c *config) { c.discardsBacklog = true })
}

// WithoutWaiting makes each step check its conditions once instead of waiting for them. The step
// reports the blockers as [Waiting] and continues. Use it for rehearsals in which nothing is
// written.
func WithoutWaiting() Option {
	return optionFunc(func(c *config) { c.isDryRun, c.sendGracePeriod = true, 0 })
}

// WithObserver sets a function that receives the events of each step. The goroutine that runs the
// step calls it.
func WithObserver(f func(Event)) Option { return optionFunc(func(c *config) { c.emit = f }) }

// Event is a [Published], [Waiting] or [Kept]. String returns it as one line of text.
type Event interface {
	fmt.Stringer
	event()
}

// Published reports a new revision of the history.
type Published struct{ Epoch, Revision int64 }

// Waiting reports a check during a wait, with the current blockers.
type Waiting struct {
	What  string
	Holds []Hold
	Err   error // why the check failed
}

// Kept reports that the brokers refuse to delete the groups of an ended lane. The operator has to
// delete them.
type Kept struct {
	Lane string
	Err  error
}

// String implements [Event].
func (k Kept) String() string {
	return fmt.Sprintf("the consumer groups of lane %s are empty; delete them on the brokers: %v", k.Lane, k.Err)
}

// String implements [Event].
func (p Published) String() string {
	return fmt.Sprintf("published revision %d of the migration history, epoch %d", p.Revision, p.Epoch)
}

// String implements [Event].
func (w Waiting) String() string {
	if w.Err != nil {
		return fmt.Sprintf("waiting for %s: %v", w.What, w.Err)
	}
	return fmt.Sprintf("waiting for %s; blockers: %d", w.What, len(w.Holds))
}

func (Published) event() {}
func (Kept) event()      {}
func (Waiting) event()   {}

// isPermanent reports whether waiting cannot resolve the error.
func isPermanent(err error) bool {
	return errors.Is(err, ErrTarget) || errors.Is(err, ErrNotPrepared) || errors.Is(err, ErrDeadLetters) || errors.Is(err, mq.ErrHistory)
}
