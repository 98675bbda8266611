package state

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The command prints [status.Board.Measured], so the chart must not compute a share of its own.
func TestChartUsesTheMeasuredShareOfTheBoard(t *testing.T) {
	var h channelHistory
	h.recordShare(time.Unix(0, 0), &status.Board{Status: &store.Status{Channel: checkoutChannel}, Measured: &sdk.PerColor[int64]{Blue: 10, Green: 30}})
	if got := h.shareSamples(); len(got) != 1 || got[0].PublishedShare != 0.5 || got[0].MeasuredShare != 0.25 {
		t.Errorf("got %+v, want one sample with 0.5 published and 0.25 measured", got)
	}
}
