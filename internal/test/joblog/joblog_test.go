package joblog

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func atSecond(second int) time.Time { return time.Unix(int64(second), 0) }

func newRunEntries(process, color string, from, to int, fire, token int64) []Entry {
	e := Entry{At: atSecond(from), Job: "a", TriggerTime: time.Unix(fire, 0), Token: token, Process: process, Color: color}
	end := e
	end.At, end.IsEnd = atSecond(to), true
	return []Entry{e, end}
}

// withLanes sets the lane of the process and of the request in all entries.
func withLanes(process, lane string, entries []Entry) []Entry {
	for i := range entries {
		entries[i].ProcessLane, entries[i].Lane = process, lane
	}
	return entries
}

func TestCheck(t *testing.T) {
	rules := Rules{
		TriggerTimes: map[string][]time.Time{"a": {atSecond(0), atSecond(10)}}, ShardCounts: map[string]int{"a": 1},
		DrainedSpans: []Span{{Color: "blue", From: atSecond(20), To: atSecond(30)}},
	}
	good := append(newRunEntries("p", "blue", 0, 5, 0, 1), newRunEntries("q", "green", 10, 12, 10, 2)...)
	for _, tt := range []struct {
		name    string
		entries []Entry
		rules   Rules
		want    Verdict
	}{
		{"good", good, rules, Verdict{Starts: 2, RequiredRuns: 2}},
		{"missed", good[:2], rules, Verdict{Starts: 1, RequiredRuns: 2, MissedRuns: 1}},
		{"two at once", append(newRunEntries("p", "blue", 0, 11, 0, 1), good[2:]...), rules, Verdict{Starts: 2, RequiredRuns: 2, DuplicateRuns: 1}},
		{"one fire twice", append(newRunEntries("q", "green", 13, 14, 10, 3), good...), rules, Verdict{Starts: 3, RequiredRuns: 2, DuplicateRuns: 1}},
		{"old token", append(newRunEntries("p", "blue", 0, 5, 0, 1), newRunEntries("q", "green", 10, 12, 10, 1)...), rules, Verdict{Starts: 2, RequiredRuns: 2, StaleTokens: 1}},
		{"drained", append(newRunEntries("p", "blue", 25, 26, 25, 3), good...), rules, Verdict{Starts: 3, RequiredRuns: 2, DrainedStarts: 1}},
		{"in a lane", append(withLanes("f", "f", newRunEntries("p", "", 25, 26, 25, 3)), good...), rules, Verdict{Starts: 3, RequiredRuns: 2}},
		{"everybody's in a lane's process", append(withLanes("f", "", newRunEntries("p", "", 25, 26, 25, 3)), good...), rules, Verdict{Starts: 3, RequiredRuns: 2, BaselineRunsInLane: 1}},
		{"let in again", append(newRunEntries("p", "blue", 30, 31, 30, 3), good...), rules, Verdict{Starts: 3, RequiredRuns: 2}},
		{
			"killed", append(newRunEntries("p", "blue", 0, 5, 0, 1)[:1], newRunEntries("q", "green", 10, 12, 10, 2)...),
			Rules{KillTimes: map[string]time.Time{"p": atSecond(3)}},
			Verdict{Starts: 2},
		},
		{
			"killed and begun again", append(newRunEntries("p", "blue", 0, 5, 0, 1)[:1], newRunEntries("q", "green", 10, 12, 0, 2)...),
			Rules{KillTimes: map[string]time.Time{"p": atSecond(3)}, AllowRerunAfterKill: true},
			Verdict{Starts: 2},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := Check(tt.entries, tt.rules)
			if bad := got.DuplicateRuns + got.MissedRuns + got.DrainedStarts + got.StaleTokens + got.BaselineRunsInLane; bad != len(got.Problems) {
				t.Errorf("%d problems in words: %q", len(got.Problems), got.Problems)
			}
			got.Problems = nil
			if got.Starts != tt.want.Starts || got.RequiredRuns != tt.want.RequiredRuns || got.DuplicateRuns != tt.want.DuplicateRuns ||
				got.MissedRuns != tt.want.MissedRuns || got.DrainedStarts != tt.want.DrainedStarts || got.StaleTokens != tt.want.StaleTokens || got.BaselineRunsInLane != tt.want.BaselineRunsInLane {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	want := newRunEntries("p", "blue", 0, 5, 0, 1)
	for _, e := range want { // a separate File for each entry, as in two processes
		f, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Add(e); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	got, err := Read(path)
	if err != nil || len(got) != len(want) {
		t.Fatalf("read %v, %v", got, err)
	}
	for i := range got {
		if !got[i].At.Equal(want[i].At) || got[i].IsEnd != want[i].IsEnd || got[i].Token != want[i].Token {
			t.Errorf("entry %d is %+v, want %+v", i, got[i], want[i])
		}
	}
}
