package joblog

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func at(second int) time.Time { return time.Unix(int64(second), 0) }

func run(process, color string, from, to int, fire, token int64) []Entry {
	e := Entry{At: at(from), Job: "a", Fire: time.Unix(fire, 0), Token: token, Process: process, Color: color}
	end := e
	end.At, end.End = at(to), true
	return []Entry{e, end}
}

// of sets the lane of the process and of the request in all entries.
func of(process, lane string, entries []Entry) []Entry {
	for i := range entries {
		entries[i].Of, entries[i].Lane = process, lane
	}
	return entries
}

func TestCheck(t *testing.T) {
	rules := Rules{
		Fires: map[string][]time.Time{"a": {at(0), at(10)}}, Items: map[string]int{"a": 1},
		Drained: []Span{{Color: "blue", From: at(20), To: at(30)}},
	}
	good := append(run("p", "blue", 0, 5, 0, 1), run("q", "green", 10, 12, 10, 2)...)
	for _, tt := range []struct {
		name    string
		entries []Entry
		rules   Rules
		want    Verdict
	}{
		{"good", good, rules, Verdict{Starts: 2, Fires: 2}},
		{"missed", good[:2], rules, Verdict{Starts: 1, Fires: 2, Misses: 1}},
		{"two at once", append(run("p", "blue", 0, 11, 0, 1), good[2:]...), rules, Verdict{Starts: 2, Fires: 2, Doubles: 1}},
		{"one fire twice", append(run("q", "green", 13, 14, 10, 3), good...), rules, Verdict{Starts: 3, Fires: 2, Doubles: 1}},
		{"old token", append(run("p", "blue", 0, 5, 0, 1), run("q", "green", 10, 12, 10, 1)...), rules, Verdict{Starts: 2, Fires: 2, Tokens: 1}},
		{"drained", append(run("p", "blue", 25, 26, 25, 3), good...), rules, Verdict{Starts: 3, Fires: 2, Drained: 1}},
		{"in a lane", append(of("f", "f", run("p", "", 25, 26, 25, 3)), good...), rules, Verdict{Starts: 3, Fires: 2}},
		{"everybody's in a lane's process", append(of("f", "", run("p", "", 25, 26, 25, 3)), good...), rules, Verdict{Starts: 3, Fires: 2, Strays: 1}},
		{"let in again", append(run("p", "blue", 30, 31, 30, 3), good...), rules, Verdict{Starts: 3, Fires: 2}},
		{
			"killed", append(run("p", "blue", 0, 5, 0, 1)[:1], run("q", "green", 10, 12, 10, 2)...),
			Rules{Dead: map[string]time.Time{"p": at(3)}},
			Verdict{Starts: 2},
		},
		{
			"killed and begun again", append(run("p", "blue", 0, 5, 0, 1)[:1], run("q", "green", 10, 12, 0, 2)...),
			Rules{Dead: map[string]time.Time{"p": at(3)}, Again: true},
			Verdict{Starts: 2},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := Check(tt.entries, tt.rules)
			if bad := got.Doubles + got.Misses + got.Drained + got.Tokens + got.Strays; bad != len(got.Problems) {
				t.Errorf("%d problems in words: %q", len(got.Problems), got.Problems)
			}
			got.Problems = nil
			if got.Starts != tt.want.Starts || got.Fires != tt.want.Fires || got.Doubles != tt.want.Doubles ||
				got.Misses != tt.want.Misses || got.Drained != tt.want.Drained || got.Tokens != tt.want.Tokens || got.Strays != tt.want.Strays {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	want := run("p", "blue", 0, 5, 0, 1)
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
		if !got[i].At.Equal(want[i].At) || got[i].End != want[i].End || got[i].Token != want[i].Token {
			t.Errorf("entry %d is %+v, want %+v", i, got[i], want[i])
		}
	}
}
