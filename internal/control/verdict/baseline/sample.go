package baseline

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sample says how users fared at one time. A release stores it.
type Sample []Level

// Level is the part of a [Sample] for one subject. An unknown duration is 0.
type Level struct {
	Subject `yaml:",inline"`

	Ended  int64         `yaml:"ended"`
	Failed int64         `yaml:"failed,omitempty"`
	Rate   float64       `yaml:"rate,omitempty"` // requests a second
	P50    time.Duration `yaml:"p50,omitempty"`
	P90    time.Duration `yaml:"p90,omitempty"`
	// RecentRate is the rate in the last seconds. It is 0 while processes have only just begun to count, and Rate
	// may be too low then.
	RecentRate float64 `yaml:"recent,omitempty"`
	// WorseHalf is the part of failed requests on the colour that has failed more. It narrows the tolerance of the load
	// test. It is 0 after that test, and in the levels of earlier versions.
	WorseHalf float64 `yaml:"worseHalf,omitempty"`
	// Operations is empty in the levels of earlier versions. Any mix of operations then counts.
	Operations Durations `yaml:"operations,omitempty"`
	// HasOuter means that the level includes late answers and the requests that middleware has ended. Only such
	// a level is compared with these requests. A level that was stored before 0.9.0 may lack them.
	HasOuter bool `yaml:"outer,omitempty"`
	// HasDelivery is like HasOuter for cut answers, cancelled calls and Left.
	HasDelivery bool `yaml:"delivery,omitempty"`
	// Left is the part of Ended whose clients have left before the answer. Only whole requests have it.
	Left int64 `yaml:"left,omitempty"`
	// Topics belongs to a level of messages. It is nil if the progress of a consumer is unknown.
	Topics Topics `yaml:"topics,omitempty"`
	// Jobs belongs to a level of runs, which has no other figures.
	Jobs Jobs `yaml:"jobs,omitempty"`
}

func (l Level) scope() outcome.Scope { return storedScope(l.HasOuter, l.HasDelivery) }

const (
	// maxLevels limits the size of the stored release. The busiest subjects stay.
	maxLevels = 100
	// minRequests is the number of requests or durations from which on they describe a subject.
	minRequests = 20
	// enoughRequests is the number of good requests after which 4 % of failures are tolerated, instead of 16 %.
	enoughRequests = 100
)

// Sample returns the present levels of some colours together. It has only slots that begin after a time.
func (c Counts) Sample(after time.Time, colors ...sdk.Color) (all Sample) {
	for subject, s := range c.series {
		var sum outcome.Counts
		var left int64
		for _, color := range colors {
			for slot, counts := range s.bySlot(color, sampleScope) {
				if slot.Time().After(after) {
					sum.Add(counts)
					left += s.of(outcome.Left, color)[slot].Ended
				}
			}
		}
		l := Level{Subject: subject, Ended: sum.Ended, Failed: sum.Failed, Rate: math.Round(10*s.rate) / 10, Left: left}
		l.HasOuter, l.HasDelivery = true, true
		l.RecentRate = c.recentRate(s)
		if subject.Of == requests && sum.Latencies.Total() >= minRequests { // the mix of messages changes too much
			l.P50, l.P90 = sum.Latencies.Percentile(50), sum.Latencies.Percentile(90)
			l.Operations = s.usualDurations(colors)
		}
		l.Topics = s.queues.sample(colors)
		if l.Ended >= minRequests || l.Topics.hasTrouble() {
			all = append(all, l)
		}
	}
	all = append(all, c.sampleJobs(colors)...)
	slices.SortFunc(all, func(a, b Level) int { return cmp.Or(cmp.Compare(b.Ended, a.Ended), a.compare(b.Subject)) })
	return all[:min(len(all), maxLevels)].limitOperations()
}

// Of returns the level of a subject, or the zero Level.
func (s Sample) Of(subject Subject) Level {
	if i := s.index(subject); i >= 0 {
		return s[i]
	}
	return Level{}
}

