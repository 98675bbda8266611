package difference

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// UnwatchedLibraries returns the libraries with which a process may start work that it does not report. The SDK cannot
// tell which library a worker uses, so one loop stands for all of them, and a ticker or a job for all schedulers.
func UnwatchedLibraries(r *sdk.Report) []string {
	own := ReadInventory(r)
	switch {
	case HasWorkerLoop(own):
		return nil
	case slices.Contains(r.Caps, sdk.KindJob), slices.ContainsFunc(slices.Collect(maps.Keys(own.Groups)), inventory.IsWorker):
		return readLibraries(r).Queues
	}
	return LinkedLibraries(r)
}

// LinkedLibraries returns the well-known queues and schedulers that a process links.
func LinkedLibraries(r *sdk.Report) []string {
	linked := readLibraries(r)
	return slices.Concat(linked.Queues, linked.Schedulers)
}

func readLibraries(r *sdk.Report) inventory.Libraries {
	sections, _ := sdk.ReadSections[inventory.Libraries](r, inventory.LibrariesSection) // an invalid section counts as missing
	return append(sections, inventory.Libraries{})[0]
}

// HasWorkerLoop reports whether a process has a worker that takes work from a queue.
func HasWorkerLoop(own inventory.Inventory) bool {
	for name, g := range own.Groups {
		if inventory.IsWorker(name) && !g.IsBroadcast {
			return true
		}
	}
	return false
}
