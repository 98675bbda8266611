package observe

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLastPublishIsDescribedByItsStep(t *testing.T) {
	for note, want := range map[string]string{
		"share 1:3":                     "give blue 25% and green 75%",
		"share 1:3: v2: a fix":          "give blue 25% and green 75%: v2: a fix",
		"probe: blue is quiet":          "ask the processes for new reports",
		"probe: blue is quiet: v2":      "ask the processes for new reports: v2",
		"lift: share 1:3":               "lift: share 1:3",
		"probe: a step of a later kind": "probe: a step of a later kind",
	} {
		ch := &sdk.Channel{Share: sdk.PerColor[int]{Blue: 1, Green: 3}, Publish: sdk.PublishInfo{Note: note}}
		if got := describePublish(ch); got != want {
			t.Errorf("%q: got %q, want %q", note, got, want)
		}
	}
}
