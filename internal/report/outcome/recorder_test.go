package outcome

import (
	"fmt"
	"math/bits"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

const blue, green Color = 1, 2

// process is a recorder with one release and a clock.
type process struct {
	Recorder
	now     time.Time
	release Release
	seed    uint32
}

func newProcess() *process {
	p := &process{now: time.Unix(1_800_000_003, 0), release: Release{Channel: "shop", ID: "r1", IsMember: true}}
	p.ReceivedRequests.Add(1)
	p.advanceAndSample(0)
	return p
}

func (p *process) advanceAndSample(d time.Duration) {
	p.now = p.now.Add(d)
	p.Sample(p.now, []Release{p.release})
}

func (p *process) count(k Key, hasFailed bool, took time.Duration) {
	p.seed++
	p.Channel("shop").Count(k, p.seed, hasFailed, took)
}

func (p *process) history(t interface{ Fatal(...any) }) History {
	h, err := Parse(p.Channel("shop").Text(p.now, time.Second))
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func total(h History, matches func(Key) bool) (c Counts) {
	for _, s := range h.Streams {
		for _, in := range s.Intervals {
			if matches == nil || matches(s.Key) {
				c.Add(in.Counts)
			}
		}
	}
	return c
}

// TestHistoryCountsNeverDecrease: counts only grow, however long the release takes, however many operations it
// has and wherever the clock jumps. The intervals are aligned, and few.
func TestHistoryCountsNeverDecrease(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		p, want := newProcess(), Counts{}
		operations := rapid.SampledFrom([]int{1, 5, 100}).Draw(t, "operations")
		for range rapid.IntRange(1, 150).Draw(t, "samples") {
			hasFailed := rapid.Bool().Draw(t, "fails")
			p.count(Key{Call, blue, fmt.Sprint(rapid.IntRange(1, operations).Draw(t, "name"))}, hasFailed, time.Millisecond)
			if want.Ended++; hasFailed {
				want.Failed++
			}
			p.advanceAndSample(time.Duration(rapid.SampledFrom([]int{0, 1, 1, 4, 7, 60, 4000, -30}).Draw(t, "seconds")) * time.Second)
		}
		h := p.history(t)
		if got := total(h, nil); got.Ended != want.Ended || got.Failed != want.Failed || got.Latencies.Total() != want.Ended-want.Failed {
			t.Fatalf("got %+v, want %+v", got, want)
		}
		for _, s := range h.Streams {
			for _, in := range s.Intervals {
				if length := in.To - in.From; bits.OnesCount64(uint64(length)) != 1 || in.From%length != 0 {
					t.Fatalf("%s has the interval from %d to %d", s.Name, in.From, in.To)
				}
			}
		}
	})
}

func TestEncodedHistoryIsSmall(t *testing.T) {
	for operations, most := range map[int]int{1: 2 << 10, 300: MaxHistoryBytes} {
		p := newProcess()
		for second := range 3600 / 20 {
			for n := range operations * 20 {
				p.count(Key{Call, blue, fmt.Sprint("Method", n%operations)}, n%97 == 0, time.Duration(10+(n*7+second)%90)*time.Millisecond)
			}
			p.advanceAndSample(20 * time.Second)
		}
		if got := len(p.Channel("shop").Text(p.now, time.Second)); got > most {
			t.Errorf("an hour of %d operations: got %d bytes, want %d at most", operations, got, most)
		}
		if got := total(p.history(t), nil).Ended; got != int64(operations)*3600 {
			t.Errorf("an hour of %d operations: got %d requests", operations, got)
		}
	}
}

