package outcome

import (
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
)

// fail counts failed requests of a route, with the seeds from first on. traceOf may be nil.
func (p *countingProcess) fail(route string, first, times int, traceOf func(int) Trace) {
	for i := first; i < first+times; i++ {
		r := Request{Key: Key{Call, 1, ""}, Route: route, Seed: uint32(i), HasFailed: true, Code: "500", Err: errors.New("cannot reach postgres://ann:hunter2@db")}
		if traceOf != nil {
			r.Trace = traceOf(i)
		}
		p.Channel("c").CountRequest(&r)
	}
}

func (p *countingProcess) keepLog() *strings.Builder {
	var log strings.Builder
	p.Logger.Store(slog.New(slog.NewTextHandler(&log, nil)))
	return &log
}

func TestOnlyTheLogHasTheErrorOfAnExample(t *testing.T) {
	p := newCountingProcess()
	log := p.keepLog()
	p.fail("a", 0, 100, nil)
	sets := p.parsed(t).Examples
	if len(sets) != 1 || sets[0].Name != "a" || sets[0].Result.Name != "500" || sets[0].Count != 100 || len(sets[0].Examples) != MaxExamples {
		t.Fatalf("got %+v, want three examples of 100 failures", sets)
	}
	for _, e := range sets[0].Examples {
		if want := fmt.Sprintf(`log_id=%s channel=c release="" operation=a status=500 error="cannot reach postgres://db"`, e.Trace); strings.Count(log.String(), want) != 1 {
			t.Errorf("got the log\n%swant one line with %s", log, want)
		}
	}
	if got := strings.Count(log.String(), "\n"); got != 8 {
		t.Errorf("got %d lines, want those of the failures 1, 2, 3, 6, 12, 24, 48 and 96", got)
	}
	if data, _ := base64.RawStdEncoding.DecodeString(p.text()); strings.Contains(string(data), "reach") {
		t.Errorf("the report has the error: %q", data)
	}
}

func TestExamplesAreSampledAndFromThePresentStep(t *testing.T) {
	p := newCountingProcess()
	oneIn100 := func(i int) Trace {
		if i%100 == 99 {
			return Trace{[16]byte{byte(i / 100)}, Sampled}
		}
		return Trace{[16]byte{255}, Unsampled}
	}
	p.fail("a", 0, 1000, oneIn100)
	p.blueShare++
	p.advance(0)
	p.fail("a", 1000, 350, oneIn100)
	var got []byte
	for _, e := range p.parsed(t).Examples[0].Examples {
		got = append(got, e.Trace.ID[0])
	}
	if !slices.Equal(got, []byte{12, 11, 10}) {
		t.Errorf("got the traces %v, want the last three sampled ones", got)
	}
}

func TestAnOutageKeepsTheLimitsOfLogAndReport(t *testing.T) {
	for _, limit := range []Limit{{Bytes: 2500}, {Bytes: 240, IsBrief: true}} {
		p := newCountingProcess()
		log := p.keepLog()
		const intervals = 20
		for i := range intervals {
			p.now = p.now.Add(minReportInterval)
			p.Sample(p.now, []Release{{Channel: "c", IsMember: true, Limit: limit}})
			for route := range 300 {
				p.fail(fmt.Sprint("/shop.Stock/Reserve", route), i*300+route, 1, nil)
			}
		}
		if got, most := len(p.text()), max(limit.Bytes*3/4, minTotalsBytes); got > most || len(p.parsed(t).Examples) == 0 {
			t.Errorf("%+v: got %d bytes and the examples %v, want some within %d bytes", limit, got, p.parsed(t).Examples, most)
		}
		if got := strings.Count(log.String(), "\n"); got > intervals*examplesPerInterval {
			t.Errorf("%+v: got %d lines in %d intervals", limit, got, intervals)
		}
	}
}

func TestUsualFailuresDoNotEnlargeABriefReport(t *testing.T) {
	p := newCountingProcess()
	p.Sample(p.now, []Release{{Channel: "c", IsMember: true, Limit: Limit{240, true}}})
	p.handle("a", 1000)
	p.fail("a", 0, 10, nil)
	if got := p.parsed(t).Examples; got != nil {
		t.Errorf("got %+v, want no examples", got)
	}
}
