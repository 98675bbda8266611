package tally

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sample contains the split of the roots in one channel during one step.
type Sample struct {
	Step    string            `json:"step"`
	Channel string            `json:"channel"`
	Want    sdk.PerColor[int] `json:"want"`
	Roots   int               `json:"roots"`
	Blue    int               `json:"blue"`
	Low     float64           `json:"low"`  // lower limit of blue's part; set by Judge
	High    float64           `json:"high"` // upper limit of blue's part; set by Judge
	open    int               // in-flight requests that started in this step
}

// WantBlue returns blue's part of the expected share, in [0,1].
func (s *Sample) WantBlue() float64 {
	return float64(s.Want.Blue) / float64(s.Want.Blue+s.Want.Green)
}

// PartBlue returns the measured part of blue, or 0 for an empty sample.
func (s *Sample) PartBlue() float64 {
	if s.Roots == 0 {
		return 0
	}
	return float64(s.Blue) / float64(s.Roots)
}

// Judge sets the interval. It returns the reason why the sample fails, or "". alpha is the
// probability that it fails although the share is correct.
func (s *Sample) Judge(minRoots int, alpha float64) string {
	s.Low, s.High = Interval(s.Blue, s.Roots, alpha)
	switch want := s.WantBlue(); {
	case s.Roots < minRoots:
		return fmt.Sprintf("%s, %s: %d roots, want at least %d", s.Step, s.Channel, s.Roots, minRoots)
	case want < s.Low || want > s.High:
		return fmt.Sprintf("%s, %s: blue got %.2f %% of %d roots, so its share is in [%.2f, %.2f] %%, want %.2f %%",
			s.Step, s.Channel, 100*s.PartBlue(), s.Roots, 100*s.Low, 100*s.High, 100*want)
	}
	return ""
}

// verifySamples checks all samples. The probability that any of them fails wrongly is at most
// FamilyError.
func verifySamples(samples []*Sample, minRoots int) (failures []string) {
	for _, s := range samples {
		if f := s.Judge(minRoots, FamilyError/float64(len(samples))); f != "" {
			failures = append(failures, f)
		}
	}
	return failures
}

// OpenStep starts the sample of a step in a channel. It contains the requests that start from now
// on.
func (c *Collector) OpenStep(step, channel string, want sdk.PerColor[int]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &Sample{Step: step, Channel: channel, Want: want}
	c.current[channel] = s
	c.v.Samples = append(c.v.Samples, s)
}

// CloseStep ends the sample of a channel. Requests that start from now on are not part of it. The
// share may change when Idle returns true.
func (c *Collector) CloseStep(channel string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.current, channel)
}

// Idle reports whether all requests of closed samples have ended.
func (c *Collector) Idle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.v.Samples {
		if s.open > 0 && c.current[s.Channel] != s {
			return false
		}
	}
	return true
}

// Sampling reports whether a channel has an open sample.
func (c *Collector) Sampling(channel string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current[channel] != nil
}

// Roots returns the number of roots in the open sample of a channel.
func (c *Collector) Roots(channel string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.current[channel]; s != nil {
		return s.Roots
	}
	return 0
}
