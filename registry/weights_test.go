package registry

import (
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// idleChannel returns a channel that is not active.
func idleChannel() *sdk.Channel {
	ch := channelWithShares(1, 1, sdk.Full, sdk.Full)
	ch.State = sdk.Idle
	return ch
}

// An instance with weight 100 gets all calls if the others have weight 0.
func TestWeightsStayAsRegisteredUntilTheChannelIsActive(t *testing.T) {
	runWithFakeClock(t, idleChannel(), func(b *testProcess) {
		b.register()
		b.advanceClock(time.Hour)
		b.wantRecord(true, 1, "0")
		writes := b.fake.writeCount()
		b.publish(channelWithShares(1, 1, sdk.Full, sdk.Full))
		b.advanceClock(maxInitialWeightWriteDelay)
		b.wantRecord(true, 100, "100")
		b.publish(idleChannel())
		b.advanceClock(time.Hour)
		b.wantRecord(true, 100, "100")
		if got := b.fake.writeCount() - writes; got != 1 {
			t.Errorf("%d writes, want 1 for the channel that became active", got)
		}
	})
}

func TestProcessAdoptsWeightsOfPeers(t *testing.T) {
	for _, c := range []struct {
		name       string
		other      model.Instance
		registered float64
		want       float64
	}{
		{"of the colour", coloredInstance("blue", 100), 1, 100},
		{"of the other colour", coloredInstance("green", 100), 1, 100},
		{"without weights", coloredInstance("green", 1), 1, 1},
		{"without the SDK", model.Instance{Weight: 100, Enable: true}, 1, 1},
		{"next to a weight of its own", coloredInstance("green", 100), 50, 50},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithFakeClock(t, idleChannel(), func(b *testProcess) {
				b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service] = []model.Instance{c.other} })
				p := registerParam()
				p.Weight = c.registered
				if ok, err := b.naming.RegisterInstance(p); !ok || err != nil {
					t.Fatalf("register: %t, %v", ok, err)
				}
				b.advanceClock(maxInitialWeightWriteDelay)
				if got := b.fake.get(service).Weight; got != c.want {
					t.Errorf("weight %g, want %g", got, c.want)
				}
			})
		})
	}
}

func coloredInstance(color string, weight float64) model.Instance {
	return model.Instance{Ip: "10.0.0.2", Port: 20000, Weight: weight, Enable: true, Healthy: true, Metadata: map[string]string{KeyColor: color}}
}

// dubbo-go registers a weight for each configured method, and callers prefer it.
func TestRuleWeightOverridesMethodWeights(t *testing.T) {
	p := registerParam()
	p.Metadata["methods.Hold.weight"], p.Metadata["methods.Hold.retries"] = "0", "2"
	id := sdk.Identity{Service: "order", Color: sdk.Blue}
	for _, c := range []struct {
		want State
		keys int // number of the method's keys
	}{
		{State{Governed: true, Enabled: true}, 2},
		{State{Governed: true, Enabled: true, Weight: 100, MetaWeight: 100}, 1},
	} {
		r := record{singleParam: &p}
		got := r.params(id, c.want)[0].Metadata
		keys := 0
		for _, key := range []string{"methods.Hold.weight", "methods.Hold.retries"} {
			if _, ok := got[key]; ok {
				keys++
			}
		}
		if keys != c.keys {
			t.Errorf("%v: %d keys of the method, want %d", c.want, keys, c.keys)
		}
	}
}

func TestServicesStaggerInitialWeightWrites(t *testing.T) {
	runWithFakeClock(t, idleChannel(), func(b *testProcess) {
		b.register()
		b.advanceClock(time.Hour)
		ch := channelWithShares(1, 1, sdk.Full, sdk.Full)
		ch.Services = []string{"cart", "order"}
		b.publish(ch)
		b.advanceClock(maxInitialWeightWriteDelay)
		b.wantRecord(true, 1, "0")
		b.advanceClock(b.client.Rules().Jitter("order") / 2)
		b.wantRecord(true, 100, "100")
	})
}
