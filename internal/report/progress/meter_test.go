package progress

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestMeterDescribesTheProgressOfQueues(t *testing.T) {
	plain := Key{Operation: "stock (base) orders"}
	ordered := func(id int) Key { return Key{Operation: plain.Operation, IsOrdered: true, QueueID: id} }
	handle := func(m *Meter, wait time.Duration) { m.Begin(plain, time.Now().Add(-wait), false).End(true) }
	var slow Call
	for name, c := range map[string]struct {
		second func(m *Meter, i int)
		want   Topic
	}{
		"prompt":               {func(m *Meter, _ int) { handle(m, time.Millisecond) }, Topic{}},
		"failures are retried": {func(m *Meter, _ int) { m.Begin(plain, time.Unix(1, 0), true).End(false) }, Topic{}},
		"a standing backlog":   {func(m *Meter, _ int) { handle(m, time.Minute) }, Topic{Wait: 60}},
		"it handles half":      {func(m *Meter, i int) { handle(m, time.Duration(i)*time.Second/2) }, Topic{Wait: 15}},
		"all hang":             {func(m *Meter, _ int) { m.Begin(plain, time.Now(), false) }, Topic{Stalled: 1, StalledFor: 30, NewestStall: 30}},
		"some hang": {func(m *Meter, _ int) {
			m.Begin(plain, time.Now(), false)
			handle(m, 0)
		}, Topic{}},
		"one of two queues is blocked": {func(m *Meter, i int) {
			m.Begin(ordered(0), time.Now(), i > 0).End(false)
			m.Begin(ordered(1), time.Now(), false).End(true)
		}, Topic{Stalled: 1, Blocked: 1, StalledFor: 30, NewestStall: 30}},
		"a blocked queue has moved away": {func(m *Meter, i int) {
			if i < 20 {
				m.Begin(ordered(0), time.Now(), i > 0).End(false)
			}
		}, Topic{}},
		"a slow call, and then nothing": {func(m *Meter, i int) {
			switch i {
			case 0:
				slow = m.Begin(plain, time.Now(), false)
			case 11:
				slow.End(true)
			}
		}, Topic{Pause: 10}},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, hasNews := newMeter(), false
			for i := range 31 {
				c.second(m, i)
				time.Sleep(time.Second)
				hasNews = m.sample(true)
			}
			var got Topic
			for _, got = range m.report.Topics {
				c.want.Name = "stock orders"
			}
			if got != c.want || hasNews != (got.Stalled > 0 || got.Wait == 15) {
				t.Errorf("%s: got %+v and news: %t, want %+v", name, got, hasNews, c.want)
			}
		})
	}
}

func TestReportStaysSmall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMeter()
		for i := range 50 {
			m.Begin(Key{Operation: fmt.Sprint("stock orders-", i)}, time.Time{}, false)
		}
		if m.sample(false); m.section() != nil {
			t.Errorf("got %v between releases, want no section", m.section())
		}
		time.Sleep(time.Minute)
		m.sample(true)
		if text, _ := json.Marshal(m.section()); len(text) > 400 || len(m.report.Topics) != maxTopics {
			t.Errorf("got %s, want %d topics in at most 400 bytes", text, maxTopics)
		}
	})
}

func TestBusyTopicsDisplaceNoDelay(t *testing.T) {
	for _, delayed := range []Topic{{Pause: 9}, {Wait: 9}, {UnreadFor: 30}, {StalledFor: 9}, {BehindFor: 10}} {
		if got := newReport([]Topic{{Offered: 100}, delayed}).Topics[0]; got != delayed {
			t.Errorf("got %+v first, want %+v", got, delayed)
		}
	}
}

func TestCallsDoNotAllocate(t *testing.T) {
	m := newMeter()
	m.sample(true)
	if got := testing.AllocsPerRun(100, func() { m.Begin(Key{Operation: "a"}, time.Unix(1, 0), false).End(true) }); got != 0 {
		t.Errorf("got %g allocations, want 0", got)
	}
}
