package verdict

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
)

// The table differs from the reports here, so that the answer shows which of them the gate has decoded.
func TestHealthGateReadsTheTableOfItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		healthy, failing := newShop(1), newShop(1)
		failing.setNewCodeFailureRate(0.3)
		healthy.simulateRelease(10)
		failing.simulateRelease(10)
		time.Sleep(time.Until(failing.Now))
		for want, table := range map[Verdict]counts.Table{Passes: {}, Fails: counts.Read(failing.Channel.Name, failing.Reports())} {
			r := Reading{Rules: healthy.Channel, Reports: healthy.Reports(), Counts: table}
			if a := new(Monitor).Check(t.Context(), nil, Subject{Color: blue}, r, nil); a.Verdict != want {
				t.Errorf("with a table of %d processes: got %s: %s; want %s", len(table.Processes), a.Verdict, a.Text, want)
			}
		}
	})
}
