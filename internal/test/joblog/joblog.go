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
	At          time.Time `json:"at"`
	IsEnd       bool      `json:"end,omitempty"`
	Job         string    `json:"job"`
	Shard       int       `json:"item"`
	TriggerTime time.Time `json:"fire"`
	Token       int64     `json:"token"`
	Process     string    `json:"process"`
	Color       string    `json:"color,omitempty"`
	ProcessLane string    `json:"of,omitempty"`   // lane of the process; "" for the baseline
	Lane        string    `json:"lane,omitempty"` // lane of the request; "" for the baseline
	Cause       string    `json:"cause,omitempty"`
	WasCanceled bool      `json:"stopped,omitempty"` // its context had ended before the function returned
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
	// DrainedSpans lists the periods in which no run may start on a colour.
	DrainedSpans []Span
	// TriggerTimes lists, by job, the trigger times for which each shard must have started.
	TriggerTimes map[string][]time.Time
	ShardCounts  map[string]int // number of shards by job
	// KillTimes contains the time at which a process was killed. Its runs end at that time.
	KillTimes map[string]time.Time
	// AllowRerunAfterKill allows a second start for a trigger time if the first one was on a dead process.
	AllowRerunAfterKill bool
}

// Verdict contains the result of [Check].
type Verdict struct {
	Starts             int // runs that were started
	RequiredRuns       int // required runs: trigger times multiplied by shards
	DuplicateRuns      int // overlapping runs of a shard, or second starts for a trigger time
	MissedRuns         int // required runs that were not started
	DrainedStarts      int // starts on a drained colour
	StaleTokens        int // tokens that were not greater than the previous one
	BaselineRunsInLane int // runs of the baseline in a process that is in a lane
	Problems           []string
}

// OK reports whether the check found no problem.
func (v Verdict) OK() bool {
	return v.DuplicateRuns+v.MissedRuns+v.DrainedStarts+v.StaleTokens+v.BaselineRunsInLane == 0
}

// maxProblems limits the number of problems that are described in Problems.
const maxProblems = 20

func (v *Verdict) addProblem(count *int, format string, args ...any) {
	*count++
	if len(v.Problems) < maxProblems {
		v.Problems = append(v.Problems, fmt.Sprintf(format, args...))
	}
}

type shardKey struct {
	job   string
	shard int
}

// Check checks a log. The entries need not be sorted, but all processes must use the same clock.
func Check(entries []Entry, rules Rules) (v Verdict) {
	items := map[shardKey][]Entry{}
	for _, e := range entries {
		k := shardKey{e.Job, e.Shard}
		items[k] = append(items[k], e)
	}
	for _, k := range slices.SortedFunc(maps.Keys(items), func(a, b shardKey) int {
		return cmp.Or(cmp.Compare(a.job, b.job), cmp.Compare(a.shard, b.shard))
	}) {
		v.checkShard(k, items[k], rules)
	}
	for job, fires := range rules.TriggerTimes {
		for i := range rules.ShardCounts[job] {
			v.checkMissedRuns(shardKey{job, i}, fires, items[shardKey{job, i}])
		}
	}
	return v
}

// checkShard checks the runs of a single shard.
func (v *Verdict) checkShard(k shardKey, entries []Entry, rules Rules) {
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.At.Compare(b.At) })
	running := map[int64]Entry{} // by token
	begun := map[int64]Entry{}   // by trigger time
	var last int64
	for _, e := range entries {
		if e.IsEnd {
			delete(running, e.Token)
			continue
		}
		v.Starts++
		for token, other := range running {
			if died, dead := rules.KillTimes[other.Process]; dead && !died.After(e.At) {
				delete(running, token)
				continue
			}
			v.addProblem(&v.DuplicateRuns, "%s/%d: %s began at %s while %s was running since %s", k.job, k.shard, e.Process, formatTime(e.At), other.Process, formatTime(other.At))
		}
		if first, again := begun[e.TriggerTime.UnixNano()]; again {
			if _, dead := rules.KillTimes[first.Process]; !dead || !rules.AllowRerunAfterKill {
				v.addProblem(&v.DuplicateRuns, "%s/%d: the run for trigger time %s was started by both %s and %s", k.job, k.shard, formatTime(e.TriggerTime), first.Process, e.Process)
			}
		}
		if e.Token <= last {
			v.addProblem(&v.StaleTokens, "%s/%d: fencing token %d follows token %d", k.job, k.shard, e.Token, last)
		}
		if e.ProcessLane != "" && e.Lane == "" {
			v.addProblem(&v.BaselineRunsInLane, "%s/%d: a baseline run started at %s on process %s, which is in lane %s", k.job, k.shard, formatTime(e.At), e.Process, e.ProcessLane)
		}
		for _, s := range rules.DrainedSpans {
			if s.covers(e) {
				v.addProblem(&v.DrainedStarts, "%s/%d: began at %s on %s (%s), drained since %s", k.job, k.shard, formatTime(e.At), e.Process, e.Color, formatTime(s.From))
			}
		}
		running[e.Token], begun[e.TriggerTime.UnixNano()], last = e, e, max(last, e.Token)
	}
}

func (v *Verdict) checkMissedRuns(k shardKey, fires []time.Time, entries []Entry) {
	begun := map[int64]bool{}
	for _, e := range entries {
		begun[e.TriggerTime.UnixNano()] = true
	}
	for _, f := range fires {
		v.RequiredRuns++
		if !begun[f.UnixNano()] {
			v.addProblem(&v.MissedRuns, "%s/%d: no process started the run for trigger time %s", k.job, k.shard, formatTime(f))
		}
	}
}

func formatTime(t time.Time) string { return t.UTC().Format("15:04:05.000") }
