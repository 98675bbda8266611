package baseline

import "slices"

// A level fails if it has at least this part and this number of failed requests.
const (
	failingRate  = 0.05
	failingCount = 5
)

// IsFailing reports whether so many requests fail that the level shows an outage.
func (l Level) IsFailing() bool {
	if l.Of == messages {
		return false
	}
	return l.Failed >= failingCount && l.FailureRate() >= failingRate
}

// WithoutOutage returns the sample with the failures of a later one, for subjects that have stopped failing since.
// An outage during the sample would otherwise hide all later harm.
func (s Sample) WithoutOutage(later Sample) Sample {
	const improvement = 10
	s = slices.Clone(s)
	for i, l := range s {
		o := later.Of(l.Subject)
		hasRecovered := o.Ended >= enoughRequests && improvement*o.FailureRate() < l.FailureRate()
		if l.IsFailing() && hasRecovered {
			s[i].Ended = o.Ended
			s[i].Failed = o.Failed
			s[i].Left = o.Left
		}
	}
	return s
}

// FailsMoreThan reports whether a level fails, and at least half as often again as a usual one. That may be the zero Level.
func (l Level) FailsMoreThan(usual Level) bool {
	return l.IsFailing() && l.FailureRate() >= 1.5*usual.FailureRate()
}
