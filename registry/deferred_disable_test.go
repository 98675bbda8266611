package registry

import (
	"errors"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestDrainWithInterfaceThatOnlyOneColorOffers drains a process that offers two interfaces: one that only its own
// colour has, and one that both colours have.
func TestDrainWithInterfaceThatOnlyOneColorOffers(t *testing.T) {
	const fresh = "providers:x.New::"
	of := func(name string) []model.Instance {
		list := greenInstances()
		list[0].Metadata[KeyService] = name
		return list
	}
	for _, c := range []struct {
		name   string
		others map[string][]model.Instance
		out    bool
	}{
		{"green has one of the two", map[string][]model.Instance{service: of("order")}, true},
		{"green has none", nil, false},
		{"green of another service has one", map[string][]model.Instance{service: of("stock")}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				b.register()
				p := registerParam()
				p.ServiceName = fresh
				if ok, err := b.naming.RegisterInstance(p); !ok || err != nil {
					t.Fatal(ok, err)
				}
				b.fake.set(func(f *fakeNaming) { f.otherClientInstances = c.others })
				b.publish(channelWithShares(0, 1, sdk.Out, sdk.Full))
				b.advanceClock(time.Minute)
				for _, name := range []string{service, fresh} {
					if got := b.fake.get(name).Enable; got == c.out {
						t.Errorf("%s: enabled=%t", name, got)
					}
				}
				if got, _ := stateOf(b); (len(got.Blind) == 0) != c.out {
					t.Errorf("blind %q", got.Blind)
				}
			})
		})
	}
}

// TestLastLiveColorStaysEnabledAfterUnconfirmedWrite stops the other colour while a write has no response. The state
// in the registry is unknown then.
func TestLastLiveColorStaysEnabledAfterUnconfirmedWrite(t *testing.T) {
	away := errors.New("client not connected")
	out := channelWithShares(0, 1, sdk.Out, sdk.Full)
	for _, c := range []struct {
		name  string
		fault func(*testProcess)
	}{
		{"of a weight, which never arrived", func(b *testProcess) {
			b.register()
			b.fake.set(func(f *fakeNaming) { f.writeErr = away })
			b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
			b.advanceClock(time.Minute)
			b.publish(out)
		}},
		{"of the registration", func(b *testProcess) {
			b.fake.set(func(f *fakeNaming) { f.errAfterWrite = away })
			b.register()
			b.publish(out)
		}},
		{"that disabled it", func(b *testProcess) {
			b.register()
			b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service], f.errAfterWrite = greenInstances(), away })
			b.publish(out)
			b.advanceClock(jitter)
			b.wantRecord(false, 1, "0")
		}},
		{"of nothing: it registers anew", func(b *testProcess) {
			b.register()
			b.publish(out)
			b.advanceClock(time.Minute)
			b.register()
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				c.fault(b)
				b.fake.set(func(f *fakeNaming) { f.writeErr, f.errAfterWrite, f.otherClientInstances[service] = nil, nil, nil })
				b.advanceClock(time.Minute)
				if !b.fake.get(service).Enable || !b.naming.Status().Records[0].Held {
					t.Errorf("disabled, or not held: %+v", b.naming.Status())
				}
				writes := b.fake.writeCount()
				b.advanceClock(time.Hour)
				if got := b.fake.writeCount() - writes; got != 0 {
					t.Errorf("%d writes while held, want none", got)
				}
				b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service] = greenInstances() })
				b.advanceClock(time.Minute)
				b.wantRecord(false, 1, "0")
			})
		})
	}
}

func TestDeferredDisableIsCancelledWhenRulesRevert(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		writes := b.fake.writeCount()
		b.publish(channelWithShares(0, 1, sdk.Out, sdk.Full))
		b.advanceClock(time.Minute)
		if got, _ := stateOf(b); len(got.Blind) != 1 || got.Blind[0] != wiretext.RegistryDeferred.New() {
			t.Fatalf("blind %q, want held", got.Blind)
		}
		b.publish(channelWithShares(1, 1, sdk.Full, sdk.Full)) // the rules from before
		b.advanceClock(time.Minute)
		if got, _ := stateOf(b); len(got.Blind) != 0 {
			t.Errorf("blind %q after the undo", got.Blind)
		}
		if got := b.fake.writeCount() - writes; got != 0 {
			t.Errorf("%d writes, want none", got)
		}
	})
}

func TestBarredProcessLeavesTheRegistryUnlessItIsTheLast(t *testing.T) {
	drained := channelWithShares(0, 1, sdk.Out, sdk.Full)
	barred := drained.Clone()
	barred.Bar(sdk.Identity{Service: "order", Version: "v1"})
	runWithColor(t, sdk.Neutral, drained, func(b *testProcess) {
		b.register()
		b.publish(barred)
		b.advanceClock(time.Minute)
		b.wantRecord(true, 1, "0")
		b.fake.set(func(f *fakeNaming) { f.otherClientInstances = map[string][]model.Instance{service: greenInstances()} })
		b.advanceClock(time.Minute)
		b.wantRecord(false, 1, "0")
		b.publish(drained)
		b.advanceClock(time.Minute)
		b.wantRecord(true, 1, "0")
		writes := b.fake.writeCount()
		if b.advanceClock(time.Hour); b.fake.writeCount() != writes {
			t.Errorf("got %d writes after the record was restored", b.fake.writeCount()-writes)
		}
	})
}
