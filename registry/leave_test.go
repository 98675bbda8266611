package registry

import (
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestServiceRestoresItsWeightsWhenItLeavesTheChannel(t *testing.T) {
	for name, c := range map[string]struct {
		peerRestores    string
		peerWeight      float64 // in the end
		atOnce, finally float64
	}{
		"all processes follow":         {"1", 1, 1, 1},
		"a peer has a guard":           {"", 100, 100, 100},
		"a peer has missed the change": {"1", 100, 1, 100},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				setPeer := func(weight float64) {
					peer := coloredInstance("green", weight)
					peer.Metadata[keyRestores] = c.peerRestores
					b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service] = []model.Instance{peer} })
				}
				wantAfter := func(d time.Duration, weight float64) {
					b.advanceClock(d)
					b.wantRecord(true, weight, map[float64]string{1: "0", 100: "100"}[weight])
				}
				setPeer(100)
				b.register()
				b.publish(idleChannel())
				wantAfter(time.Minute, 100)

				without := idleChannel()
				without.Services = []string{"cart"}
				b.publish(without)
				wantAfter(restoreDelay-time.Millisecond, 100)
				wantAfter(maxInitialWeightWriteDelay+time.Millisecond, c.atOnce)
				b.naming.wake.Notify() // the registry still shows the old weight of the peer
				wantAfter(time.Second, c.atOnce)
				setPeer(c.peerWeight)
				wantAfter(2*visibilityDelay, c.finally)
				wantAfter(time.Hour, c.finally)

				b.publish(channelWithShares(1, 1, sdk.Full, sdk.Full))
				wantAfter(maxInitialWeightWriteDelay, 100)
			})
		})
	}
}
