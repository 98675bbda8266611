package outcome

import (
	"encoding/base64"
	"fmt"
	"testing"
	"time"
)

// countingProcess is a member of a channel with a clock of its own.
type countingProcess struct {
	Recorder
	now       time.Time
	blueShare int
}

func newCountingProcess() *countingProcess {
	p := &countingProcess{now: time.Unix(1_800_000_000, 0), blueShare: 1}
	p.advance(0)
	return p
}

func (p *countingProcess) advance(d time.Duration) {
	p.now = p.now.Add(d)
	p.Sample(p.now, []Release{{Channel: "c", IsMember: true, Share: [colorCount]int{0, p.blueShare, 1}}})
}

func (p *countingProcess) handle(route string, times int) {
	for range times {
		p.Channel("c").CountRequest(&Request{Key: Key{Call, 1, ""}, Route: route, Took: time.Millisecond})
	}
}

func (p *countingProcess) text() string { return p.Channel("c").TotalsText(p.now, 1<<20, 9) }

func (p *countingProcess) parsed(t *testing.T) Totals {
	t.Helper()
	totals, err := ParseTotals(p.text())
	if err != nil {
		t.Fatal(err)
	}
	return totals
}

func TestCountsSettleAndMoveToEarlierSteps(t *testing.T) {
	p := newCountingProcess()
	p.handle("a", 1)
	p.blueShare++
	for _, n := range []int{10, 100, 1000} {
		p.advance(minReportInterval)
		p.handle("a", n)
	}
	p.Channel("c").CountRequest(&Request{Key: Key{Call, 1, "a"}, IsRetry: true, HasFailed: true})
	if got, want := p.parsed(t).Operations[0].Sum(Ended), (Tally{1, 10, 1100}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRunningRequestsBecomeLateAndStuck(t *testing.T) {
	for generations := 2; generations < 20; generations++ {
		p := newCountingProcess()
		running := p.Channel("c").Begin(Key{Message, 1, "a"})
		for range generations {
			p.advance(minReportInterval)
		}
		if o := p.parsed(t).Operations[0]; o.Late != 1 || o.Stuck != boolNumber(generations >= stuckGenerations) || p.Total() == 0 {
			t.Errorf("after %d intervals: got %+v and %d changes to report", generations, o, p.Total())
		}
		running.End()
		if o := p.parsed(t).Operations[0]; o.Late != 0 || o.Sum(BecameLate).All() != 1 {
			t.Errorf("ended after %d intervals: got %+v", generations, o)
		}
	}
}

func TestTotalsOfThirtyMethodsStaySmallForAnHour(t *testing.T) {
	p := newCountingProcess()
	for i := range 360 {
		for method := range 30 {
			p.handle(fmt.Sprintf("/shop.v1.Order/%02dQueryDetail", method), 10)
		}
		p.blueShare = 1 + i/60
		p.advance(minReportInterval)
	}
	if got := len(p.text()); got > 2000 {
		t.Errorf("got %d bytes, want at most 2,000", got)
	}
}

func TestTooManyNamesLoseNoRequest(t *testing.T) {
	p, sum := newCountingProcess(), Operation{}
	for i := range 2000 {
		p.handle(fmt.Sprintf("/%d/a-raw-path", i), 1)
		for kind := Answered; kind < markKindCount; kind++ {
			p.AddMark(new(MarkSet), Mark{kind, fmt.Sprint(i)})
		}
	}
	totals := p.parsed(t)
	for _, o := range totals.Operations {
		sum.Add(&o)
	}
	if n, size := sum.Sum(Ended).All(), len(p.text()); n != 2000 || !totals.IsTruncated || size > MaxHistoryBytes || len(p.marks.load().marks) > 256 {
		t.Errorf("got %d requests in %d bytes, truncated: %v; want 2,000, truncated", n, size, totals.IsTruncated)
	}
}

func FuzzParseTotals(f *testing.F) {
	p := newCountingProcess()
	p.handle("ab", 2)
	p.handle("ac", 1)
	p.fail("ac", 0, 2, nil)
	data, _ := base64.RawStdEncoding.DecodeString(p.text())
	for n := range len(data) + 1 {
		f.Add(data[:n])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if totals, err := ParseTotals(base64.RawStdEncoding.EncodeToString(data)); err == nil {
			if again, err := ParseTotals(totals.Text()); err != nil || len(again.Operations) != len(totals.Operations) {
				t.Fatalf("%+v is read again as %+v, %v", totals, again, err)
			}
		}
	})
}

func TestManyCausesHideNoPanic(t *testing.T) {
	p := newCountingProcess()
	for i := range 100 {
		p.Channel("c").CountRequest(&Request{Key: Key{Call, 1, "a"}, Seed: uint32(i), HasFailed: true, Cause: fmt.Sprint("class", i)})
	}
	p.Channel("c").CountRequest(&Request{Key: Key{Call, 1, "a"}, Seed: 100, HasFailed: true, Cause: Panic})
	o := p.parsed(t).Operations[0]
	panics, others := o.Of(Mark{FailedAs, Panic}).All(), o.Of(Mark{FailedAs, otherCause}).All()
	if all := o.Sum(FailedAs).All(); panics != 1 || others != 70 || all != 101 {
		t.Errorf("got %d panics and %d other causes of %d, want 1 and 70 of 101", panics, others, all)
	}
}

func TestMarksOfAllKindsFitIntoAReport(t *testing.T) {
	p := newCountingProcess()
	r := Request{Key: Key{Call, 1, "a"}}
	for kind := Answered; kind < markKindCount; kind++ {
		for i := range maxNames[kind] {
			p.AddMark(&r.Marks, Mark{kind, fmt.Sprint(i)})
		}
	}
	p.Channel("c").CountRequest(&r)
	if got := len(p.parsed(t).Operations[0].Marks); got < maxMarks-int(Answered) || got > maxMarks {
		t.Errorf("got %d marks, want about %d", got, maxMarks)
	}
}