// Users returns the level of whole requests. If no entry counts them, the busiest subject stands in.
func (s Sample) Users() Level {
	if len(s) == 0 {
		return Level{}
	}
	return s[max(0, s.index(wholeRequests))]
}

func (s Sample) index(subject Subject) int {
	return slices.IndexFunc(s, func(l Level) bool { return l.Subject == subject })
}

// OfService returns the sum of a service's requests and messages, with the durations of its requests. The service
// "" stands for whole requests, or for the busiest service if no process counts those; it has no durations.
func (s Sample) OfService(service string) (sum Level) {
	if service == "" {
		return s.ofChannel()
	}
	for _, l := range s {
		if l.Of == attempts || l.Service != service {
			continue
		}
		sum.Ended, sum.Failed, sum.Rate = sum.Ended+l.Ended, sum.Failed+l.Failed, sum.Rate+l.fullRate()
		sum.P50 = max(sum.P50, l.P50)
	}
	return sum
}

func (s Sample) ofChannel() (busiest Level) {
	for _, l := range s {
		if l.Subject == wholeRequests {
			busiest = l
			break
		}
		if l.Service == "" { // a damaged record
			continue
		}
		if sum := s.OfService(l.Service); sum.Rate > busiest.Rate {
			busiest = sum
		}
	}
	return Level{Ended: busiest.Ended, Failed: busiest.Failed, Rate: busiest.fullRate()}
}

// fullRate corrects a Rate from the first seconds of counting.
func (l Level) fullRate() float64 { return max(l.Rate, l.RecentRate) }

// FailureRate returns the part of the requests that has failed.
func (l Level) FailureRate() float64 { return float64(l.Failed) / float64(max(1, l.Ended)) }

// Fill returns the sample with what it lacks from another one: subjects, operations, durations, and more requests
// for a small level. A known level never becomes worse, so harm that grows slowly does not become usual.
func (s Sample) Fill(other Sample) Sample {
	s = slices.Clone(s)
	for _, o := range other {
		if i := s.index(o.Subject); i >= 0 {
			s[i] = s[i].fill(o)
		} else if len(s) < maxLevels {
			s = append(s, o)
		}
	}
	return s.limitOperations()
}

func (l Level) fill(o Level) Level {
	if l.Ended < min(o.Ended, enoughRequests) && o.Failed <= l.Failed {
		l.Ended, l.Left = o.Ended, o.Left // the failures stay, so that a lucky time does not hide them
	}
	l.RecentRate = cmp.Or(l.RecentRate, o.RecentRate)
	if l.P90 == 0 {
		l.P50, l.P90 = o.P50, o.P90
		l.Operations = o.Operations
	}
	l.Operations = l.Operations.fill(o.Operations)
	l.Topics = l.Topics.fill(o.Topics)
	l.Jobs = l.Jobs.worst(o.Jobs) // a later run of the old code shows how long runs may take
	return l
}

// Worst returns the sample with the failures and durations of another one, where those are higher.
func (s Sample) Worst(other Sample) Sample {
	s = slices.Clone(s)
	for i := range s {
		l, o := &s[i], other.Of(s[i].Subject)
		if o.FailureRate() > l.FailureRate() {
			l.Ended, l.Failed = o.Ended, o.Failed
			l.HasOuter, l.HasDelivery, l.Left = o.HasOuter, o.HasDelivery, o.Left
			l.WorseHalf = o.WorseHalf
		}
		if l.P90 == 0 {
			l.Operations = o.Operations
		}
		l.Operations = l.Operations.worst(o.Operations)
		l.Topics = l.Topics.worst(o.Topics)
		l.Jobs = l.Jobs.worst(o.Jobs)
		if o.P90 > l.P90 {
			l.P50, l.P90 = o.P50, o.P90
		}
	}
	return s
}
