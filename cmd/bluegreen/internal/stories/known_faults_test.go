package stories

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// knownFaults has the stories in which the product still breaks a promise. When a fault is mended, its story moves
// to [namedStories].
var knownFaults = []struct {
	name, story string
	promise     string // the only one that may break
	fault       string
	isRare      bool // most runs keep the promise
}{
	{
		name:    "new entry host while Nacos is down",
		story:   "ramp=quick processes=1 rate=4 entry=inside outage/1m@deploy-blue scale-out:order-green@deploy-blue+1s",
		promise: "healthy call failed",
		fault:   "after 30 s without Nacos, a new host takes requests from the balancer although it knows no provider",
	},
	{
		name:    "scale-in after Nacos has failed twice",
		story:   "ramp=quick services=1 rate=4 unattended=true flap:order-green-0/1m@deploy-blue scale-in:order-green@deploy-blue+20s",
		promise: "healthy call failed",
		fault:   "in a second outage, callers know only the instances that had registered again, and fail if those stop",
	},
}

// TestKnownFaults never passes a story. It skips the story while the fault is as described, and fails otherwise.
func TestKnownFaults(t *testing.T) {
	for _, tt := range knownFaults {
		t.Run(tt.name, func(t *testing.T) {
			r := world.Run(t, runCommand, parse(t, tt.story), 1)
			for promise, example := range r.Broken {
				if promise != tt.promise {
					t.Errorf("%s %s\n\tmake world N=1 STORY='%s'", promise, example, tt.story)
				}
			}
			if r.Broken[tt.promise] == "" && !tt.isRare {
				t.Errorf("got no finding %q; if the fault is mended, move the story to namedStories", tt.promise)
			}
			t.Skipf("known fault: %s", tt.fault)
		})
	}
}
