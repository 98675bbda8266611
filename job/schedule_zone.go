package job

import (
	"time"

	"github.com/netresearch/go-cron"
)

// zonedCron applies a cron expression to the clock of a time zone. The library gets only times in UTC: it replaces
// the local zone with that of its argument, and it loses times that a change of the clock skips.
type zonedCron struct {
	spec cron.SpecSchedule // in UTC
	zone *time.Location
}

func newZonedCron(spec *cron.SpecSchedule) *zonedCron {
	c := &zonedCron{*spec, spec.Location}
	c.spec.Location = time.UTC
	return c
}

// wildcardHourBit is the bit that the library sets in a field that is a star.
const wildcardHourBit = 1 << 63

// clockSpan is a span of time in which the expression is compared with a clock that has a fixed offset from UTC.
type clockSpan struct {
	start, end time.Time // without end; zero: no limit
	offset     time.Duration
}

// spansAt returns the time between the changes of the clock before and after t, and the spans in it that can trigger.
func (c *zonedCron) spansAt(t time.Time) (whole clockSpan, spans []clockSpan) {
	whole.offset = c.offsetAt(t)
	if whole.start, whole.end = t.In(c.zone).ZoneBounds(); !whole.end.IsZero() && !whole.end.After(t) {
		whole.end = whole.end.Add(24 * time.Hour) // ZoneBounds may end a leap year after 365 days
	}
	before := c.offsetAt(whole.start.Add(-time.Second))
	switch jump := whole.offset - before; {
	case jump > 0: // the skipped times trigger as if the clock had not changed
		return whole, []clockSpan{whole, {whole.start, whole.start.Add(jump), before}}
	case jump < 0 && c.spec.Hour&wildcardHourBit == 0: // the repeated times have already triggered
		return whole, []clockSpan{{whole.start.Add(-jump), whole.end, whole.offset}}
	}
	return whole, []clockSpan{whole}
}

func (c *zonedCron) offsetAt(t time.Time) time.Duration {
	_, seconds := t.In(c.zone).Zone()
	return time.Duration(seconds) * time.Second
}

// next returns the first trigger time after t, or the zero time.
func (c *zonedCron) next(t time.Time) (first time.Time) {
	for from := t.Truncate(time.Second).Add(time.Second); first.IsZero(); {
		whole, spans := c.spansAt(from)
		for _, s := range spans {
			clock := c.spec.Next(laterTime(from, s.start).Add(s.offset - time.Second))
			if clock.IsZero() {
				return first
			}
			if at := clock.Add(-s.offset); (s.end.IsZero() || at.Before(s.end)) && (first.IsZero() || at.Before(first)) {
				first = at.In(t.Location())
			}
		}
		from = whole.end
	}
	return first
}

// last returns the newest trigger time that is not after t, or the zero time.
func (c *zonedCron) last(t time.Time) (newest time.Time) {
	for end := t.Truncate(time.Second).Add(time.Second); newest.IsZero() && !end.IsZero(); {
		whole, spans := c.spansAt(end.Add(-time.Second))
		for _, s := range spans {
			if s.end.IsZero() || end.Before(s.end) {
				s.end = end
			}
			clock := c.spec.Prev(s.end.Add(s.offset))
			if clock.IsZero() {
				return newest
			}
			if at := clock.Add(-s.offset); !at.Before(s.start) {
				newest = laterTime(newest, at.In(t.Location()))
			}
		}
		end = whole.start
	}
	return newest
}
