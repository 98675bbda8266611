package baseline

import (
	"bytes"
	"errors"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// shop sends 100 requests a second from the gateway through order to payment on green.
type shop struct {
	*fleetsim.Fleet
	tally, sent Tally
}

func newShop(seed uint64) *shop {
	return &shop{Fleet: fleetsim.New(seed, time.Unix(1_800_000_000+int64(seed), 0), 2, "order", "payment")}
}

func (s *shop) counts() Counts { return Read(s.Channel, s.Reports(), s.Now) }

// serve returns the first lasting harm against a sample, or nil.
func (s *shop) serve(seconds int, fails float64, took time.Duration, usual Sample) *Harm {
	for range seconds {
		s.SimulateSecond(100, func(c sdk.Color, seed uint32) {
			hasFailed, order := s.Rand.Float64() < fails, s.RandomProcess("order", c)
			s.RandomProcess("payment", c).Count(outcome.Call, "Charge", c, seed, hasFailed, took)
			order.Count(outcome.Attempt, "payment", c, seed, hasFailed, 0)
			order.Count(outcome.Call, "Place", c, seed, hasFailed, took)
			s.RandomProcess("gateway", sdk.Neutral).Count(outcome.Entry, "", c, seed, hasFailed, took)
			if s.sent.Ended++; hasFailed {
				s.sent.Failed++
			}
		})
		counts := s.counts()
		s.tally = s.tally.Add(counts)
		if h := counts.Compare(sdk.Green, usual, nil); h != nil && h.IsLasting {
			return h
		}
	}
	return nil
}

func TestOnlyLargeAndLastingDifferencesAreHarm(t *testing.T) {
	const usual = 20 * time.Millisecond
	for name, c := range map[string]struct {
		before, after float64
		took          time.Duration
		seconds       int
		isHarm        bool
	}{
		"equal":                {0.001, 0.001, usual, 90, false},
		"twice the failures":   {0.05, 0.1, usual, 90, false},
		"a burst":              {0, 1, usual, 4, false},
		"a pause":              {0, 0, time.Second, 4, false},
		"somewhat slower":      {0, 0, 4 * usual, 60, false},
		"a tenth fails":        {0.001, 0.1, usual, 20, true},
		"from a half to all":   {0.5, 1, usual, 20, true},
		"ten times the length": {0, 0, 10 * usual, 20, true},
	} {
		for seed := range uint64(5) {
			s := newShop(seed)
			s.serve(25, c.before, usual, nil)
			sample := s.counts().Sample(time.Time{}, sdk.Green)
			h := s.serve(c.seconds, c.after, c.took, sample)
			if h == nil {
				h = s.serve(20, c.before, usual, sample)
			}
			if (h != nil) != c.isHarm {
				t.Errorf("%s, seed %d: got %v, want harm: %t", name, seed, h, c.isHarm)
			}
		}
	}
}

func TestHarmNamesTheCalledServiceUnlessItIsExcused(t *testing.T) {
	s := newShop(1)
	s.serve(25, 0, time.Millisecond, nil)
	sample := s.counts().Sample(time.Time{}, sdk.Green)
	s.serve(40, 0.3, time.Millisecond, nil)
	c := s.counts()
	if h := c.Compare(sdk.Green, sample, nil); h == nil || h.Usual.Subject != (Subject{"payment", requests}) || math.Abs(h.Rate-100) > 10 {
		t.Errorf("got %+v, want the requests of payment, 100 a second", h)
	}
	if h := c.Compare(sdk.Green, sample.Worst(c.Sample(time.Time{}, sdk.Green)), nil); h != nil {
		t.Errorf("got %v against the same requests", h)
	}
}

// storedWithout returns a sample as a runner reads it from a record whose levels lack some marks.
func storedWithout(t *testing.T, s Sample, marks ...string) (read Sample) {
	t.Helper()
	text, err := yaml.Marshal(s)
	for _, mark := range marks {
		text = bytes.ReplaceAll(text, []byte("  "+mark+": true\n"), nil)
	}
	if err := errors.Join(err, yaml.Unmarshal(text, &read)); err != nil {
		t.Fatal(err)
	}
	return read
}

// In each row, a filter of order refuses a part of the calls. A baseline that was stored before 0.9.0 may lack these calls.
func TestRefusalsOfFiltersAreHarm(t *testing.T) {
	for name, c := range map[string]struct {
		before, after    float64
		hasEarlierSample bool
		isHarm           bool
	}{
		"new refusals":            {0, 0.4, false, true},
		"usual refusals":          {0.4, 0.4, false, false},
		"the baseline lacks them": {0, 0.4, true, false},
	} {
		s := newShop(1)
		serve := func(refuses float64) {
			for range 25 {
				s.SimulateSecond(100, func(color sdk.Color, seed uint32) {
					order := s.RandomProcess("order", color)
					if s.Rand.Float64() < refuses {
						order.Count(outcome.Call.Outer(), "Place", color, seed, true, 0)
					} else {
						order.Count(outcome.Call, "Place", color, seed, false, time.Millisecond)
					}
				})
			}
		}
		serve(c.before)
		sample := s.counts().Sample(time.Time{}, sdk.Green)
		if c.hasEarlierSample {
			sample = storedWithout(t, sample, "outer", "delivery")
		}
		serve(c.after)
		if h := s.counts().Compare(sdk.Green, sample, nil); (h != nil) != c.isHarm {
			t.Errorf("%s: got %v, want harm: %t", name, h, c.isHarm)
		}
	}
}

func TestTallyCountsEachRequestOnce(t *testing.T) {
	s := newShop(1)
	s.serve(200, 0.1, time.Millisecond, nil)
	for range 30 {
		s.SimulateSecond(0, nil)
	}
	if got := s.tally.Add(s.counts()); got.Ended != s.sent.Ended || got.Failed != s.sent.Failed {
		t.Errorf("got %+v, want %+v", got, s.sent)
	}
}

func TestOnlySlotsWithEnoughRequestsEndAHarm(t *testing.T) {
	for name, c := range map[string]struct {
		slots [][2]int64 // failed and all requests, the oldest first
		want  Harm
	}{
		"a lucky slot":           {[][2]int64{{4, 8}, {4, 8}, {0, 3}, {4, 8}}, Harm{Bad: 12, All: 27, IsLasting: true}},
		"a recovery":             {[][2]int64{{4, 8}, {4, 8}, {0, 30}, {4, 8}}, Harm{Bad: 4, All: 8}},
		"good slots before it":   {[][2]int64{{0, 15}, {0, 15}, {0, 15}, {4, 8}}, Harm{Bad: 4, All: 8}},
		"a burst in a lean time": {[][2]int64{{0, 8}, {8, 8}, {8, 8}, {0, 8}}, Harm{Bad: 16, All: 24}},
	} {
		bySlot := slotCounts{}
		for i, s := range c.slots {
			bySlot[outcome.Slot(i)] = outcome.Counts{Failed: s[0], Ended: s[1]}
		}
		if h := (Harm{}).find(bySlot, 0.05); h == nil || h.Bad != c.want.Bad || h.All != c.want.All || h.IsLasting != c.want.IsLasting {
			t.Errorf("%s: got %#v, want %#v", name, h, c.want)
		}
	}
}

func TestFillMakesNoKnownLevelWorse(t *testing.T) {
	level := func(ended, failed int64, p90 time.Duration) Sample {
		return Sample{{Subject: Subject{"order", requests}, Ended: ended, Failed: failed, P90: p90}}
	}
	for name, c := range map[string]struct{ known, later, want Sample }{
		"a new subject":   {nil, level(20, 1, 5), level(20, 1, 5)},
		"no reports":      {level(20, 1, 5), nil, level(20, 1, 5)},
		"first durations": {level(20, 0, 0), level(20, 0, 5), level(20, 0, 5)},
		"more requests":   {level(20, 1, 5), level(60, 0, 9), level(60, 1, 5)},
		"an overload":     {level(20, 0, 5), level(60, 9, 9), level(20, 0, 5)},
		"a large level":   {level(100, 0, 5), level(600, 0, 5), level(100, 0, 5)},
	} {
		before := slices.Clone(c.known)
		if got := c.known.Fill(c.later); !reflect.DeepEqual(got, c.want) || !reflect.DeepEqual(c.known, before) {
			t.Errorf("%s: got %v from %v, want %v from %v", name, got, c.known, c.want, before)
		}
	}
}

func TestChannelCountsEachRequestOnce(t *testing.T) {
	s := Sample{{Subject: Subject{"order", requests}, Rate: 20}, {Subject: Subject{"stock", requests}, Rate: 40}, {Subject: wholeRequests, Rate: 21}}
	if whole, busiest := s.OfService("").Rate, s[:2].OfService("").Rate; whole != 21 || busiest != 40 {
		t.Errorf("got %g, and %g without an entry; want 21 and 40", whole, busiest)
	}
}

func TestLaterRateCorrectsEarlyBaseline(t *testing.T) {
	for service, subject := range map[string]Subject{"": wholeRequests, "order": {"order", requests}} {
		early, later := Sample{{Subject: subject, Rate: 12}}, Sample{{Subject: subject, Rate: 19, RecentRate: 20}}
		if got := early.Fill(later).OfService(service).Rate; got != 20 {
			t.Errorf("%q: got %g requests a second, want 20", service, got)
		}
	}
}
