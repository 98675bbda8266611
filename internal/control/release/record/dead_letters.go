package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// DeadLetters counts the dead letters that the processes of one colour and version have made in the groups of
// a subscriber. A process that crashes takes its count with it, so there may be more.
type DeadLetters struct {
	Group    string    `yaml:"group" json:"group"` // the base group
	Color    sdk.Color `yaml:"color" json:"color"`
	Version  string    `yaml:"version,omitempty" json:"version,omitempty"`
	Messages int64     `yaml:"messages" json:"messages"`
}

// maxDeadLetterCounts limits [Facts.DeadLetters].
const maxDeadLetterCounts = 100

// MergeDeadLetters returns the higher of the known and the reported counts, sorted.
func MergeDeadLetters(known []DeadLetters, ch *sdk.Channel, release string, reports []sdk.Report) (all []DeadLetters) {
	counts := map[DeadLetters]int64{} // the keys have no count
	for i := range reports {
		for _, s := range fleet.GroupStates(&reports[i]) {
			if id := reports[i].Identity; s.Release == release && s.DeadLetters > 0 && ch.Has(id.Service) {
				counts[DeadLetters{Group: s.Group, Color: id.Color, Version: id.Version}] += s.DeadLetters
			}
		}
	}
	for _, d := range known {
		key := DeadLetters{Group: d.Group, Color: d.Color, Version: d.Version}
		counts[key] = max(counts[key], d.Messages)
	}
	for key, n := range counts {
		key.Messages = n
		all = append(all, key)
	}
	slices.SortFunc(all, func(a, b DeadLetters) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Color, b.Color), cmp.Compare(a.Version, b.Version))
	})
	return all[:min(len(all), maxDeadLetterCounts)]
}

// DeadLetterText names the dead letters of the release and the command that delivers them again. It returns "" if
// there are none.
func (r *Record) DeadLetterText() string {
	byGroup := map[string]int64{}
	for _, d := range r.Facts.DeadLetters {
		byGroup[d.Group] += d.Messages
	}
	var counts []string
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		counts = append(counts, fmt.Sprintf("%d in group %s", byGroup[group], group))
	}
	if len(counts) == 0 {
		return ""
	}
	return fmt.Sprintf("at least %s; to deliver them again: bluegreen mq replay %s --dead-letters --since '%s'", strings.Join(counts, ", "), r.Channel, message.Stamp(r.StartTime()))
}
