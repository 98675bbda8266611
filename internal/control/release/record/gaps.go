package record

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

var moreGaps = message.Declare("coverage.more-gaps", "there is more such work, which bluegreen lint lists")

// Gap is work that the release has not controlled, or could not judge.
type Gap struct {
	Service string        `yaml:"service,omitempty" json:"service,omitempty"`
	Kind    string        `yaml:"kind,omitempty" json:"kind,omitempty"`
	Text    message.Coded `yaml:"text" json:"text"`
}

// maxGaps limits [Facts.Gaps], apart from a last entry that says so.
const maxGaps = 10

// Gaps lists the gaps of a release.
type Gaps []Gap

// With returns a copy with a gap. That replaces an earlier one of the same service and kind.
func (gaps Gaps) With(gap Gap) Gaps {
	gaps = slices.Clone(gaps)
	switch i := slices.IndexFunc(gaps, func(g Gap) bool { return g.Service == gap.Service && g.Kind == gap.Kind }); {
	case i >= 0:
		gaps[i] = gap
	case len(gaps) < maxGaps:
		gaps = append(gaps, gap)
	case len(gaps) == maxGaps:
		gaps = append(gaps, Gap{Text: moreGaps.New().Coded()})
	}
	return gaps
}
