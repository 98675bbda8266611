package jobstatus

import (
	"regexp"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/job"
)

// Schedule is the schedule of a job as its processes see it. They may have another time zone than this process.
type Schedule struct {
	inUTC job.Schedule
	// The UTC offsets of their zone in January and in July. Both are 0 if the schedule does not depend on that zone.
	offsets [2]time.Duration
}

// ParseSchedule reverses [job.Schedule.String]. An invalid text gives a schedule without trigger times.
func ParseSchedule(text string) (s Schedule) {
	if interval, ok := strings.CutPrefix(text, "every "); ok {
		d, _ := time.ParseDuration(interval)
		return Schedule{inUTC: job.Every(d)}
	}
	if strings.Contains(text, "TZ=") {
		return Schedule{inUTC: job.Cron(text)}
	}
	end := strings.LastIndexByte(text, ' ')
	january, july, _ := strings.Cut(text[end+1:], "/")
	for i, offset := range [2]string{january, july} {
		t, err := time.Parse("Z07:00", offset)
		if err != nil {
			return Schedule{}
		}
		_, seconds := t.Zone()
		s.offsets[i] = time.Duration(seconds) * time.Second
	}
	s.inUTC = job.Cron("CRON_TZ=UTC " + text[:max(0, end)])
	return s
}

// zoneSuffix matches the UTC offsets in January and July, with which the text of a schedule ends.
var zoneSuffix = regexp.MustCompile(` (?:Z|([+-]\d\d:\d\d))/(?:Z|([+-]\d\d:\d\d))$`)

// DescribeSchedule returns the result of [job.Schedule.String] with its time zone in words.
func DescribeSchedule(text string) string {
	m := zoneSuffix.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	zone := "UTC" + m[1]
	if m[2] != m[1] {
		zone += ", in July UTC" + m[2]
	}
	return strings.TrimSuffix(text, m[0]) + " (" + zone + ")"
}

// Next returns the first trigger time after t, or the zero time. It ignores summer time.
func (s Schedule) Next(t time.Time) time.Time { return s.nextAt(t, s.offsets[0]) }

func (s Schedule) nextAt(t time.Time, offset time.Duration) time.Time {
	next := s.inUTC.Next(t.Add(offset))
	if next.IsZero() {
		return next
	}
	return next.Add(-offset)
}

// latestNext is like Next, but its result is never too early. The days on which the clocks change are unknown.
func (s Schedule) latestNext(t time.Time) time.Time {
	low, high := min(s.offsets[0], s.offsets[1]), max(s.offsets[0], s.offsets[1])
	inWinter, inSummer := s.nextAt(t, low), s.nextAt(t, high)
	if inWinter.Equal(inSummer) {
		return inWinter
	}
	return inSummer.Add(high - low) // the clocks may go back in between
}
