package baseline

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// consume lets a process of payment handle messages for 45 s, and report a delay. Without one, its progress is malformed.
func (s *shop) consume(rate float64, delay *progress.Topic) Counts {
	p := s.ProcessesOf("payment", sdk.Green)[0]
	for range 45 {
		s.SimulateSecond(rate, func(c sdk.Color, seed uint32) { p.Count(outcome.Message, "pay (base) orders", c, seed, false, 0) })
	}
	reports := s.Reports()
	r := &reports[slices.Index(s.Processes, p)]
	text := []byte("?")
	if delay != nil {
		if delay.Name == "" {
			delay.Name = "pay orders"
		}
		text, _ = json.Marshal(progress.Report{Topics: []progress.Topic{*delay}})
	}
	r.Caps, r.Sections = []string{sdk.KindMQ, progress.Section}, map[string][]json.RawMessage{progress.Section: {text}}
	return Read(s.Channel, reports, s.Now)
}

func gradeOf(h *Harm) string {
	switch {
	case h == nil:
		return "none"
	case h.IsLasting:
		return "lasting"
	}
	return "possible"
}

func TestQueuesAreJudgedByTheirProgress(t *testing.T) {
	type delay = progress.Topic
	for name, c := range map[string]struct {
		before, after *delay
		rate          float64 // 28 before
		want          string
	}{
		"an idle topic":           {&delay{}, &delay{}, 0, "none"},
		"a short stall":           {&delay{}, &delay{Stalled: 1, StalledFor: 8}, 0, "possible"},
		"a stall":                 {&delay{}, &delay{Stalled: 1, StalledFor: 20}, 0, "lasting"},
		"unknown progress":        {nil, &delay{Stalled: 1, StalledFor: 20}, 0, "none"},
		"usual pauses":            {&delay{Pause: 25}, &delay{Stalled: 1, StalledFor: 20}, 28, "none"},
		"blocked before":          {&delay{Stalled: 1}, &delay{Stalled: 1, StalledFor: 90, NewestStall: 90}, 28, "none"},
		"one more is blocked":     {&delay{Stalled: 1}, &delay{Stalled: 2, StalledFor: 90, NewestStall: 20}, 20, "lasting"},
		"a rare, long call":       {&delay{}, &delay{Name: "pay exports", Stalled: 1, StalledFor: 90}, 28, "none"},
		"a rare topic is blocked": {&delay{}, &delay{Name: "pay exports", Stalled: 1, Blocked: 1, StalledFor: 90}, 28, "lasting"},
		"it gets nothing":         {&delay{}, &delay{UnreadFor: 30}, 0, "lasting"},
		"a member is spare":       {&delay{}, &delay{UnreadFor: 30}, 28, "none"},
		"unread before":           {&delay{UnreadFor: 30}, &delay{UnreadFor: 90}, 0, "none"},
		"a standing backlog":      {&delay{Wait: 60}, &delay{Wait: 70}, 28, "none"},
		"it begins to lag":        {&delay{}, &delay{Wait: 3, BehindFor: 10, Shortfall: 8}, 20, "possible"},
		"a half is too small":     {&delay{}, &delay{Wait: 6, BehindFor: 20, Growth: 6, Shortfall: 8}, 20, "lasting"},
		"as fast as before":       {&delay{}, &delay{Wait: 90, BehindFor: 20, Growth: 6, Shortfall: 4}, 32, "none"},
		"it fell behind before":   {&delay{Wait: 6, BehindFor: 20}, &delay{Wait: 60, BehindFor: 90, Shortfall: 8}, 20, "none"},
		"a burst":                 {&delay{}, &delay{Wait: 30, BehindFor: 30, Shortfall: 60}, 20, "none"},
	} {
		s := newShop(1)
		usual := s.consume(28, c.before).Sample(time.Time{}, sdk.Green)
		now := s.consume(c.rate, c.after)
		if h := now.Compare(sdk.Green, usual, nil); gradeOf(h) != c.want {
			t.Errorf("%s: got harm that is %s (%v), want %s", name, gradeOf(h), h, c.want)
		}
		if h := now.Compare(sdk.Green, usual.Worst(now.Sample(time.Time{}, sdk.Green)), nil); h != nil {
			t.Errorf("%s: got %v after it was excused", name, h)
		}
	}
}

func (s *shop) cutOff(services ...string) {
	for _, p := range s.Processes {
		p.IsCutOff = slices.Contains(services, p.Service)
	}
}

