package census

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func sender() string { return "10.0.0.1:4711" }

func TestSteadyWorkCausesTwoReportsAndIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Recorder
		var reports atomic.Int64
		r.Enable(true, func() { reports.Add(1) })
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go r.Measure(ctx, func() bool { return false })
		r.CountCall(HTTP, "", "", sender) // a single request is not listed
		time.Sleep(time.Millisecond)
		for range 3600 {
			r.CountCall(GRPC, "shop.Stock", "Take\x1b", sender)
			time.Sleep(time.Second / 2)
		}
		const want = "[{grpc shop.Stock Take [10.0.0.1] 2 "
		if got := r.Section().(Census).Work; len(got) != 1 || !strings.HasPrefix(fmt.Sprint(got), want) || reports.Load() != 2 {
			t.Errorf("got %v after %d reports, want %s after 2", got, reports.Load(), want)
		}
		time.Sleep(Memory)
		if got := r.Section().(Census).Work; got != nil || reports.Load() != 3 {
			t.Errorf("got %v after %d reports, want no work after 3", got, reports.Load())
		}
	})
}

func TestSkippedSearchIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Recorder
		r.Enable(true, func() {})
		for range maxGoroutines {
			go time.Sleep(Window + time.Second)
		}
		go r.Measure(t.Context(), func() bool { return false })
		for _, want := range []bool{true, false} {
			time.Sleep(Window + time.Millisecond)
			if got := r.Section().(Census).IsUnsearched; got != want {
				t.Errorf("unsearched: got %v, want %v", got, want)
			}
		}
	})
}

func TestSectionFitsIntoAReport(t *testing.T) {
	var r Recorder
	r.Enable(true, func() {})
	for i := range 100 * minCount {
		name := fmt.Sprint(i/minCount, strings.Repeat("<", 300))
		r.CountCall(GRPC, name, name, sender)
		r.Add(SentTopics, name)
		r.Add(Intended, name)
	}
	r.endWindow(time.Now(), nil, true, false)
	c := r.Section().(Census)
	if text, _ := json.Marshal(c); len(text) > maxBytes || !c.IsCut {
		t.Errorf("got %d bytes, cut: %v; want a cut section of at most %d", len(text), c.IsCut, maxBytes)
	}
}

func TestKnownWorkDoesNotAllocate(t *testing.T) {
	var r Recorder
	r.Enable(true, func() {})
	if got := testing.AllocsPerRun(1000, func() {
		r.CountCall(GRPC, "shop.Stock", "Take", sender)
		r.Count(Messages, "stock orders")
		r.Add(SentTopics, "orders")
	}); got != 0 {
		t.Errorf("got %v allocations, want 0", got)
	}
}

func TestParseIntended(t *testing.T) {
	for text, want := range map[string]int{"": 0, " callers, producers:binlog,": 2, "caller": -1, "callers:": -1, "producers:a callers": -1} {
		if got, err := ParseIntended(text); (err != nil) != (want < 0) || len(got) != max(0, want) {
			t.Errorf("%q: got %q and %v, want %d items (-1: an error)", text, got, err, want)
		}
	}
}
