package world

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestCountsHaveLimitsForAnyNumberOfStories(t *testing.T) {
	const aborted = "good code was aborted"
	for _, tt := range []struct {
		kind           string
		count, stories int
		want           string // in the error
	}{
		{aborted, 3, 20, ""},
		{aborted, 4, 20, "want at most 3"},
		{aborted, 52, 3000, ""},
		{aborted, 53, 3000, "want at most 52"},
		{"a new exception", 1, 3000, "has no limit"},
	} {
		var counts Counts
		for i := range tt.stories {
			r := Result{Record: record.Record{State: record.State{Status: record.Completed}}}
			if i < tt.count {
				r.Notes = map[string]string{tt.kind: ""}
			}
			counts.Add(r)
		}
		err := counts.Check()
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s in %d of %d stories: got %v, want %q", tt.kind, tt.count, tt.stories, err, tt.want)
		}
	}
}
