package journey

import (
	"errors"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// backgroundRows returns the journeys of work that continues after the answer.
func backgroundRows() []Row {
	chain := chainOf(script.Dubbo, script.Dubbo)
	chain[0].ExportsLater, chain[0].RecordsRequests = true, true
	return []Row{{Name: "background/export", Chain: chain, Steps: exportThroughDrainAndStop, IsShort: true}}
}

// exportThroughDrainAndStop begins exports between releases. Each calls the next service at its end.
func exportThroughDrainAndStop(j *Journey) {
	blue := j.supervisor.find("web@blue")[0]
	began := j.beginExportOn(blue)
	j.Do("activate", channel, "--stable", "green")
	drain := j.Start("close", channel, "blue")
	drain.awaitBlocker(`web/blue.* export`)
	j.finishExportOn(blue, began)
	drain.ExpectExit(0)

	green := j.supervisor.find("web@green")[0]
	j.Do("open", channel, "blue")
	j.Do("share", channel, "blue=1", "green=1")
	began = j.beginExportOn(green)
	restarted := make(chan struct{})
	go func() { defer close(restarted); green.restart() }()
	time.Sleep(stopWithoutWork) // real clock: the process would have ended by now if it did not wait
	j.finishExportOn(green, began)
	<-restarted
}

// stopWithoutWork is more than the 6 s in which a provider of dubbo-go stops.
const stopWithoutWork = 9 * time.Second

// beginExportOn sends requests until a process holds an export.
func (j *Journey) beginExportOn(u *unit) (began time.Time) {
	j.write(script.HoldFile, "")
	began = time.Now()
	j.await(u.name()+" holds an export", func() error {
		_, err := script.Order(j.t.Context(), &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, j.Address, script.ExportWork)
		if err == nil && !slices.Contains(j.workOf(u, began), script.ExportWork) {
			err = errors.New("another process has got the request")
		}
		return err
	})
	return began
}

func (j *Journey) finishExportOn(u *unit, began time.Time) {
	j.must(os.Remove(j.path(script.HoldFile)))
	j.await("the export of "+u.name()+" has ended", func() error {
		if !slices.Contains(j.workOf(u, began), script.ExportedWork) {
			return errors.New("the ledger does not have its end")
		}
		return nil
	})
}
