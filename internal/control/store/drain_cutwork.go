package store

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// warnOfCutWork names each worker whose items were cancelled on the colour, with the remedy.
func (d *drain) warnOfCutWork() {
	byWorker := map[string]cutwork.Cut{}
	own := fleet.MatchColor(d.op.doc.Channel, d.color)
	d.op.roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			if own(m.Report.Identity) {
				addCuts(byWorker, &m.Report)
			}
		}
	})
	for _, worker := range slices.Sorted(maps.Keys(byWorker)) {
		cut := byWorker[worker]
		d.op.Warn(textCutWork.New(worker, message.Color(d.color), cut.After.Round(time.Second), cut.Items, warnCutWork.New()))
	}
}

func addCuts(byWorker map[string]cutwork.Cut, report *sdk.Report) {
	cuts, _ := sdk.ReadSections[cutwork.Cut](report, cutwork.Section) // an invalid section counts as missing
	for _, cut := range cuts {
		worker := report.Identity.Service + " " + cut.Worker
		sum := byWorker[worker]
		sum.Items += cut.Items
		sum.After = cmp.Or(sum.After, cut.After)
		byWorker[worker] = sum
	}
}
