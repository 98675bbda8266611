package world

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// GoodNeighborhood is a kind of good release of order, with the shortest plan and without an operator.
type GoodNeighborhood struct {
	Name    string
	layouts []string                // values of [Story.Neighbors]
	draw    func(*rand.Rand) string // settings and events
	// Stride is the distance between the seeds of a measurement. It is above 1 if a release takes long to simulate.
	Stride uint64
}

// Draw returns the story of a seed. The seeds take turns with the layouts of the channels.
func (g GoodNeighborhood) Draw(seed uint64) (Story, error) {
	layout := g.layouts[seed%uint64(len(g.layouts))]
	return Parse("processes=1 ramp=default unattended=true rate=6 errors=0.1 neighbors=" + layout + " " + g.draw(rand.New(rand.NewPCG(seed, 7))))
}

func drawSeconds(r *rand.Rand, least, most int) time.Duration {
	return time.Duration(least+r.IntN(most-least+1)) * time.Second
}

var (
	allLayouts   = []string{neighborsInside, neighborsLoose, neighborsApart}
	aloneLayouts = []string{neighborsLoose, neighborsApart}
	teamLayouts  = []string{neighborsApart}
)

func always(story string) func(*rand.Rand) string { return func(*rand.Rand) string { return story } }

// inRamp returns a moment in the first minutes of the new code.
func inRamp(r *rand.Rand) string { return fmt.Sprint("share-blue+", drawSeconds(r, 0, 150)) }

// otherRelease begins so that the other team's new code has a share during the ramp of order.
func otherRelease(r *rand.Rand, service string) string {
	return fmt.Sprintf("team-release:%s@start+%v", service, drawSeconds(r, 2, 40))
}

// GoodNeighborhoods lists the good releases that the gate must let pass in spite of their neighbours.
//
// In a large channel, stock is no neighbour. The gate then compares its own counts, which a new optional call and a cache
// for easy requests make worse. That is a limit of the product, so these two rows have only small channels.
var GoodNeighborhoods = []GoodNeighborhood{
	{"flaky neighbours", allLayouts, func(r *rand.Rand) string { return "errors=" + oneOf(r, "2", "5", "10", "20") }, 1},
	{"a neighbour restarts", aloneLayouts, func(r *rand.Rand) string {
		return fmt.Sprintf("%[1]s:%[2]s-blue/%[3]v@%[4]s %[1]s:%[2]s-green/%[3]v@%[5]s",
			oneOf(r, "kill", "stop"), oneOf(r, "stock", "stock", "mail", "books", "front"), drawSeconds(r, 1, 20), inRamp(r), inRamp(r))
	}, 1},
	{"its good release", teamLayouts, func(r *rand.Rand) string { return otherRelease(r, oneOf(r, "stock", "stock", "mail", "front")) }, 1},
	{"its bad release", teamLayouts, func(r *rand.Rand) string {
		service := oneOf(r, "stock", "stock", "stock", "mail", "front")
		return fmt.Sprintf("%s team-bug:%s@%s", otherRelease(r, service), service, oneOf(r, "start", inRamp(r), inRamp(r)))
	}, 1},
	{"a backlog", allLayouts, func(r *rand.Rand) string {
		return fmt.Sprintf("errors=2 burst/%v@%s", drawSeconds(r, 60, 180), oneOf(r, "start", "deploy-blue", inRamp(r)))
	}, 1},
	{"thirty flaky neighbours", []string{neighborsLoose}, always("callees=30 errors=10"), 5},
	{"a new optional call", aloneLayouts, always("change=optional"), 1},
	{"an optional call that others make", allLayouts, always("change=joins"), 1},
	{"a retry", allLayouts, always("change=retry errors=15"), 1},
	{"a retry that does not help", allLayouts, always("change=retry hard=30"), 1},
	{"a cache", allLayouts, always("change=cache errors=5"), 1},
	{"a cache for easy requests", aloneLayouts, always("change=cache hard=10"), 1},
	{"a gray rule", allLayouts, func(r *rand.Rand) string {
		return "hard=10 rule=" + oneOf(r, "blue:hard hard-for=mail", "green:hard hard-for=mail", "blue:30")
	}, 1},
	{"a database comes and goes", allLayouts, func(r *rand.Rand) (story string) {
		percent, at := oneOf(r, 30, 60, 100), drawSeconds(r, 0, 60)
		for range 4 {
			lasts := drawSeconds(r, 10, 40)
			story += fmt.Sprintf(" database:%d/%v@share-blue+%v", percent, lasts, at)
			at += lasts + drawSeconds(r, 10, 60)
		}
		return story
	}, 1},
}
