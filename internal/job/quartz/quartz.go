// Package quartz finds cron schedules that Quartz, XXL-JOB and ElasticJob would run on other days. They count the
// days of the week from 1 for Sunday, and crontab counts from 0.
package quartz

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var dayNames = []string{"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"}

// dayNumber matches a day in digits. A number after / or # is a count.
var dayNumber = regexp.MustCompile(`(^|[,-])\d+`)

// Days is the day of the week of a schedule as it is written, and with the names of both readings.
type Days struct{ Written, Here, InQuartz string }

// Warning returns the days of both readings and the remedy. It returns "" if the schedule has no [AmbiguousDays].
func Warning(schedule string) string {
	d := AmbiguousDays(schedule)
	if d == (Days{}) {
		return ""
	}
	return fmt.Sprintf("the day of the week %s means %s here, but %s in Quartz and XXL-JOB; write the name of the day that you mean", d.Written, d.Here, d.InQuartz)
}

// AmbiguousDays returns the zero value if Quartz would read the schedule in the same way, or would refuse it. Text
// after the six fields is ignored.
func AmbiguousDays(schedule string) Days {
	fields := strings.Fields(schedule)
	if len(fields) > 0 && strings.Contains(fields[0], "TZ=") {
		fields = fields[1:]
	}
	const dayOfMonth, dayOfWeek = 3, 5
	if len(fields) <= dayOfWeek || fields[dayOfMonth] != "?" { // Quartz needs that sign next to a day of the week
		return Days{}
	}
	days := fields[dayOfWeek]
	here, _ := withNames(days, 0)
	there, isValid := withNames(days, 1)
	if !isValid || here == there || slices.Contains([]string{"1-7", "1-7/1", "1/1", "1,2,3,4,5,6,7"}, days) {
		return Days{}
	}
	return Days{days, here, there}
}

// withNames replaces the numbers of days by their names. sunday is the lowest valid number.
func withNames(days string, sunday int) (text string, isValid bool) {
	isValid = true
	text = dayNumber.ReplaceAllStringFunc(days, func(match string) string {
		digits := strings.TrimLeft(match, ",-")
		n, err := strconv.Atoi(digits)
		if err != nil || n < sunday || n >= len(dayNames) {
			isValid = false
			return match
		}
		return strings.TrimSuffix(match, digits) + dayNames[n-sunday]
	})
	return text, isValid
}

// lastWeekday matches Quartz's form for the last such day of a month, at the end of a schedule.
var lastWeekday = regexp.MustCompile(`(?i)\s(([1-7]|SUN|MON|TUE|WED|THU|FRI|SAT)L)\s*$`)

// ExplainLastWeekday says how to write a day such as 6L in crontab. It returns "" if the schedule has none.
func ExplainLastWeekday(schedule string) string {
	match := lastWeekday.FindStringSubmatch(schedule)
	if match == nil {
		return ""
	}
	day, _ := withNames(strings.ToUpper(match[2]), 1)
	return fmt.Sprintf("%s is the syntax of Quartz; for the last %s of the month, write %[2]s#L", match[1], day)
}
