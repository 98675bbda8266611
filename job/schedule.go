package job

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/netresearch/go-cron"

	"github.com/bluegreen-go/bluegreen/internal/job/quartz"
)

// Schedule defines the trigger times of a job. They do not depend on when a process was started, so
// all processes compute the same times.
type Schedule struct {
	text        string
	nextTrigger func(time.Time) time.Time // first trigger time after the argument
	lastTrigger func(time.Time) time.Time // newest trigger time that is not after the argument
	err         error                     // returned by New
	warnOnce    *sync.Once                // of a schedule that Quartz reads differently; otherwise nil
}

// crontabSyntax is the usual syntax of crontab, with an optional field for seconds in front.
const crontabSyntax = cron.SecondOptional | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow |
	cron.Descriptor | cron.Extended | cron.DowOrDom

// Cron returns a schedule in crontab syntax: minute, hour, day of month, month and day of week,
// with seconds in front if there are six fields. If both day fields are restricted, the job runs on
// days that match either of them. Descriptors such as @hourly and @daily work too; use [Every]
// instead of @every.
//
// Sunday is 0 or 7, not 1 as in Quartz. [New] and [Check] log a warning for a day in digits that
// Quartz would read differently. L and W in the day of month work as in Quartz, and so does FRI#3.
// The last Friday of a month is FRI#L.
//
// Times are in the time zone of the process, unless the text begins with a zone, as in
// "CRON_TZ=Asia/Shanghai 0 2 * * *". When clocks go forward, a time that is skipped triggers
// later by that amount: 02:30 becomes 03:30. When clocks go back, a schedule with fixed hours
// triggers once; a schedule for every hour triggers in both hours.
//
// [New] returns an error if the text is invalid or never triggers.
func Cron(text string) Schedule {
	if strings.Contains(text, "@every") {
		return Schedule{text: text, err: fmt.Errorf("schedule %q: @every is not supported, because all processes need the same trigger times; "+
			"write an expression such as \"*/10 * * * *\", or pass job.Every to job.New", text)}
	}
	if advice := quartz.ExplainLastWeekday(text); advice != "" {
		return Schedule{text: text, err: fmt.Errorf("schedule %q: %s", text, advice)}
	}
	parser, err := cron.TryNewParser(crontabSyntax)
	if err != nil {
		return Schedule{text: text, err: err}
	}
	parsed, err := parser.Parse(text)
	if err != nil {
		return Schedule{text: text, err: fmt.Errorf("schedule %q: %w", text, err)}
	}
	spec, ok := parsed.(*cron.SpecSchedule)
	if !ok {
		return Schedule{text: text, err: fmt.Errorf("schedule %q has no fixed trigger times; use a cron expression", text)}
	}
	zoned := newZonedCron(spec)
	s := Schedule{text: text, nextTrigger: zoned.next, lastTrigger: zoned.last}
	if s.nextTrigger(time.Now()).IsZero() {
		s.err = fmt.Errorf("schedule %q never triggers", text)
	}
	if quartz.Warning(text) != "" {
		s.warnOnce = new(sync.Once)
	}
	if !strings.Contains(text, "TZ=") {
		s.text += " " + zoneOffsets(time.Local)
	}
	return s
}

// warnOfQuartz logs once that the schedule may have been copied from Quartz.
func (s Schedule) warnOfQuartz(log *slog.Logger) {
	if s.warnOnce != nil {
		s.warnOnce.Do(func() { log.Warn("bluegreen: "+quartz.Warning(s.text), "schedule", s.text) })
	}
}

// zoneOffsets returns the UTC offsets in winter and summer. They identify the local zone, which has no
// name.
func zoneOffsets(l *time.Location) string {
	const year = 2025
	return time.Date(year, time.January, 1, 0, 0, 0, 0, l).Format("Z07:00") + "/" + time.Date(year, time.July, 1, 0, 0, 0, 0, l).Format("Z07:00")
}

// Every returns a schedule that triggers at each multiple of d since 1970-01-01 00:00 UTC. d must
// be a whole number of seconds.
func Every(d time.Duration) Schedule {
	s := Schedule{text: "every " + d.String()}
	if d < time.Second || d%time.Second != 0 {
		s.err = errors.New("schedule " + s.text + ": the interval must be a positive whole number of seconds")
		return s
	}
	seconds := int64(d / time.Second)
	s.lastTrigger = func(t time.Time) time.Time { return time.Unix(t.Unix()/seconds*seconds, 0) }
	s.nextTrigger = func(t time.Time) time.Time { return s.lastTrigger(t).Add(d) }
	return s
}

// String returns the text of the schedule, with the local time zone if the text does not name one.
func (s Schedule) String() string { return s.text }

// Next returns the first trigger time after t, or the zero time if there is none.
func (s Schedule) Next(t time.Time) time.Time {
	if s.nextTrigger == nil {
		return time.Time{}
	}
	return s.nextTrigger(t)
}

// Last returns the newest trigger time that is not after t, or the zero time if there is none.
func (s Schedule) Last(t time.Time) time.Time {
	if s.lastTrigger == nil {
		return time.Time{}
	}
	return s.lastTrigger(t)
}
