package value

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// durationUnits contains additional names for the units of [time.ParseDuration], and days.
var durationUnits = map[string]struct {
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
			return 0, textNoUnit.NewError(Shorten(text), typed+"s", typed+"m")
		}
		number, after := rest[:end], strings.TrimSpace(rest[end:])
		end = strings.IndexFunc(after, func(r rune) bool { return !unicode.IsLetter(r) })
		if end < 0 {
			end = len(after)
		}
		name := after[:end]
		u, known := durationUnits[name]
		if !known && len(name) > 1 {
			u, known = durationUnits[strings.ToLower(name)]
		}
		if number == "" || name == "" {
			return 0, textNotDuration.NewError(Shorten(text), textWantDuration.New())
		}
		if !known {
			return 0, textUnknownUnit.NewError(Shorten(text), Shorten(name), textWantDuration.New())
		}
		part, err := time.ParseDuration(number + u.unit)
		if err != nil || part > (math.MaxInt64-sum)/u.times {
			return 0, textNotDuration.NewError(Shorten(text), textWantDuration.New())
		}
		sum, rest = sum+part*u.times, strings.TrimSpace(after[end:])
	}
	if typed == "" || typed == "-" {
		return 0, textNotDuration.NewError(Shorten(text), textWantDuration.New())
	}
	if negative {
		sum = -sum
	}
	return sum, nil
}

// timeLayouts are the unambiguous formats of a time. Without a zone, the time is in UTC. Names of zones
// are ambiguous, so the only ones are UTC and GMT.
var timeLayouts = func() []string {
	all := []string{time.RFC3339Nano}
	for _, local := range []string{
		"2006-1-2 15:4:5", "2006-1-2T15:4:5", "2006/1/2 15:4:5", "2006-1-2 15:4", "2006-1-2T15:4", "2006/1/2 15:4",
		"2/Jan/2006:15:4:5", "Mon, 2 Jan 2006 15:4:5", "20060102T150405",
	} {
		for _, zone := range []string{"", "Z07:00", " Z07:00", "Z0700", " Z0700", "Z07", " Z07", " UTC", " GMT", " -0700 MST"} {
			all = append(all, local+zone)
		}
	}
	return append(all, "2006-1-2", "2006/1/2", "2006.1.2", "2006.1.2 15:4:5", "2006年1月2日", "2006年1月2日 15:4", "2006年1月2日 15:4:5",
		"2006年1月2日15时4分5秒", "20060102", "20060102150405", "2 Jan 2006", "2-Jan-2006", "Jan 2, 2006", "2 January 2006", "January 2, 2006")
}()

// ambiguousDatePattern matches dates such as 01/02/2026, in which countries put day and month differently.
var ambiguousDatePattern = regexp.MustCompile(`^[0-9]{1,2}[-/.][0-9]{1,2}[-/.][0-9]{2,4}($|[ T,])`)

// Time parses a date or a time: as in RFC 3339, as logs, databases and HTTP write it, or as Unix
// time.
func Time(text string) (time.Time, error) { return new(Times).Parse(text) }

// Times parses many times that usually have the same format. The zero value is ready for use by one
// goroutine.
type Times struct{ lastLayoutIndex int } // index of the layout that is tried first

// Parse works like [Time].
func (p *Times) Parse(text string) (time.Time, error) {
	typed := strings.TrimSpace(text)
	if t, ok := parseUnixTime(typed); ok {
		if strings.HasPrefix(typed, "20") {
			if _, err := time.Parse("2006010215", typed); err == nil {
				return time.Time{}, textAmbiguousTime.NewError(Shorten(text), textWantTime.New())
			}
		}
		return t, nil
	}
	for i := range timeLayouts {
		at := (p.lastLayoutIndex + i) % len(timeLayouts)
		if t, err := time.Parse(timeLayouts[at], typed); err == nil {
			p.lastLayoutIndex = at
			return t, nil
		}
	}
	if ambiguousDatePattern.MatchString(typed) {
		return time.Time{}, textYearNotFirst.NewError(Shorten(text), textWantTime.New())
	}
	return time.Time{}, textNotTime.NewError(Shorten(text), textWantTime.New())
}

// parseUnixTime parses seconds, milliseconds, microseconds or nanoseconds since 1970. The number of
// digits shows the unit for all times from 2001 to 2262.
func parseUnixTime(text string) (time.Time, bool) {
	const secondDigits, nanoDigits = 10, 19
	whole, fraction, _ := strings.Cut(text, ".")
	if len(whole) < secondDigits || len(whole) > nanoDigits || (len(whole)-secondDigits)%3 != 0 || whole[0] == '0' || strings.Trim(whole+fraction, "0123456789") != "" {
		return time.Time{}, false
	}
	nanos, err := strconv.ParseInt((whole + fraction + "000000000")[:nanoDigits], 10, 64)
	return time.Unix(0, nanos).UTC(), err == nil
}
