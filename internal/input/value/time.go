package value

import (
	"math"
	"strings"
	"time"
	"unicode"
)

const wantDuration = "a duration such as 30s, 5m or 1h30m"

// units contains additional names for the units of [time.ParseDuration], and days.
var units = map[string]struct {
	unit  string
	times time.Duration
}{
	"ns": {"ns", 1}, "us": {"us", 1}, "µs": {"us", 1}, "μs": {"us", 1}, "ms": {"ms", 1}, "s": {"s", 1}, "m": {"m", 1}, "h": {"h", 1}, "d": {"h", 24},
	"millis": {"ms", 1}, "millisecond": {"ms", 1}, "milliseconds": {"ms", 1},
	"sec": {"s", 1}, "secs": {"s", 1}, "second": {"s", 1}, "seconds": {"s", 1}, "秒": {"s", 1},
	"min": {"m", 1}, "mins": {"m", 1}, "minute": {"m", 1}, "minutes": {"m", 1}, "分钟": {"m", 1},
	"hr": {"h", 1}, "hrs": {"h", 1}, "hour": {"h", 1}, "hours": {"h", 1}, "小时": {"h", 1},
	"day": {"h", 24}, "days": {"h", 24}, "天": {"h", 24},
}

// Duration parses a duration. In addition to the format of [time.ParseDuration], it accepts other
// names of the units, days of 24 hours, and spaces around numbers and units, as in "1 hour 30
// min".
func Duration(text string) (time.Duration, error) {
	typed := strings.TrimSpace(text)
	if d, err := time.ParseDuration(typed); err == nil {
		return d, nil
	}
	rest, negative := strings.CutPrefix(typed, "-")
	sum := time.Duration(0)
	for rest != "" {
		end := strings.IndexFunc(rest, func(r rune) bool { return (r < '0' || r > '9') && r != '.' })
		if end < 0 {
			return 0, &Error{Value: text, Cause: "has no unit", Want: typed + "s or " + typed + "m"}
		}
		number, after := rest[:end], strings.TrimSpace(rest[end:])
		end = strings.IndexFunc(after, func(r rune) bool { return !unicode.IsLetter(r) })
		if end < 0 {
			end = len(after)
		}
		name := after[:end]
		u, known := units[name]
		if !known && len(name) > 1 {
			u, known = units[strings.ToLower(name)]
		}
		if number == "" || name == "" {
			return 0, &Error{Value: text, Cause: "is not a duration", Want: wantDuration}
		}
		if !known {
			return 0, &Error{Value: text, Cause: "has an unknown unit " + quote(name), Want: wantDuration}
		}
		part, err := time.ParseDuration(number + u.unit)
		if err != nil || part > (math.MaxInt64-sum)/u.times {
			return 0, &Error{Value: text, Cause: "is not a duration", Want: wantDuration}
		}
		sum, rest = sum+part*u.times, strings.TrimSpace(after[end:])
	}
	if typed == "" || typed == "-" {
		return 0, &Error{Value: text, Cause: "is not a duration", Want: wantDuration}
	}
	if negative {
		sum = -sum
	}
	return sum, nil
}

// layouts are the unambiguous formats of a time. Without a zone, the time is in UTC.
var layouts = []string{
	time.RFC3339Nano, "2006-1-2T15:4:5.999999999Z07:00", "2006-1-2 15:4:5.999999999Z07:00", "2006-1-2 15:4:5.999999999 Z07:00",
	"2006-1-2T15:4:5.999999999", "2006-1-2 15:4:5.999999999", "2006-1-2 15:4", "2006-1-2", "2006/1/2", "2006/1/2 15:4", "2006/1/2 15:4:5",
}

// Time parses a date or a time, as in RFC 3339 or with a space between date and time.
func Time(text string) (time.Time, error) {
	typed := strings.TrimSpace(text)
	for _, layout := range layouts {
		if t, err := time.Parse(layout, typed); err == nil {
			return t, nil
		}
	}
	return time.Time{}, &Error{Value: text, Cause: "is not a time", Want: "a day such as 2026-12-24, or a time such as 2026-12-24T08:00:00Z"}
}
