package baseline

import (
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Foreign is the part of the failures in a [Tally] that the releases of other channels have caused.
type Foreign struct {
	Failed int64 `yaml:"failed,omitempty" json:"failed"`
	// Channel and Release name the last of these releases.
	Channel string `yaml:"channel,omitempty" json:"channel"`
	Release string `yaml:"release,omitempty" json:"release"`
	// HasEarlier means that Failed includes the failures of an earlier one.
	HasEarlier bool `yaml:"earlier,omitempty" json:"hasEarlier,omitempty"`
}

var (
	textForeign        = message.Declare("harm.foreign", "%s, about %d of them because of release %s of channel %s")
	textForeignSeveral = message.Declare("harm.foreign-several", "%s, about %d of them because of other releases, last %s of channel %s")
)

// AddTo returns a text about failed requests with the part that other releases have caused.
func (f Foreign) AddTo(failures message.Message) message.Message {
	switch {
	case f.Failed == 0:
		return failures
	case f.HasEarlier:
		return textForeignSeveral.New(failures, f.Failed, f.Release, f.Channel)
	}
	return textForeign.New(failures, f.Failed, f.Release, f.Channel)
}

// Surge is a time in which more whole requests fail than usual. It also shows failures that are too rare to be harm, or
// that come from a service outside the channel. The zero value means that there is none.
type Surge struct {
	Since  time.Time `yaml:"since,omitempty"`
	SeenAt time.Time `yaml:"seenAt,omitempty"` // when it has last grown
	// Failed is the number of failures above the usual ones, up to SeenAt. It is 0 while chance may explain them.
	Failed int64 `yaml:"failed,omitempty"`
	// Pending adds up the later failures, minus twice the usual ones. It never falls below 0.
	Pending float64 `yaml:"pending,omitempty"`
	// Before is the tally before the surge.
	Before Tally `yaml:"before,omitempty"`
}

const (
	// maxSurgeGap is the time without growth that ends a surge.
	maxSurgeGap = time.Minute
	// surgeStep is the value of [Surge.Pending] at which a surge grows.
	surgeStep = 2.5
	// A baseline is too short to show rare failures. So the rate in the tally is usual too, between these limits.
	minUsualRate, maxUsualRate = 0.0005, 0.005
)

// Follow returns the surge after a tally has grown from one value to another.
func (s Surge) Follow(from, to Tally, baseline Sample, now time.Time) Surge {
	if now.Sub(s.SeenAt) > maxSurgeGap {
		s = Surge{Since: now, SeenAt: now, Before: from}
	}
	earlier := float64(s.Before.Failed-s.Before.Foreign.Failed) / float64(max(1, s.Before.Ended))
	usual := max(baseline.Of(wholeRequests).FailureRate(), min(earlier, maxUsualRate), minUsualRate)
	s.Pending = max(0, s.Pending+float64(to.Failed-from.Failed)-2*usual*float64(to.Ended-from.Ended))
	if s.Pending >= surgeStep {
		s.Failed = max(s.Failed, to.Failed-s.Before.Failed-int64(math.Round(usual*float64(to.Ended-s.Before.Ended))))
		s.SeenAt, s.Pending = now, 0
	}
	if s.Failed == 0 && s.Pending == 0 {
		return Surge{}
	}
	return s
}

// IsNotable reports whether the surge has more failures than chance explains.
func (s Surge) IsNotable() bool { return s.Failed > 0 }

// ChargedTo returns [Tally.Foreign] if a release of another channel has caused the surge.
func (s Surge) ChargedTo(channel, release string) Foreign {
	earlier := s.Before.Foreign
	isAnother := earlier.Failed > 0 && (earlier.Channel != channel || earlier.Release != release)
	return Foreign{Failed: earlier.Failed + s.Failed, Channel: channel, Release: release, HasEarlier: earlier.HasEarlier || isAnother}
}
