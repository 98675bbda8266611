package world

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
)

// falseNotice is the promise that a release names no work outside its control, because no story has an oversight.
const falseNotice = "notice without an oversight"

// checkNoGaps judges what the runner has recorded. After a fault, a sender may really send no reports.
func (j *judge) checkNoGaps() {
	for _, gap := range j.world.record.Load().Facts.Gaps {
		if gap.Kind == string(census.PlainProducers) && strings.Contains(gap.Text.String(), "topic "+feedTopic+",") {
			continue // the producer of the feed really has no SDK
		}
		if strings.Contains(gap.Text.String(), "calls "+looseService+", whose processes have colours but no channel") {
			continue // that service of a train really has none
		}
		if j.world.Neighbors == neighborsLoose && strings.Contains(gap.Text.String(), "whose processes have colours but no channel") {
			continue
		}
		lacksSender := gap.Kind == string(census.PlainCallers) || gap.Kind == string(census.PlainProducers)
		if !lacksSender || !j.hasSeenFault.Load() {
			j.breaks(falseNotice, "%s", gap.Text)
		}
	}
}
