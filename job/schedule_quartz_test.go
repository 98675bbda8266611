package job

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestScheduleFromQuartzKeepsItsDayAndWarnsOnce(t *testing.T) {
	var log strings.Builder
	s := Cron("0 0 11 ? * 5")
	for _, schedule := range []Schedule{s, s, Cron("0 0 11 ? * THU"), Cron("0 11 * * 5")} {
		schedule.warnOfQuartz(slog.New(slog.NewTextHandler(&log, nil)))
	}
	if day := s.Next(time.Now()).Weekday(); day != time.Friday || strings.Count(log.String(), "\n") != 1 || !strings.Contains(log.String(), "FRI here, but THU in Quartz") {
		t.Errorf("got %v and the log %q, want Friday and one warning with both days", day, log.String())
	}
}

func TestLastWeekdayOfQuartzNamesAScheduleThatWorks(t *testing.T) {
	if err := Cron("0 15 10 ? * 6L").err; err == nil || !strings.Contains(err.Error(), "write FRI#L") {
		t.Errorf("got %v, want the advice FRI#L", err)
	}
	got := Cron("TZ=UTC 0 15 10 ? * FRI#L").Next(time.Date(2026, time.May, 1, 0, 0, 0, 0, time.UTC))
	if want := time.Date(2026, time.May, 29, 10, 15, 0, 0, time.UTC); !got.Equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
