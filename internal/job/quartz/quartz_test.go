package quartz

import (
	"strings"
	"testing"
)

func TestWarningHasBothReadings(t *testing.T) {
	for schedule, want := range map[string]string{
		"0 0 11 ? * 5":                       "5 means FRI here, but THU in Quartz",
		"CRON_TZ=Asia/Shanghai 0 0 11 ? * 1": "1 means MON here, but SUN in Quartz",
		"0 0 11 ? * 2-6 Z/Z":                 "2-6 means TUE-SAT here, but MON-FRI in Quartz",
		"0 0 11 ? * MON,7":                   "MON,7 means MON,SUN here, but MON,SAT in Quartz",
		"0 0 11 ? * 6#3":                     "6#3 means SAT#3 here, but FRI#3 in Quartz",
		"0 0 11 ? * 2/2":                     "2/2 means TUE/2 here, but MON/2 in Quartz",

		"0 0 11 ? * THU": "", "0 0 11 ? * FRI#3": "", "0 0 11 ? * */2": "", "0 0 11 ? * 1-7": "", "0 0 11 ? * 0": "",
		"0 0 11 * * 5": "", "0 11 ? * 5 Z/Z": "", "0 0 11 5 * ?": "", "@daily": "", "": "",
	} {
		if got := Warning(schedule); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", schedule, got, want)
		}
	}
}

func TestExplainLastWeekday(t *testing.T) {
	for schedule, want := range map[string]string{"0 15 10 ? * 6L": "write FRI#L", "0 15 10 ? * monL": "write MON#L", "0 15 10 L * ?": "", "0 15 10 ? * FRI#L": ""} {
		if got := ExplainLastWeekday(schedule); !strings.HasSuffix(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", schedule, got, want)
		}
	}
}
