package versionset

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// Option configures [New].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

type config struct {
	timeout, pollInterval, firstReportDelay time.Duration
	emitEvent                               func(store.Event)
	unitRecords                             line.Notes
	dryRun                                  bool
}

func newConfig(s *store.Store, opts []Option) config {
	c := config{unitRecords: unitRecordStore{s}, timeout: 2 * time.Minute, pollInterval: 500 * time.Millisecond, firstReportDelay: -1, emitEvent: func(store.Event) {}}
	for _, o := range opts {
		o.apply(&c)
	}
	return c
}

// WithTimeout limits the wait for all processes to follow. The default is 2 minutes.
func WithTimeout(d time.Duration) Option { return optionFunc(func(c *config) { c.timeout = d }) }

// WithPoll sets the interval between two checks during a wait. The default is 500 ms.
func WithPoll(d time.Duration) Option { return optionFunc(func(c *config) { c.pollInterval = d }) }

// WithSettle sets how long a process may take to send its first report. The default is the upper
// limit of the random delay before reports, plus 2 s.
func WithSettle(d time.Duration) Option {
	return optionFunc(func(c *config) { c.firstReportDelay = d })
}

// WithoutWaiting replaces each wait of a step by one check. The step emits the blockers as an
// event and continues. Use it for a rehearsal, in which nothing is written.
func WithoutWaiting() Option {
	return optionFunc(func(c *config) { c.dryRun, c.firstReportDelay = true, 0 })
}

// WithNotes sets where processes store the notes about their units. The default is the backend of
// the lines. See [line.WithNotes].
func WithNotes(notes line.Notes) Option { return optionFunc(func(c *config) { c.unitRecords = notes }) }

// unitRecordStore stores the notes in the backend of a store.
type unitRecordStore struct{ *store.Store }

// Publish implements [line.Notes].
func (b unitRecordStore) Publish(ctx context.Context, dataID, content, old string) error {
	return b.Replace(ctx, dataID, content, old)
}

// WithObserver sets a function that receives the events of waits. The goroutine of the operation
// calls it.
func WithObserver(f func(store.Event)) Option { return optionFunc(func(c *config) { c.emitEvent = f }) }
