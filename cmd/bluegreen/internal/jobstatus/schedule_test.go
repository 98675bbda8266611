package jobstatus

import "testing"

func TestScheduleNamesItsTimeZone(t *testing.T) {
	for text, want := range map[string]string{
		"0 * * * * * Z/Z":           "0 * * * * * (UTC)",
		"0 0 3 * * * +08:00/+08:00": "0 0 3 * * * (UTC+08:00)",
		"0 0 3 * * * Z/+01:00":      "0 0 3 * * * (UTC, in July UTC+01:00)",
		"every 5m0s":                "every 5m0s",
	} {
		if got := DescribeSchedule(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
