package converge

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Names of the measured channel, service and interface.
const (
	group   = "BG_CONVERGE"
	channel = "converge"
	service = "converge-order"
	iface   = "converge.Echo"
)

// rules publishes the channel as control does.
type rules struct {
	*rulestest.Rules
	revision int64
}

func newRules(t testing.TB, address string) *rules {
	return &rules{Rules: rulestest.New(t, address, group)}
}

// publishShare publishes a share as the next revision. It returns the time before the publish and its
// duration. The random delay is switched off (jitterMax is 0).
func (r *rules) publishShare(share sdk.PerColor[int]) (began time.Time, took time.Duration) {
	r.revision++
	ch := rulestest.Active(channel, service, share, sdk.Both(sdk.Full))
	began = time.Now()
	r.Publish(ch)
	return began, time.Since(began)
}
