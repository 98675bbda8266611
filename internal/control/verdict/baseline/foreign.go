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

// Surge is a time in which more whole requests fail than in the baseline. It also shows failures that are too rare
// to be harm, or that come from a service outside the channel. The zero value means that there is none.
type Surge struct {
	Since  time.Time `yaml:"since,omitempty"`
	SeenAt time.Time `yaml:"seenAt,omitempty"` // when it has last grown
	// Failed is the number of failures that the baseline does not explain, up to SeenAt.
	Failed int64 `yaml:"failed,omitempty"`
	// Before is the tally before the surge.
	Before Tally `yaml:"before,omitempty"`
}

const (
	// maxSurgeGap is the time without further failures that ends a surge.
	maxSurgeGap = time.Minute
	// minSurge is the number of failures from which a surge is worth a search for its cause.
	minSurge = 3
)

// Follow returns the surge after a tally has grown from one value to another.
func (s Surge) Follow(from, to Tally, baseline Sample, now time.Time) Surge {
	if s.Since.IsZero() || now.Sub(s.SeenAt) > maxSurgeGap {
		s = Surge{Since: now, Before: from}
	}
	usual := baseline.Of(wholeRequests).FailureRate() * float64(to.Ended-s.Before.Ended)
	failed := float64(to.Failed - s.Before.Failed)
	if excess := int64(math.Round(failed - usual)); excess > s.Failed && failed > 2*usual {
		s.Failed = excess
		s.SeenAt = now
	}
	if s.Failed == 0 || s.Failed < minSurge && failed <= 2*usual {
		return Surge{}
	}
	return s
}

// IsNotable reports whether the surge has more failures than chance explains.
func (s Surge) IsNotable() bool { return s.Failed >= minSurge }

// ChargedTo returns [Tally.Foreign] if a release of another channel has caused the surge.
func (s Surge) ChargedTo(channel, release string) Foreign {
	earlier := s.Before.Foreign
	isAnother := earlier.Failed > 0 && (earlier.Channel != channel || earlier.Release != release)
	return Foreign{Failed: earlier.Failed + s.Failed, Channel: channel, Release: release, HasEarlier: earlier.HasEarlier || isAnother}
}