func TestFailuresAtTheEntryCountIfAServiceGivesNoAnswers(t *testing.T) {
	for isDead, want := range map[bool]string{true: "lasting", false: "none"} {
		s := newShop(1)
		s.serve(25, 0, 0, nil)
		usual := s.counts().Sample(time.Time{}, sdk.Green)
		for range 120 {
			s.SimulateSecond(100, func(c sdk.Color, seed uint32) {
				s.RandomProcess("gateway", sdk.Neutral).Count(outcome.Entry, "", c, seed, true, 0)
				if !isDead { // a service of another channel fails
					s.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, false, 0)
					s.RandomProcess("payment", c).Count(outcome.Call, "Charge", c, seed, false, 0)
				}
			})
		}
		if isDead {
			s.cutOff("order")
		}
		if h := s.counts().Compare(sdk.Green, usual, nil); gradeOf(h) != want || isDead && !strings.HasPrefix(h.String(), "order: ") {
			t.Errorf("dead: %t: got %v, want harm that is %s", isDead, h, want)
		}
	}
}

func TestSilentServiceIsDeadAfterItsTimeToReconnect(t *testing.T) {
	for name, c := range map[string]struct {
		silent       []string
		reads, every int
		isAnswering  bool
		want         string
	}{
		"dead":                  {[]string{"payment"}, 10, 5, false, "lasting"},
		"it may reconnect":      {[]string{"payment"}, 9, 5, false, "none"},
		"callers get answers":   {[]string{"payment"}, 20, 5, true, "none"},
		"Nacos was unreachable": {[]string{"payment"}, 2, 60, false, "none"},
		"no process reports":    {[]string{"payment", "order", "gateway"}, 20, 5, false, "none"},
	} {
		s := newShop(1)
		usual := s.consume(28, nil).Sample(time.Time{}, sdk.Green)
		s.cutOff(c.silent...)
		var silence Silence
		for range c.reads {
			if c.isAnswering {
				s.serve(c.every, 0, 0, nil)
			} else {
				s.Now = s.Now.Add(time.Duration(c.every) * time.Second)
			}
			silence = silence.Follow(s.counts(), usual)
		}
		if h := s.counts().With(silence).Compare(sdk.Green, usual, nil); gradeOf(h) != c.want {
			t.Errorf("%s: got %v, want harm that is %s", name, h, c.want)
		}
	}
}

func TestOnlyGoodWorkShowsARecovery(t *testing.T) {
	for name, c := range map[string]struct {
		rate, fails float64
		want        bool
	}{
		"good requests":   {20, 0, true},
		"steady failures": {20, 0.06, false},
		"no requests":     {0, 0, false},
	} {
		for seed := range uint64(5) {
			s := newShop(seed)
			s.serve(25, 0, 0, nil)
			harm := s.serve(60, 0.06, 0, s.counts().Sample(time.Time{}, sdk.Green))
			recovery, isShown := s.counts().Recovery(harm), false
			for range 60 {
				s.SimulateSecond(c.rate, func(color sdk.Color, seed uint32) {
					hasFailed := s.Rand.Float64() < c.fails
					s.RandomProcess("payment", color).Count(outcome.Call, "Charge", color, seed, hasFailed, 0)
					s.RandomProcess("order", color).Count(outcome.Call, "Place", color, seed, hasFailed, 0)
					s.RandomProcess("order", color).Count(outcome.Attempt, "payment", color, seed, hasFailed, 0)
				})
				recovery = recovery.Add(s.counts(), sdk.Green)
				isShown = isShown || recovery.IsShown()
			}
			if isShown != c.want {
				t.Errorf("%s, seed %d: got a recovery: %t, want %t", name, seed, isShown, c.want)
			}
		}
	}
}

func TestSumsShowSmallFaultsOrSayThatTheyCannot(t *testing.T) {
	level := func(failed, ended int64) Sample {
		return Sample{{Subject: Subject{"order", requests}, Ended: ended, Failed: failed}}
	}
	for name, c := range map[string]struct {
		old, new Sample
		want     string
	}{
		"a small fault":    {level(0, 3000), level(27, 900), "order: 27 of 900 requests failed on the new code, 0 of 3000 on the old code"},
		"a lucky baseline": {level(90, 3000), level(50, 900), ""},
		"little work":      {level(0, 300), level(0, 40), "order had only 40 requests in the last watch, so up to 10% of failures would have gone unnoticed"},
		"no work":          {level(0, 300), nil, "order had only 0 requests in the last watch, so up to 100% of failures would have gone unnoticed"},
	} {
		reference, sums := Sums{Levels: c.old}.Reference(level(0, 110)), Sums{Levels: c.new}
		if got := sums.Excess(reference, nil).Text.String() + sums.BlindSpot(reference, nil, []string{"order"}).String(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestBlindSpotIsAboutTheChangedServices(t *testing.T) {
	levels := Sample{{Subject: Subject{"order", requests}, Ended: 900}, {Subject: Subject{"unchanged", requests}, Ended: 41}}
	got := Sums{Levels: levels}.BlindSpot(levels, nil, []string{"order", "risk", "wallet"})
	wantText(t, "the last watch had no baseline for the failures of risk, wallet", got)
}
