package baseline

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CarriedPart returns the part of all work that a colour has had since it got a part of the requests. The result is
// below that part if the messages of a service have clearly not followed the share.
func (c Counts) CarriedPart(color sdk.Color, part float64, since time.Time) float64 {
	const tolerated = 0.05 // queues take a moment to move
	carried := part
	for subject, s := range c.series {
		if subject.Of != messages {
			continue
		}
		kept := s.countSince(color.Other(), since)
		counts := stats.Counts{Bad: kept, Total: kept + s.countSince(color, since)}
		if counts.EvidenceAbove(1-part+tolerated) >= stats.Suspicious {
			carried = min(carried, 1-counts.Rate())
		}
	}
	return carried
}

func (s *series) countSince(color sdk.Color, since time.Time) (ended int64) {
	for slot, counts := range s.bySlot(color, answerScope) {
		if slot.Time().After(since) {
			ended += counts.Ended
		}
	}
	return ended
}

// HasBackgroundWork reports whether the channel has busy queues or refused job runs. Their harm shows later than that of
// requests.
func (c Counts) HasBackgroundWork() bool {
	for subject, s := range c.series {
		if subject.Of == messages && s.rate >= busyRate {
			return true
		}
	}
	for _, processes := range c.jobs {
		if len(refusedJobs(processes)) > 0 {
			return true
		}
	}
	return false
}

// IsWaitGrowing reports whether the backlog of a topic grows on a colour, for whatever reason.
func (c Counts) IsWaitGrowing(color sdk.Color) bool {
	for _, s := range c.series {
		for _, d := range s.queues.delays[color] {
			if d.BehindFor > 0 {
				return true
			}
		}
	}
	return false
}
