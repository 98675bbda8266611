package outcome

import (
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// busyProcess counts calls to 30 methods, second by second.
type busyProcess struct {
	Recorder
	release Release
	rand    *rand.Rand
	now     time.Time
}

func newBusyProcess(seed uint64, limit Limit) *busyProcess {
	return &busyProcess{release: Release{Channel: "c", IsMember: true, Limit: limit}, rand: rand.New(rand.NewPCG(seed, 52)), now: time.Unix(1_800_000_000+int64(seed)*7, 0)}
}

// reportAfter returns the texts of the report that follows some seconds of work.
func (p *busyProcess) reportAfter(seconds, rate int, pace time.Duration) (totals, history string) {
	for range seconds {
		p.now = p.now.Add(time.Second)
		p.Sample(p.now, []Release{p.release})
		for range rate {
			key := Key{Call, 1, "QueryOrderDetail" + strconv.Itoa(int(math.Pow(31, p.rand.Float64())))}
			p.Channel("c").CountRequest(&Request{Key: key, Seed: p.rand.Uint32(), HasFailed: p.rand.IntN(500) == 0, Took: time.Duration(15e6 * math.Exp(0.8*p.rand.NormFloat64()))})
		}
	}
	return p.Channel("c").TotalsText(p.now, 1<<26, 100), p.Channel("c").Text(p.now, pace)
}

func sumOfStreams(h History) []Interval {
	var all []Interval
	for _, s := range withoutDurations(h.Streams) {
		all = append(all, s.Intervals...)
	}
	return sumIntervals(all, SlotOf(h.CompleteUntil))
}

func TestReaderRebuildsTheWholeHistory(t *testing.T) {
	for seed := range uint64(soak.Pick(6, 300)) {
		limited, whole, r := newBusyProcess(seed, Limit{}), newBusyProcess(seed, Limit{}), rand.New(rand.NewPCG(seed, 1))
		pace, cuts := 11+r.IntN(110), 0
		var kept History
		for range 40 {
			limited.release.Limit = []Limit{{240, true}, {600, true}, {2500, false}, {MaxHistoryBytes, false}}[r.IntN(4)]
			limited.release.IsOut[1] = r.IntN(25) == 0
			whole.release.IsOut = limited.release.IsOut
			seconds, rate := 1+r.IntN(pace), r.IntN(3)*r.IntN(20)
			_, text := limited.reportAfter(seconds, rate, time.Duration(pace)*time.Second)
			_, wholeText := whole.reportAfter(seconds, rate, time.Duration(pace)*time.Second)
			got, err := Parse(text)
			want, wholeErr := Parse(wholeText)
			if got.Extend(kept); err != nil || wholeErr != nil || !reflect.DeepEqual(sumOfStreams(got), sumOfStreams(want)) {
				t.Fatalf("seed %d: %v, %v\ngot  %v\nwant %v", seed, err, wholeErr, sumOfStreams(got), sumOfStreams(want))
			}
			if kept = got; got.IsCut {
				cuts++
			}
		}
		if cuts == 0 {
			t.Errorf("seed %d: no report was cut", seed)
		}
	}
}

func TestLimitedReportDoesNotGrow(t *testing.T) {
	for _, tt := range []struct {
		limit Limit
		pace  time.Duration
		want  int
	}{
		{Limit{240, true}, 117 * time.Second, 240},
		{Limit{2500, false}, 117 * time.Second, 2500},
		{Limit{MaxHistoryBytes, false}, 11 * time.Second, 6000},
	} {
		p := newBusyProcess(1, tt.limit)
		for minute := range 60 {
			if totals, history := p.reportAfter(60, 30, tt.pace); len(totals+history) > tt.want || totals == "" {
				t.Fatalf("%+v, minute %d: got %d + %d bytes, want at most %d", tt.limit, minute, len(totals), len(history), tt.want)
			}
		}
	}
}
