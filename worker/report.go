package worker

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Values of [sdk.Work.State].
const (
	stateActive   = "active"
	stateFailed   = "the loop failed: " // and the error
	stateDraining = "draining"
	stateHanging  = "does not stop"
	stateDrained  = "drained"
)

// status contains the parts of a report whose change the client must hear of.
type status struct {
	state         string
	blocker       sdk.Blocker // zero: none
	hasMemberList bool
}

func (r *runner) status() status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return status{r.state(), r.blocker(), r.hasMemberList}
}

// state describes the worker. The caller holds r.mu.
func (r *runner) state() string {
	switch {
	case r.lastFailure != "":
		return stateFailed + r.lastFailure
	case r.current != nil || r.isWanted():
		return stateActive
	case len(r.calls) == 0:
		return stateDrained
	case time.Since(r.calls[0].stopRequestedAt) >= hangLimit:
		return stateHanging
	}
	return stateDraining
}

// blocker returns why the next step of the release must wait. A loop that fails is no reason: the verdict decides on
// it. The caller holds r.mu.
func (r *runner) blocker() sdk.Blocker {
	ch, color := activeChannel(r.client.Rules(), r.self), r.self.Color
	if ch == nil || r.isStopping || ch.IsWithdrawn(color) {
		return sdk.Blocker{}
	}
	newCode, part := ch.RampOf(sdk.KindMQ, r.self.Service, r.group)
	switch {
	case r.isRefresh && awaitsFirstShare(ch, color) && (r.current == nil || !r.current.hasSucceeded):
		isUrgent := ch.Release.Back || ch.IsWaived(r.self.Service, color.Other())
		if !isUrgent || r.wantedSince.IsZero() || time.Since(r.wantedSince) < hangLimit {
			return wiretext.WorkerNotRefreshed.New(r.group)
		}
	case r.isWanted():
	case ch.DrainedColor() == color && ch.StageOf(color) <= sdk.Registered && len(r.calls) > 0:
		return wiretext.WorkerNotStopped.New(r.group)
	case newCode == color && part > 0 && !r.peers.isKnown():
		return wiretext.WorkerNotListed.New(r.group)
	}
	return sdk.Blocker{}
}

// Behind implements [sdk.Part].
func (r *runner) Behind(ch *sdk.Channel) []sdk.Blocker {
	if blocker := r.status().blocker; !blocker.IsZero() && ch.IsActive() && ch.Has(r.self.Service) {
		return []sdk.Blocker{blocker}
	}
	return nil
}

// Work implements [sdk.Worker]. A loop that has not returned may hold items, so it is not drained.
func (r *runner) Work(ch *sdk.Channel) []sdk.Work {
	work := sdk.Work{Name: r.group}
	if now := r.client.Rules().Channel(ch.Name); now != nil { // read the revision before the state that depends on it
		work.Revision = now.Revision
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	work.Drained, work.Starts, work.State = !r.isWanted(), r.starts, r.state()
	for _, w := range r.calls {
		work.Drained = work.Drained && w.hasReturned
		work.Running += w.runningItems
	}
	return []sdk.Work{work}
}

func (r *runner) inventory() inventory.Inventory {
	return inventory.Inventory{Groups: map[string]inventory.Group{r.group: {IsBroadcast: r.isRefresh, DividesQueues: r.status().hasMemberList}}}
}
