package baseline

import (
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	fast = 20 * time.Millisecond
	slow = time.Second
)

// route is the traffic of one operation of order.
type route struct {
	name string
	rate float64 // a second
	took time.Duration
}

// serveRoutes returns the first lasting harm against a sample, or nil.
func (s *shop) serveRoutes(seconds int, routes []route, usual Sample) *Harm {
	for range seconds {
		s.SimulateSecond(100, func(c sdk.Color, seed uint32) {
			draw := 100 * s.Rand.Float64()
			for _, r := range routes {
				if draw -= r.rate; draw < 0 {
					key := outcome.Key{Kind: outcome.Call, Color: outcome.Color(c)}
					s.RandomProcess("order", c).Handle(outcome.Request{Key: key, Route: r.name, Seed: seed, Took: r.took})
					return
				}
			}
		})
		if h := s.counts().Compare(sdk.Green, usual, nil); h != nil && h.IsLasting {
			return h
		}
	}
	return nil
}

// sampleRoutes returns a sample from after the cold start.
func (s *shop) sampleRoutes(routes []route) Sample {
	s.serveRoutes(65, routes, nil)
	return s.counts().Sample(time.Time{}, sdk.Green)
}

func numberedRoutes(count int, rate float64, took time.Duration) (routes []route) {
	for i := range count {
		routes = append(routes, route{fmt.Sprint("page", i), rate, took})
	}
	return routes
}

func TestDurationsAreComparedWithinAnOperation(t *testing.T) {
	buy := route{"buy", 20, fast}
	rareExport := route{"export", 1, slow}
	batch := route{"export", 60, slow}
	for name, c := range map[string]struct {
		before, after []route
		isHarm        bool
	}{
		"batch of a new slow route":          {[]route{buy}, []route{buy, batch}, false},
		"batch of a rare slow route":         {[]route{buy, rareExport}, []route{buy, batch}, false},
		"batch without other requests":       {[]route{buy}, []route{batch}, false},
		"fast route slows down in a batch":   {[]route{buy, rareExport}, []route{{"buy", 20, slow}, batch}, true},
		"only route slows down":              {[]route{buy}, []route{{"buy", 20, slow}}, true},
		"quiet routes slow down in a batch":  {numberedRoutes(12, 0.4, fast), append(numberedRoutes(12, 0.4, slow), batch), true},
		"requests without a route slow down": {[]route{{"", 20, fast}, rareExport}, []route{{"", 20, slow}, rareExport}, true},
	} {
		for seed := range uint64(3) {
			s := newShop(seed)
			h := s.serveRoutes(40, c.after, s.sampleRoutes(c.before))
			if (h != nil) != c.isHarm {
				t.Errorf("%s, seed %d: got %v, want harm: %t", name, seed, h, c.isHarm)
			}
		}
	}
}

func TestStoredLevelWithoutOperationsCoversTheWholeService(t *testing.T) {
	var stored Sample
	if err := yaml.Unmarshal([]byte("[{service: order, of: requests, ended: 500, rate: 20, p50: 20ms, p90: 25ms}]"), &stored); err != nil {
		t.Fatal(err)
	}
	s := newShop(1)
	stored = stored.Fill(s.sampleRoutes([]route{{"buy", 20, fast}}))
	h := s.serveRoutes(40, []route{{"export", 20, slow}}, stored)
	if want := "took 125ms or longer on green; most took less than 25ms before"; h == nil || !strings.HasSuffix(h.String(), want) {
		t.Errorf("got the harm %v, want %q", h, want)
	}
}

func TestOperationsOfTwoSamples(t *testing.T) {
	level := func(d Durations) Sample {
		return Sample{{Subject: Subject{"order", requests}, Ended: 100, P90: slow, Operations: d}}
	}
	durations := Durations{"buy": fast, "list": slow}
	known := level(maps.Clone(durations))
	later := level(Durations{"buy": slow, "list": fast, "export": slow})
	if got, want := known.Fill(later), level(Durations{"buy": fast, "list": slow, "export": slow}); !reflect.DeepEqual(got, want) {
		t.Errorf("Fill: got %v, want %v", got, want)
	}
	if got, want := known.Worst(later), level(Durations{"buy": slow, "list": slow}); !reflect.DeepEqual(got, want) {
		t.Errorf("Worst: got %v, want %v", got, want)
	}
	if got := known[0].Operations; !maps.Equal(got, durations) {
		t.Errorf("got the changed receiver %v, want %v", got, durations)
	}
}

func TestSampleLimitsItsOperations(t *testing.T) {
	var large Sample
	for i := range maxLevels {
		durations := Durations{"buy": fast, "list": fast, "help": fast, "export": slow}
		large = append(large, Level{Subject: Subject{fmt.Sprint("service", i), requests}, P90: fast, Operations: durations})
	}
	got := 0
	for _, l := range Sample(nil).Fill(large) {
		got += len(l.Operations)
	}
	if got != maxOperationsOfSample {
		t.Errorf("got %d operations, want %d", got, maxOperationsOfSample)
	}
}
