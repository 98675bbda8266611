package job

import (
	"strings"
	"testing"
	"time"
)

func TestCron(t *testing.T) {
	const layout = "2006-01-02 15:04:05"
	for _, tt := range []struct {
		name, cron, after string
		want              []string // in the schedule's zone
	}{
		{"minutes", "CRON_TZ=UTC */5 * * * *", "2026-03-01 10:01:00", []string{"2026-03-01 10:05:00", "2026-03-01 10:10:00"}},
		{"seconds first", "CRON_TZ=UTC 30 */5 * * * *", "2026-03-01 10:01:00", []string{"2026-03-01 10:05:30"}},
		{"either day", "CRON_TZ=UTC 0 0 13 * 5", "2026-03-01 00:00:00", []string{"2026-03-06 00:00:00", "2026-03-13 00:00:00", "2026-03-20 00:00:00"}},
		{"sunday is 0", "CRON_TZ=UTC 0 0 * * 0", "2026-03-02 00:00:00", []string{"2026-03-08 00:00:00"}},
		{"last day", "CRON_TZ=UTC 0 12 L * *", "2026-02-01 00:00:00", []string{"2026-02-28 12:00:00", "2026-03-31 12:00:00"}},
		{"a zone", "CRON_TZ=Asia/Shanghai 0 2 * * *", "2026-03-01 03:00:00", []string{"2026-03-02 02:00:00"}},
		{"clocks put forward", "CRON_TZ=Europe/Berlin 30 2 * * *", "2026-03-28 03:00:00", []string{"2026-03-29 03:30:00", "2026-03-30 02:30:00"}},
		{"clocks put back", "CRON_TZ=Europe/Berlin 30 2 * * *", "2026-10-24 03:00:00", []string{"2026-10-25 02:30:00", "2026-10-26 02:30:00"}},
		{
			"clocks put back, every hour", "CRON_TZ=Europe/Berlin 30 * * * *", "2026-10-25 01:00:00",
			[]string{"2026-10-25 01:30:00", "2026-10-25 02:30:00", "2026-10-25 02:30:00", "2026-10-25 03:30:00"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := Cron(tt.cron)
			if s.err != nil {
				t.Fatal(s.err)
			}
			zone, _, _ := strings.Cut(strings.TrimPrefix(tt.cron, "CRON_TZ="), " ")
			l, err := time.LoadLocation(zone)
			if err != nil {
				t.Fatal(err)
			}
			at, err := time.ParseInLocation(layout, tt.after, l)
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range tt.want {
				at = s.Next(at)
				if got := at.In(l).Format(layout); got != want {
					t.Errorf("fires at %s, want %s", got, want)
				}
				if last := s.Last(at); !last.Equal(at) {
					t.Errorf("at %v the newest fire is that of %v", at, last)
				}
				if last := s.Last(at.Add(time.Second)); !last.Equal(at) {
					t.Errorf("a second after %v the newest fire is that of %v", at, last)
				}
			}
		})
	}
}

// TestScheduleTextContainsLocalZone checks that the text of a schedule contains the local time zone. Processes
// with different zones then have different definitions.
func TestScheduleTextContainsLocalZone(t *testing.T) {
	if s := Cron("0 2 * * *").String(); !strings.HasPrefix(s, "0 2 * * * ") {
		t.Errorf("schedule is %q, without a zone", s)
	}
	if s := Cron("CRON_TZ=UTC 0 2 * * *").String(); s != "CRON_TZ=UTC 0 2 * * *" {
		t.Errorf("schedule is %q", s)
	}
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	if got := zoneOffsets(berlin); got != "+01:00/+02:00" {
		t.Errorf("zone is %q", got)
	}
}

func TestEvery(t *testing.T) {
	s := Every(7 * time.Second)
	at := time.Unix(1_000_000_000, 5)
	next := s.Next(at)
	if next.Unix()%7 != 0 || next.Sub(at) > 7*time.Second || !next.After(at) {
		t.Errorf("after %v it fires at %v", at, next)
	}
	if last := s.Last(next); !last.Equal(next) {
		t.Errorf("at %v the newest fire is that of %v", next, last)
	}
	if last := s.Last(next.Add(-1)); !last.Equal(next.Add(-7 * time.Second)) {
		t.Errorf("just before %v the newest fire is that of %v", next, last)
	}
}

// TestLastAgreesWithNext checks that Last and Next return the same trigger times, also when clocks
// change.
func TestLastAgreesWithNext(t *testing.T) {
	days := []time.Time{time.Date(2026, 3, 28, 12, 0, 0, 0, time.UTC), time.Date(2026, 10, 24, 12, 0, 0, 0, time.UTC)}
	for _, text := range []string{"30 2 * * *", "15,45 1-4 * * *", "0 * * * *", "7 */2 * * *", "0 0 3 * * SUN"} {
		s := Cron("CRON_TZ=Europe/Berlin " + text)
		if s.err != nil {
			t.Fatal(s.err)
		}
		for _, day := range days {
			for at := day; at.Before(day.Add(36 * time.Hour)); at = at.Add(13*time.Minute + 500*time.Millisecond) {
				last := s.Last(at)
				if last.After(at) || !s.Next(last).After(at) || !s.Next(last.Add(-time.Second)).Equal(last) {
					t.Fatalf("%q: at %v the newest fire is that of %v, and the next after it %v", text, at, last, s.Next(last))
				}
			}
		}
	}
}