// TestManyChannelsFitIntoAReport: a gateway counts its requests in every active channel.
func TestManyChannelsFitIntoAReport(t *testing.T) {
	r, now := &Recorder{}, time.Unix(1_800_000_000, 0)
	var releases []Release
	for i := range 32 {
		releases = append(releases, Release{Channel: fmt.Sprint(i)})
	}
	for range 720 {
		r.Sample(now, releases)
		for _, c := range r.all() {
			for bin := 30; bin < 80; bin += 7 {
				c.Count(Key{Entry, Color(1 + bin%2), ""}, 0, false, BinUpperBound(bin))
			}
		}
		now = now.Add(SlotLength)
	}
	size := 0
	for _, c := range r.all() {
		text := c.Text(now, time.Second)
		if h, err := Parse(text); err != nil || total(h, nil).Ended != 720*8 {
			t.Fatalf("got %+v, %v; want all requests", total(h, nil), err)
		}
		size += len(text)
	}
	if size > MaxAllHistoriesBytes {
		t.Errorf("got %d bytes, want %d at most", size, MaxAllHistoriesBytes)
	}
}

func TestRepeatedFailuresOfOneRequestCountOnce(t *testing.T) {
	p := newProcess()
	for range 3 {
		p.Channel("shop").Count(Key{Call, blue, "Charge"}, 7, true, Untimed)
		p.Channel("shop").Count(Key{Attempt, blue, "stock"}, 7, true, Untimed)
	}
	p.Channel("shop").Count(Key{Call, blue, "Charge"}, 8, true, Untimed)
	if got := total(p.history(t), nil); got.Ended != 3 || got.Failed != 3 {
		t.Errorf("got %+v, want one failure for each stream and request", got)
	}
}

func TestCountsResetWhenColorReopens(t *testing.T) {
	p := newProcess()
	p.count(Key{Entry, blue, ""}, true, Untimed)
	p.count(Key{Entry, green, ""}, false, time.Second)
	p.release.IsOut[blue] = true
	p.advanceAndSample(time.Minute)
	if got := total(p.history(t), nil); got.Failed != 1 {
		t.Errorf("while blue is out: got %+v, want its failure", got)
	}
	p.release.IsOut[blue] = false
	p.advanceAndSample(time.Second)
	opened := SlotOf(p.now)
	p.advanceAndSample(time.Hour)
	for range 40 {
		p.count(Key{Entry, blue, ""}, false, time.Second)
		p.advanceAndSample(time.Second)
	}
	h := p.history(t)
	got := total(h, func(k Key) bool { return k.Color == blue })
	if got.Ended != 40 || got.Failed != 0 || got.Latencies.Total() != 10 || h.ReopenedSlot != [colorCount]Slot{blue: opened} {
		t.Errorf("got %+v, opened %v; want 40 requests, and the durations after the cold start", got, h.ReopenedSlot)
	}
	if got := total(h, func(k Key) bool { return k.Color == green }); got.Latencies.Total() != 1 {
		t.Errorf("green: got %+v", got)
	}
	p.release.ID = "r2"
	if p.advanceAndSample(time.Second); len(p.history(t).Streams) > 0 {
		t.Errorf("in the next release: got %+v", p.history(t))
	}
}

func TestCountConcurrentSafe(t *testing.T) {
	p := newProcess()
	var wg sync.WaitGroup
	for worker := range uint32(4) {
		wg.Go(func() {
			for i := range uint32(1000) {
				p.Channel("shop").Count(Key{Call, blue, fmt.Sprint(i % 80)}, worker<<16|i, i%2 == 0, time.Millisecond)
			}
		})
	}
	for range 50 {
		p.advanceAndSample(time.Second)
	}
	wg.Wait()
	if got := total(p.history(t), nil); got.Ended != 4000 || got.Failed != 2000 {
		t.Errorf("got %d requests and %d failures, want 4000 and 2000", got.Ended, got.Failed)
	}
}

func TestCountDoesNotAllocate(t *testing.T) {
	p := newProcess()
	for i := range 2 * maxOperations {
		p.count(Key{Call, blue, fmt.Sprint(i)}, false, time.Millisecond)
	}
	if got := testing.AllocsPerRun(100, func() {
		p.count(Key{Call, blue, "1"}, false, time.Millisecond)
		p.count(Key{Call, blue, "beyond the limit"}, true, Untimed)
	}); got != 0 {
		t.Errorf("got %g allocations, want 0", got)
	}
}
