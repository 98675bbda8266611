package job

import (
	"archive/zip"
	"fmt"
	"log/slog"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// plainSchedule is a cron expression and the same as a condition on the clock.
type plainSchedule struct {
	text    string
	matches func(clock time.Time) bool
}

func isClockAt(c time.Time, hour, minute int) bool { return c.Minute() == minute && c.Hour() == hour }

var plainSchedules = []plainSchedule{
	{"0,45 0-3,23 * * *", func(c time.Time) bool { return c.Minute()%45 == 0 && (c.Hour() <= 3 || c.Hour() == 23) }},
	{"0 0 * * *", func(c time.Time) bool { return isClockAt(c, 0, 0) }},
	{"15 2 * * *", func(c time.Time) bool { return isClockAt(c, 2, 15) }},
	{"30 23 * * SAT", func(c time.Time) bool { return isClockAt(c, 23, 30) && c.Weekday() == time.Saturday }},
	{"30 0 L * *", func(c time.Time) bool { return isClockAt(c, 0, 30) && c.AddDate(0, 0, 1).Day() == 1 }},
	{"7 */2 * * *", func(c time.Time) bool { return c.Minute() == 7 && c.Hour()%2 == 0 }},
	{"10,45 * * * *", func(c time.Time) bool { return c.Minute() == 10 || c.Minute() == 45 }},
}

// readClock returns what the clock of a zone shows, as a time in UTC.
func readClock(at time.Time, zone *time.Location) time.Time {
	_, offset := at.In(zone).Zone()
	return at.UTC().Add(time.Duration(offset) * time.Second)
}

// triggers reads the clock once a minute, and returns the trigger times after from and before to.
func (p plainSchedule) triggers(zone *time.Location, from, to time.Time) (all []time.Time) {
	isHourly, highest := strings.Fields(p.text)[1] == "*", readClock(from, zone)
	var skipped []time.Time // each of the next minutes makes up for one
	for at := from.Add(time.Minute); at.Before(to); at = at.Add(time.Minute) {
		clock := readClock(at, zone)
		for c := highest.Add(time.Minute); c.Before(clock); c = c.Add(time.Minute) {
			skipped = append(skipped, c)
		}
		if p.matches(clock) && (isHourly || clock.After(highest)) || len(skipped) > 0 && p.matches(skipped[0]) {
			all = append(all, at)
		}
		highest, skipped = laterTime(highest, clock), skipped[min(1, len(skipped)):]
	}
	return all
}

// zoneYear has the days of a year on which the clock of a zone changes, and its last day.
type zoneYear struct {
	zone *time.Location
	days []time.Time
}

// allZones returns the zones of the Go distribution. Of those with the same clock all year, it keeps one.
func allZones(t *testing.T, year int) (all []zoneYear) {
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib/time/zoneinfo.zip"))
	if err != nil {
		t.Skipf("this distribution of Go has no list of zones: %v", err)
	}
	defer archive.Close()
	seen := map[string]bool{}
	for _, file := range archive.File {
		z := zoneYear{days: []time.Time{time.Date(year, 12, 31, 0, 0, 0, 0, time.UTC)}}
		if z.zone, err = time.LoadLocation(file.Name); err != nil {
			t.Fatal(err)
		}
		key := fmt.Sprint(readClock(z.days[0], z.zone))
		for day := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() == year; day = day.AddDate(0, 0, 1) {
			if length := readClock(day.AddDate(0, 0, 1), z.zone).Sub(readClock(day, z.zone)); length != 24*time.Hour {
				_, change := day.In(z.zone).ZoneBounds()
				z.days, key = append(z.days, day), fmt.Sprint(key, change.Unix(), length)
			}
		}
		if !seen[key] {
			all, seen[key] = append(all, z), true
		}
	}
	return all
}

func TestCronAgreesWithTheClockOfEveryZone(t *testing.T) {
	tier.Slow(t)
	// Samoa skipped a whole day in 2011. 2040 is a leap year beyond the tables of the zone files.
	var zones []zoneYear
	for _, year := range soak.Pick([]int{2027}, []int{2011, 2027, 2040}) {
		zones = append(zones, allZones(t, year)...)
	}
	for _, z := range zones {
		for _, p := range plainSchedules {
			for _, day := range z.days {
				compareWithClock(t, p, z.zone, day.AddDate(0, 0, -1), day.AddDate(0, 0, 2))
			}
		}
	}
}

func TestRareScheduleCrossesChangesOfTheClock(t *testing.T) {
	s, at := Cron("CRON_TZ=America/Santiago 0 0 29 2 *"), time.Date(2042, 7, 1, 0, 0, 0, 0, time.UTC)
	if got, want := fmt.Sprint(s.Last(at), s.Next(at)), "2040-02-29 03:00:00 +0000 UTC 2044-02-29 03:00:00 +0000 UTC"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := s.Next(s.Last(at)); !got.Equal(s.Next(at)) {
		t.Errorf("got %v across the end of a leap year, want %v", got, s.Next(at))
	}
}

func compareWithClock(t *testing.T, p plainSchedule, zone *time.Location, from, to time.Time) {
	t.Helper()
	s, want := Cron("CRON_TZ="+zone.String()+" "+p.text), slices.Concat([]time.Time{from}, p.triggers(zone, from, to), []time.Time{to})
	for i := 1; i < len(want); i++ {
		before, after := want[i-1], want[i]
		for _, at := range []time.Time{before, before.Add(after.Sub(before) / 2), after.Add(-time.Nanosecond)} {
			last, next := s.Last(at), s.Next(at)
			if !laterTime(last, from).Equal(before) || !slices.MinFunc([]time.Time{next, to}, time.Time.Compare).Equal(after) {
				t.Fatalf("%s at %v: got the trigger times %v and %v, want %v and %v", s, at, last, next, before, after)
			}
		}
	}
}

// Claims store their times in UTC, whatever the zone of the process is.
func TestLocalScheduleIgnoresTheZoneOfItsArgument(t *testing.T) {
	s, at := Cron("0 2 * * *"), time.Date(2027, 2, 1, 12, 0, 0, 0, time.Local).In(time.FixedZone("elsewhere", 5*3600+60))
	if last, next := s.Last(at), s.Next(at); !last.Equal(at.Add(-10*time.Hour)) || !next.Equal(at.Add(14*time.Hour)) {
		t.Errorf("got %v and %v, want 02:00 in the local zone", last.Local(), next.Local())
	}
}

// The only process of a job is down for the days around a change of the clock.
func TestMisfirePoliciesInEveryZone(t *testing.T) {
	tier.Slow(t)
	for _, z := range allZones(t, 2027) {
		for _, day := range z.days[min(1, len(z.days)-1):] {
			for _, policy := range []MisfirePolicy{RunNewest, RunAll, SkipMissed} {
				synctest.Test(t, func(t *testing.T) { runAfterOutage(t, z.zone, day, policy) })
			}
		}
	}
}

func runAfterOutage(t *testing.T, zone *time.Location, day time.Time, policy MisfirePolicy) {
	p := plainSchedules[0]
	s, due := Cron("CRON_TZ="+zone.String()+" "+p.text), p.triggers(zone, day.AddDate(0, 0, -1), day.AddDate(0, 0, 2))
	w, last := newTestService(t), len(due)-1
	w.options = []sdk.Option{sdk.WithLogger(slog.New(slog.DiscardHandler))}
	w.setRunDuration(0)
	missed := 0
	for i, at := range []time.Time{due[0], due[last]} {
		time.Sleep(time.Until(at) - 2*time.Minute)
		process := w.start(fmt.Sprint("b", i), sdk.Blue, s, 1, WithMisfirePolicy(policy), WithStartingDeadline(96*time.Hour))
		time.Sleep(2*time.Minute + 5*time.Second)
		missed += int(process.job.Status().Counts.Missed)
		w.stop(process)
	}
	var got []time.Time
	for _, run := range w.startedRuns(time.Time{}) {
		got = append(got, run.TriggerTime)
	}
	want := map[MisfirePolicy][]time.Time{RunAll: due, RunNewest: {due[0], due[last-1], due[last]}, SkipMissed: {due[0], due[last]}}[policy]
	if !slices.EqualFunc(got, want, time.Time.Equal) || missed != len(due)-len(want) {
		t.Fatalf("%s, %s: got the runs %v and %d missed, want %v and %d", s, policy, got, missed, want, len(due)-len(want))
	}
}
