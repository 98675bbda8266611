package stories

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// TestBadChangesWithNeighbors runs the rows of TestNeighborAims in which the harm shows in a neighbour.
func TestBadChangesWithNeighbors(t *testing.T) {
	for _, tt := range []struct {
		change    harmfulChange
		layout    string
		maxHarmed int
	}{
		{hidesBrokenCallee, "loose", 60},
		{crashesCallee, "loose", 500}, // the runner tests the new code twice
		{poisonsSharedGroup, "inside", 60},
		{poisonsOrderedGroup, "apart", 300}, // also the messages of the old code wait
	} {
		t.Run(tt.change.name, func(t *testing.T) {
			r := tell(t, tt.change.parse(t, tt.layout), 1)
			tt.change.check(t, r, tt.layout, *seedFlag)
			if r.Harmed == 0 || r.Harmed > tt.maxHarmed {
				t.Errorf("got %d bad requests, want 1 to %d", r.Harmed, tt.maxHarmed)
			}
		})
	}
}

// oneStep is the ramp of the good changes. With half of the requests, the gate soon has enough of them for a verdict.
const oneStep = "ramp: {steps: [50], hold: 2m}"

// TestGoodChangesWithNeighbors has the good releases in which a neighbour's counts differ most between the colours.
func TestGoodChangesWithNeighbors(t *testing.T) {
	for _, tt := range []struct{ name, story string }{
		{"a new optional call to a flaky operation", "neighbors=loose change=optional"},
		{"a retry that does not help", "neighbors=apart change=retry hard=30"},
		{"only hard requests pass a cache", "neighbors=loose change=cache hard=10"},
		{"a gray rule selects hard requests", "neighbors=loose rule=blue:hard hard=20 hard-for=mail"},
		{"flaky consumers with a backlog", "neighbors=inside errors=5 burst/2m@start"},
		{"a database comes and goes", "neighbors=loose database:60/20s@share-blue+10s database:60/30s@share-blue+1m database:60/20s@share-blue+2m"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := parse(t, neighborhood+"rate=6 "+tt.story)
			s.Plan = oneStep
			if got := endOf(tell(t, s, 1)); got.Status != record.Completed {
				t.Errorf("got %s: %s; want a release that completes without a question", got.StatusText(), got.Why)
			}
		})
	}
}

func TestReleaseNamesTheBadReleaseOfItsNeighbor(t *testing.T) {
	s := parse(t, neighborhood+"neighbors=apart team-release:stock@start+5s team-bug:stock@share-blue+40s")
	s.Plan = oneStep
	r := tell(t, s, 1)
	if got := endOf(r); got.Status != record.Completed {
		t.Errorf("got %s: %s; want a release that completes without a question", got.StatusText(), got.Why)
	}
	if !r.OtherRecord.HasOwnRollback() {
		t.Errorf("got %s for the release of stock, want that its gate has rolled it back", r.OtherRecord.State.StatusText())
	}
	const want = "because of release stock-v2 of channel team-stock"
	if got := r.Record.Log[len(r.Record.Log)-1].String(); !strings.Contains(got, want) {
		t.Errorf("got %q at the end of the history, want failures %s", got, want)
	}
}
