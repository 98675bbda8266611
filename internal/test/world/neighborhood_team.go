package world

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// bugPercent is the part of its work that the other team's bad code fails.
const bugPercent = 60

// otherTeam releases a neighbour through its own channel.
type otherTeam struct {
	buggy  atomic.Value // the service whose new code fails
	record atomic.Pointer[record.Record]
}

// fails draws whether the other team's bad code fails a piece of work.
func (t *otherTeam) fails(p *process) bool {
	return t.buggy.Load() == p.host.service && p.version == newVersion && p.world.random.happens(bugPercent)
}

// releaseNeighbor begins the other team's release. Its new code has half of the requests for four minutes, so a fault
// in it harms both colours of order. After an abort, that release rolls back by itself.
func (w *world) releaseNeighbor(e Event) {
	channel := teamChannel(e.Target)
	const text = "apiVersion: bluegreen/v1\nchannel: %s\ndeploy: {url: http://%s/}\nramp: {steps: [50], hold: 4m}\n"
	plan := w.writeFile(channel+".yaml", fmt.Sprintf(text, channel, deployHost))
	w.startCommand("apply", plan, "--set", e.Target+"="+newVersion, "--release", e.Target+"-"+newVersion)
}

// deployNeighbor is the system behind deploy.url for the other team.
func (w *world) deployNeighbor(ctx context.Context, d *record.Deployment) error {
	for _, service := range d.Services {
		awaitExits(ctx, w.install(group{service, d.Color}, d.Versions[service], nil))
	}
	return context.Cause(ctx)
}

// followOtherTeam records the other team's release. Nacos calls it under its lock.
func (w *world) followOtherTeam(dataID, content string) {
	channel, isRelease := strings.CutPrefix(dataID, catalog.Release)
	if !isRelease || !w.hasNeighborhood() {
		return
	}
	rec, err := record.Parse(channel, content)
	if w.judge.checkSetup(err); err != nil {
		return
	}
	before := w.otherTeam.record.Swap(rec)
	for _, c := range rec.Log {
		if before == nil || c.Revision > before.Revision {
			w.logf("RELEASE %s %d: %v", channel, c.Revision, c)
		}
	}
}
