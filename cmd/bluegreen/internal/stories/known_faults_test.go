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
		name:    "restart looks like a deployment that has returned early",
		story:   "ramp=quick processes=1 rate=20 deploy=early rollback@deploy-green stop:stock-green-0/2s@deploy-green+110ms",
		promise: "healthy call failed",
		fault:   "the runner takes a supervisor's restart for the deployment, so the real restart meets a colour that serves",
	},
	{
		name:    "overload hides failing code",
		story:   "ramp=quick services=1 processes=1 rate=4 capacity=3 work=messages replace@deploy-blue bad:order-flaky@start+1.763s outage/10s@start+3.841s",
		promise: "bad code not stopped",
		fault:   "while one colour is overloaded, the gate leaves failing code its share for 5 minutes before it asks",
		isRare:  true,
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
