package lostcolor

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

const lostColor, otherColor outcome.Color = 2, 1

// lostColorCase is a caller whose calls are all decided for one colour. Times are in seconds.
type lostColorCase struct {
	lostAt           int
	fails, otherFail func(second, call int) bool
	isOtherDisabled  bool
	callInterval     int // 0: ten calls a second
	// The part of the calls that the colour gets from the second checkAt on, in percent.
	checkAt     int
	least, most float64
}

func between(from, to int) func(int, int) bool {
	return func(second, _ int) bool { return second >= from && second < to }
}

// percentOnColor runs the calls of 2,000 seconds.
func (c lostColorCase) percentOnColor() float64 {
	var l Breaker
	start, onColor, all, call := time.Unix(1_800_000_000, 0), 0, 0, 0
	for second := range 2000 {
		if second == c.lostAt {
			l.Set("list", []Loss{{"order", lostColor, !c.isOtherDisabled}})
		}
		count := 10
		if c.callInterval > 0 {
			count = max(0, 1-second%c.callInterval)
		}
		for range count {
			call++
			isAdmitted, _ := l.Admit("order", lostColor)
			if isAdmitted {
				l.Count("order", lostColor, c.fails(second, call))
			} else {
				l.Count("order", otherColor, c.otherFail != nil && c.otherFail(second, call))
			}
			if second >= c.checkAt {
				if all++; isAdmitted {
					onColor++
				}
			}
		}
		l.Update(start.Add(time.Duration(second) * time.Second))
	}
	return 100 * float64(onColor) / float64(all)
}

func TestLostColourGetsCallsOnlyWhileItServesThem(t *testing.T) {
	const never = 9999
	for name, c := range map[string]lostColorCase{
		"it works":                      {lostAt: 30, fails: between(0, 0), least: 100, most: 100},
		"it fails before Nacos notices": {lostAt: 30, fails: between(10, never), checkAt: 31, least: 0.3, most: 0.4},
		"Nacos needs three minutes":     {lostAt: 200, fails: between(10, never), checkAt: 201, least: 0.3, most: 0.4},
		"it fails long after the loss":  {lostAt: 30, fails: between(900, never), checkAt: 903, least: 0.3, most: 0.4},
		"it has failed before the loss": {lostAt: 300, fails: between(0, never), least: 100, most: 100},
		"it fails, but Nacos lists it":  {lostAt: never, fails: between(10, never), least: 100, most: 100},
		"half of its calls fail":        {lostAt: 30, fails: func(_, call int) bool { return call%2 == 0 }, least: 100, most: 100},
		"it recovers soon":              {lostAt: 30, fails: between(28, 32), checkAt: 41, least: 100, most: 100},
		"it pauses for a second":        {lostAt: 30, fails: between(50, 51), least: 100, most: 100},
		"it recovers":                   {lostAt: 30, fails: between(10, 100), checkAt: 136, least: 100, most: 100},
		"the other colour is disabled":  {lostAt: 30, fails: between(10, never), isOtherDisabled: true, least: 100, most: 100},
		"the other colour fails too":    {lostAt: 30, fails: between(10, never), otherFail: between(10, never), checkAt: 31, least: 97, most: 98},
		"the other colour recovers":     {lostAt: 30, fails: between(10, never), otherFail: between(10, 500), checkAt: 510, least: 0.3, most: 0.4},
		"a call every 3 s":              {lostAt: 30, fails: between(10, never), callInterval: 3, checkAt: 40, least: 4, most: 5},
		"a call every 40 s":             {lostAt: 30, fails: between(10, never), callInterval: 40, checkAt: 440, least: 2, most: 5},
	} {
		if got := c.percentOnColor(); got < c.least || got > c.most {
			t.Errorf("%s: the colour got %.2f %% of the calls, want %v to %v %%", name, got, c.least, c.most)
		}
	}
}

func TestAvoidedColourOfSeveralServices(t *testing.T) {
	var l Breaker
	now := time.Unix(1_800_000_000, 0)
	l.Set("list", []Loss{{"stock", lostColor, true}})
	for range 10 {
		l.Count("order,stock", lostColor, true)
		now = now.Add(time.Second)
		l.Update(now)
	}
	if isFailing, isAvoided := l.State("stock", lostColor); !isFailing || !isAvoided {
		t.Errorf("got failing %t and avoided %t, want both", isFailing, isAvoided)
	}
	call := func() {
		l.Admit("order,stock", lostColor)
		l.Count("order,stock", otherColor, false)
		l.Count("pay", otherColor, false)
	}
	if got := testing.AllocsPerRun(100, call); got != 0 {
		t.Errorf("got %v allocations for a call, want none", got)
	}
	l.Update(now.Add(time.Second))
	l.Update(now.Add(time.Second + lostColorMemory))
	if _, isAvoided := l.State("stock", lostColor); isAvoided {
		t.Error("a caller without calls still avoids the colour, want it to forget the score")
	}
}
