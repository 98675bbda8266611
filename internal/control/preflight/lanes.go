package preflight

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
)

func findLaneLeaks(s *Snapshot) (all []Finding) {
	if s.Index == nil || s.Unreadable != nil { // a missing report would make its process look like a caller without the SDK
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(s.Index.Lanes)) {
		for _, leak := range coverage.FindLaneLeaks(s.Index.Lanes[name].Services, s.Reports, s.Now) {
			all = append(all, Finding{Subject: "lane " + name, Text: leak.Text, Remedy: leak.Remedy})
		}
	}
	return all
}
