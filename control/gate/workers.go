package gate

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/inventory"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// workerJoinTime is the time that a loop gets to join its queue, handle an item and report it.
const workerJoinTime = time.Minute

// findUntriedWorkers returns a finding for each worker that is busy on the old code and has not succeeded on the new
// code. It is for the verdict before the old code is drained. The SDK cannot give a loop any work: a single partition
// or a lock may keep all of it on the old code. rulesAge is the time since the last publish.
func findUntriedWorkers(operations []Operation, newCode sdk.Color, rulesAge time.Duration) (found []Finding) {
	for _, o := range operations {
		if !o.IsSilent || !inventory.IsWorker(o.Name) {
			continue
		}
		f := Finding{
			Service: o.Service, Operation: o.Name, Of: o.Of, New: newCode, Bad: o.Failed, All: o.Requests,
			State: Different, Name: o.Service + " " + outcome.GroupOf(o.Name) + " " + measureUntried,
		}
		if o.Requests.Of(newCode) == 0 {
			f.Measure = measureUnused
		}
		if rulesAge < workerJoinTime {
			f.State = Undecided
		}
		found = append(found, f)
	}
	return found
}

// isBlockedWorker reports whether a worker's late items are no chance, although there may be only one: that item
// blocks its loop, so no more evidence comes. With equal code, a single late item would be among the few items of the
// new code in at most one of oldItemsPerNewItem releases.
func isBlockedWorker(operation string, newLate, oldLate requestCounts) bool {
	const oldItemsPerNewItem = 200
	return inventory.IsWorker(operation) && oldLate.bad == 0 && oldLate.total >= oldItemsPerNewItem*newLate.total
}
