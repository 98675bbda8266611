package tally

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sample contains the split of the requests in one channel during one step.
type Sample struct {
	Step             string            `json:"step"`
	Channel          string            `json:"channel"`
	WantShare        sdk.PerColor[int] `json:"want"`
	Requests         int               `json:"roots"`
	BlueRequests     int               `json:"blue"`
	LowerBound       float64           `json:"low"`  // lower limit of blue's part; set by Verify
	UpperBound       float64           `json:"high"` // upper limit of blue's part; set by Verify
	inFlightRequests int               // in-flight requests that started in this step
}

// WantBlueFraction returns blue's part of the expected share, in [0,1].
func (s *Sample) WantBlueFraction() float64 {
	return float64(s.WantShare.Blue) / float64(s.WantShare.Blue+s.WantShare.Green)
}

// BlueFraction returns the measured part of blue, or 0 for an empty sample.
func (s *Sample) BlueFraction() float64 {
	if s.Requests == 0 {
		return 0
	}
	return float64(s.BlueRequests) / float64(s.Requests)
}

// Verify sets the interval. It returns the reason why the sample fails, or "". alpha is the
// probability that it fails although the share is correct.
func (s *Sample) Verify(minRoots int, alpha float64) string {
	s.LowerBound, s.UpperBound = ConfidenceInterval(s.BlueRequests, s.Requests, alpha)
	switch want := s.WantBlueFraction(); {
	case s.Requests < minRoots:
		return fmt.Sprintf("step %s, channel %s: the sample has %d requests, want at least %d", s.Step, s.Channel, s.Requests, minRoots)
	case want < s.LowerBound || want > s.UpperBound:
		return fmt.Sprintf("step %s, channel %s: blue got %.2f %% of %d requests, so its share is in [%.2f, %.2f] %%, want %.2f %%",
			s.Step, s.Channel, 100*s.BlueFraction(), s.Requests, 100*s.LowerBound, 100*s.UpperBound, 100*want)
	}
	return ""
}

// verifySamples checks all samples. The probability that any of them fails wrongly is at most
// FalseAlarmProbability.
func verifySamples(samples []*Sample, minRoots int) (failures []string) {
	for _, s := range samples {
		if f := s.Verify(minRoots, FalseAlarmProbability/float64(len(samples))); f != "" {
			failures = append(failures, f)
		}
	}
	return failures
}

// StartSample starts the sample of a step in a channel. It contains the requests that start from now
// on.
func (c *Collector) StartSample(step, channel string, want sdk.PerColor[int]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &Sample{Step: step, Channel: channel, WantShare: want}
	c.openSamples[channel] = s
	c.verdict.Samples = append(c.verdict.Samples, s)
}

// EndSample ends the sample of a channel. Requests that start from now on are not part of it. The
// share may change when AreEndedSamplesComplete returns true.
func (c *Collector) EndSample(channel string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.openSamples, channel)
}

// AreEndedSamplesComplete reports whether all requests of closed samples have ended.
func (c *Collector) AreEndedSamplesComplete() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.verdict.Samples {
		if s.inFlightRequests > 0 && c.openSamples[s.Channel] != s {
			return false
		}
	}
	return true
}

// IsSampling reports whether a channel has an open sample.
func (c *Collector) IsSampling(channel string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.openSamples[channel] != nil
}

// SampleSize returns the number of requests in the open sample of a channel.
func (c *Collector) SampleSize(channel string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.openSamples[channel]; s != nil {
		return s.Requests
	}
	return 0
}
