// Package joblog records and checks the runs of jobs. All processes of a test append to the same
// log, and [Check] reports whether the shards of the jobs ran correctly.
package joblog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"
)

// Entry records that a run has started or ended.
type Entry struct {
	At      time.Time `json:"at"`
	End     bool      `json:"end,omitempty"`
	Job     string    `json:"job"`
	Item    int       `json:"item"`
	Fire    time.Time `json:"fire"`
	Token   int64     `json:"token"`
	Process string    `json:"process"`
	Color   string    `json:"color,omitempty"`
	Of      string    `json:"of,omitempty"`   // lane of the process; "" for the baseline
	Lane    string    `json:"lane,omitempty"` // lane of the request; "" for the baseline
	Cause   string    `json:"cause,omitempty"`
	Stopped bool      `json:"stopped,omitempty"` // its context had ended before the function returned
}

// Log collects entries. The zero value is ready to use; its methods may be called concurrently.
type Log struct {
	mu      sync.Mutex
	entries []Entry
}

// Add appends an entry.
func (l *Log) Add(e Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, e)
}

// Entries returns a copy of the entries, in the order in which they were added.
func (l *Log) Entries() []Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.entries)
}

// File appends entries to a file that several processes share. Each entry is a single write, so
// that lines are not mixed.
type File struct {
	mu sync.Mutex
	f  *os.File
}

// Open opens the file and creates it if necessary.
func Open(path string) (*File, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	return &File{f: f}, nil
}

// Add appends an entry.
func (f *File) Add(e Entry) error {
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	_, err = f.f.Write(append(line, '\n'))
	return err
}

// Close closes the file.
func (f *File) Close() error { return f.f.Close() }

// Read returns the entries that [File.Add] has written.
func Read(path string) (all []Entry, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	for dec := json.NewDecoder(f); ; {
		var e Entry
		if err := dec.Decode(&e); err == io.EOF {
			return all, nil
		} else if err != nil {
			return all, fmt.Errorf("%s, entry %d: %w", path, len(all)+1, err)
		}
		all = append(all, e)
	}
}

// Span is a period in which a colour was drained: from its certificate until it returned to
// service. If To is zero, the period has no end.
type Span struct {
	Color    string
	From, To time.Time
}

func (s Span) covers(e Entry) bool {
	return e.Color == s.Color && !e.At.Before(s.From) && (s.To.IsZero() || e.At.Before(s.To))
}

// Rules configure [Check].
type Rules struct {
	// Drained lists the periods in which no run may start on a colour.
	Drained []Span
	// Fires lists, by job, the trigger times for which each shard must have started.
	Fires map[string][]time.Time
	Items map[string]int // number of shards by job
	// Dead contains the time at which a process was killed. Its runs end at that time.
	Dead map[string]time.Time
	// Again allows a second start for a trigger time if the first one was on a dead process.
	Again bool
}

// Verdict contains the result of [Check].
type Verdict struct {
	Starts   int // runs that were started
	Fires    int // required runs: trigger times multiplied by shards
	Doubles  int // overlapping runs of a shard, or second starts for a trigger time
	Misses   int // required runs that were not started
	Drained  int // starts on a drained colour
	Tokens   int // tokens that were not greater than the previous one
	Strays   int // runs of the baseline in a process that is in a lane
	Problems []string
}

// OK reports whether the check found no problem.
func (v Verdict) OK() bool { return v.Doubles+v.Misses+v.Drained+v.Tokens+v.Strays == 0 }

// mostProblems limits the number of problems that are described in Problems.
const mostProblems = 20

func (v *Verdict) addProblem(count *int, format string, args ...any) {
	*count++
	if len(v.Problems) < mostProblems {
		v.Problems = append(v.Problems, fmt.Sprintf(format, args...))
	}
}

type key struct {
	job  string
	item int
}

// Check checks a log. The entries need not be sorted, but all processes must use the same clock.
func Check(entries []Entry, rules Rules) (v Verdict) {
	items := map[key][]Entry{}
	for _, e := range entries {
		k := key{e.Job, e.Item}
		items[k] = append(items[k], e)
	}
	for _, k := range slices.SortedFunc(maps.Keys(items), func(a, b key) int {
		return cmp.Or(cmp.Compare(a.job, b.job), cmp.Compare(a.item, b.item))
	}) {
		v.item(k, items[k], rules)
	}
	for job, fires := range rules.Fires {
		for i := range rules.Items[job] {
			v.missing(key{job, i}, fires, items[key{job, i}])
		}
	}
	return v
}

// item checks the runs of a single shard.
func (v *Verdict) item(k key, entries []Entry, rules Rules) {
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.At.Compare(b.At) })
	running := map[int64]Entry{} // by token
	begun := map[int64]Entry{}   // by trigger time
	var last int64
	for _, e := range entries {
		if e.End {
			delete(running, e.Token)
			continue
		}
		v.Starts++
		for token, other := range running {
			if died, dead := rules.Dead[other.Process]; dead && !died.After(e.At) {
				delete(running, token)
				continue
			}
			v.addProblem(&v.Doubles, "%s/%d: %s began at %s while %s was running since %s", k.job, k.item, e.Process, clock(e.At), other.Process, clock(other.At))
		}
		if first, again := begun[e.Fire.UnixNano()]; again {
			if _, dead := rules.Dead[first.Process]; !dead || !rules.Again {
				v.addProblem(&v.Doubles, "%s/%d: the fire of %s was begun by %s and by %s", k.job, k.item, clock(e.Fire), first.Process, e.Process)
			}
		}
		if e.Token <= last {
			v.addProblem(&v.Tokens, "%s/%d: token %d after %d", k.job, k.item, e.Token, last)
		}
		if e.Of != "" && e.Lane == "" {
			v.addProblem(&v.Strays, "%s/%d: began at %s on %s, which is in lane %s, for everybody", k.job, k.item, clock(e.At), e.Process, e.Of)
		}
		for _, s := range rules.Drained {
			if s.covers(e) {
				v.addProblem(&v.Drained, "%s/%d: began at %s on %s (%s), drained since %s", k.job, k.item, clock(e.At), e.Process, e.Color, clock(s.From))
			}
		}
		running[e.Token], begun[e.Fire.UnixNano()], last = e, e, max(last, e.Token)
	}
}

func (v *Verdict) missing(k key, fires []time.Time, entries []Entry) {
	begun := map[int64]bool{}
	for _, e := range entries {
		begun[e.Fire.UnixNano()] = true
	}
	for _, f := range fires {
		v.Fires++
		if !begun[f.UnixNano()] {
			v.addProblem(&v.Misses, "%s/%d: nobody began the fire of %s", k.job, k.item, clock(f))
		}
	}
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05.000") }
