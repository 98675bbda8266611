package sdk

import (
	"fmt"
	"reflect"
	"sync"
	"testing"
	"time"
)

// fakeObserver is a part that returns the observations set by the test.
type fakeObserver struct {
	mu           sync.Mutex
	observations Sights
}

func (p *fakeObserver) Behind(*Channel) []Blocker { return nil }

func (p *fakeObserver) Observe() Sights {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.observations
}

func (p *fakeObserver) setObservations(c *Client, s Sights) {
	p.mu.Lock()
	p.observations = s
	p.mu.Unlock()
	c.Recheck()
}

// TestObservationsAreReported: a report contains observations about services of channels, without
// duplicates. Only an observation about another service causes a new report.
func TestObservationsAreReported(t *testing.T) {
	withReportingClient(t, time.Second, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		p := &fakeObserver{}
		w.client.AddPart("eyes", p)
		time.Sleep(3 * time.Second)
		at := func(service string, n int) Sighting { return Sighting{service, fmt.Sprintf("10.0.0.%d:20880", n)} }
		for i, step := range []struct {
			sees    Sights
			want    Sights
			reports int
		}{
			{Sights{}, Sights{}, 0},
			{Sights{Uncoloured: []Sighting{at("legacy", 9)}, Shared: []string{"legacy,order"}}, Sights{}, 0},
			{
				Sights{Uncoloured: []Sighting{at("payment", 2), at("legacy", 9), at("order", 1), at("payment", 2)}, Shared: []string{"legacy,order,payment"}},
				Sights{Uncoloured: []Sighting{at("order", 1), at("payment", 2)}, Shared: []string{"order,payment"}}, 1,
			},
			{
				Sights{Uncoloured: []Sighting{at("order", 3), at("payment", 2)}, Shared: []string{"order,payment", "order,payment"}},
				Sights{Uncoloured: []Sighting{at("order", 3), at("payment", 2)}, Shared: []string{"order,payment"}}, 0,
			},
			{
				Sights{Uncoloured: []Sighting{at("order", 6), at("order", 5), at("order", 4), at("order", 3), at("order", 2), at("order", 1)}},
				Sights{Uncoloured: []Sighting{at("order", 1), at("order", 2), at("order", 3), at("order", 4)}}, 1,
			},
			{Sights{}, Sights{}, 1},
		} {
			before := r.reportCount()
			p.setObservations(w.client, step.sees)
			time.Sleep(3 * time.Second)
			w.wantReportCount(r, before, step.reports)
			if got := w.client.State().Sights; !reflect.DeepEqual(got, step.want) {
				t.Errorf("step %d: got %+v, want %+v", i, got, step.want)
			}
			if last, _ := r.last(t); step.reports > 0 && !reflect.DeepEqual(last.Sights, step.want) {
				t.Errorf("step %d: reported %+v, want %+v", i, last.Sights, step.want)
			}
		}
	})
}
