package progress

import (
	"math/rand/v2"
	"testing"
	"time"
)

func at(state State, next, end int64) Offsets {
	return Offsets{Position{State: state, Next: next}, end}
}

// follow returns the figures after reads that cover 40 s.
func follow(read func(i int64) []Offsets) (last Topic) {
	var b Backlog
	for i := range int64(9) {
		all := read(i)
		for id := range all {
			all[id].Queue.ID = id
		}
		last = b.Add(time.Unix(0, 0).Add(time.Duration(i)*ReadInterval), all)
	}
	return last
}

func TestBacklogComparesOfferedAndTakenMessages(t *testing.T) {
	for name, c := range map[string]struct {
		read func(i int64) []Offsets
		want Topic
	}{
		"idle":                  {func(int64) []Offsets { return []Offsets{at(Reading, 7, 7)} }, Topic{}},
		"a filter excludes all": {func(i int64) []Offsets { return []Offsets{at(CaughtUp, 0, 50*i)} }, Topic{Offered: 10}},
		"another member":        {func(i int64) []Offsets { return []Offsets{at(Elsewhere, 0, 50*i)} }, Topic{Offered: 10}},
		"a standing backlog":    {func(i int64) []Offsets { return []Offsets{at(Busy, 50*i, 900+50*i)} }, Topic{Offered: 10}},
		"one burst":             {func(i int64) []Offsets { return []Offsets{at(Busy, 49*i, 50*i+i/7*200)} }, Topic{Offered: 20}},
		"a long call":           {func(int64) []Offsets { return []Offsets{at(Busy, 1, 7)} }, Topic{}},
		"a pause":               {func(i int64) []Offsets { return []Offsets{at(Reading, i/5*7, 7)} }, Topic{Pause: 20}},
		"it takes half": {
			func(i int64) []Offsets { return []Offsets{at(Busy, 25*i, 50*i)} },
			Topic{Offered: 10, BehindFor: 40, Growth: 17, Shortfall: 5},
		},
		"one of two queues stalls": {
			func(i int64) []Offsets { return []Offsets{at(Reading, 0, 7), at(CaughtUp, 50*i, 50*i)} },
			Topic{Offered: 10, Stalled: 1, StalledFor: 40, NewestStall: 40},
		},
		"the group gets nothing": {
			func(i int64) []Offsets { return []Offsets{at(Shared, 0, 50*i)} },
			Topic{Offered: 10, BehindFor: 40, Growth: 35, GroupShortfall: 10, UnreadFor: 35},
		},
		"queues take turns": {func(i int64) (all []Offsets) {
			for id := range int64(6) {
				all = append(all, at(Reading, (i+id)/6, 99))
			}
			return all
		}, Topic{}},
	} {
		if got := follow(c.read); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestMovingQueuesAreNoDelay(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		got := follow(func(i int64) (all []Offsets) {
			for id := range int64(4) {
				all = append(all, at([]State{Elsewhere, Reading, Busy}[r.IntN(3)], 50*i, 1000*id+50*i))
			}
			return all
		})
		if want := (Topic{Offered: 40}); got != want {
			t.Fatalf("seed %d: got %+v, want %+v", seed, got, want)
		}
	}
}
