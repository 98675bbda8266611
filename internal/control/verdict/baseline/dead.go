package baseline

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A dead service reports nothing, and its callers have no instance on which an attempt could fail.

var (
	textUnserved = message.Declare("harm.unserved", "%s: most of its requests get no answer on %s; %d of %d requests failed at the entry, %d of %d before")
	textDead     = message.Declare("harm.dead", "%s: no process has reported for %s, and no caller gets an answer")
)

// findUnserved returns harm if whole requests fail while a service answers less than half of its usual part of them.
// Other failures of whole requests do not count, because an entry also serves other channels.
func (c Counts) findUnserved(color sdk.Color, with Sample, settings *plan.Health) *Harm {
	whole, entries := with.Of(wholeRequests), c.series[wholeRequests]
	if entries == nil || whole.Rate == 0 {
		return nil
	}
	bySlot := entries.bySlot(color, whole.scope())
	unserved := slices.DeleteFunc(slices.Clone(with), func(l Level) bool {
		if l.Of == messages || !c.isExpected(l.Service, color) {
			return true
		}
		expected := float64(sumOf(bySlot).Ended) * l.Rate / whole.Rate
		return float64(c.answersOf(l.Service, color)) >= expected/2
	})
	if len(unserved) == 0 {
		return nil
	}
	service := unserved[max(0, slices.IndexFunc(unserved, func(l Level) bool { return !c.reporting[l.Service] }))].Service
	h := Harm{Usual: whole, Color: color, Rate: entries.rate}.find(bySlot, toleratedFailures(whole, Loosen(settings.ToleranceOf(service))))
	if h != nil {
		h.Usual.Service = service
		h.isAtEntry = true
	}
	return h
}

func (c Counts) isExpected(service string, color sdk.Color) bool {
	if c.channel == nil {
		return false
	}
	return c.channel.Has(service) && c.channel.HasOn(service, color)
}

// answersOf returns the recent good answers of a service, as it or its callers have counted them.
func (c Counts) answersOf(service string, color sdk.Color) (most int64) {
	for _, of := range []string{requests, attempts} {
		if s := c.series[Subject{service, of}]; s != nil {
			sum := sumOf(s.bySlot(color, answerScope))
			most = max(most, sum.Ended-sum.Failed)
		}
	}
	return most
}

func sumOf(bySlot slotCounts) (sum outcome.Counts) {
	for _, counts := range bySlot {
		sum.Add(counts)
	}
	return sum
}

// Silence is a time in which a busy service has had no report on either colour, while other processes have had one.
// Nothing else shows a dead consumer. The zero value means that there is no such service.
type Silence struct {
	Subject `yaml:",inline"`

	Since  time.Time `yaml:"since,omitempty"`
	SeenAt time.Time `yaml:"seenAt,omitempty"`
}

// maxObservationGap is the longest time between two reads of the reports that is no outage of the backend.
const maxObservationGap = 15 * time.Second

// Follow returns the silence after a complete read of the reports.
func (s Silence) Follow(c Counts, usual Sample) Silence {
	i := slices.IndexFunc(usual, func(l Level) bool {
		if l.Of == attempts || c.reporting[l.Service] {
			return false
		}
		return c.isExpected(l.Service, sdk.Blue) && c.isExpected(l.Service, sdk.Green)
	})
	if i < 0 || len(c.reporting) == 0 {
		return Silence{}
	}
	if s.Subject != usual[i].Subject || c.now.Sub(s.SeenAt) > maxObservationGap {
		s = Silence{}
	}
	return Silence{Subject: usual[i].Subject, Since: cmp.Or(s.Since, c.now), SeenAt: c.now}
}

// With returns counts in which a silent service is dead, once its processes have had their time to reconnect.
func (c Counts) With(s Silence) Counts {
	c.silence = s
	return c
}

func (c Counts) findDead(color sdk.Color, with Sample) *Harm {
	s := c.silence
	isLost := fleet.View{Now: s.SeenAt}.Process(s.Since).Liveness == fleet.Lost
	isAlive := c.reporting[s.Service] || c.answersOf(s.Service, sdk.Blue)+c.answersOf(s.Service, sdk.Green) > 0
	if !isLost || isAlive || with.index(s.Subject) < 0 {
		return nil
	}
	usual, lasted := with.Of(s.Subject), c.now.Sub(s.Since).Round(time.Second)
	offered := max(1, int64(usual.Rate*lasted.Seconds()))
	h := Harm{Usual: usual, Color: color, Bad: offered, All: offered, Rate: usual.Rate, IsLasting: true}
	return h.asUndone(c.now, lasted, textDead.New(s.Service, lasted))
}
