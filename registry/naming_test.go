package registry

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWantedState(t *testing.T) {
	blue := sdk.Identity{Service: "order", Color: sdk.Blue}
	for _, c := range []struct {
		name    string
		id      sdk.Identity
		channel *sdk.Channel
		origin  sdk.Origin
		full    int
		want    State
	}{
		{"idle", blue, nil, sdk.FromSource, 100, State{true, 0, 0, true}},
		{"not loaded", blue, nil, sdk.NotLoaded, 100, State{false, 0, 0, true}},
		{"last good file", blue, channelWithShares(1, 1, sdk.Full, sdk.Full), sdk.FromFile, 100, State{true, 100, 100, true}},
		{"larger share keeps the full weight", blue, channelWithShares(3, 1, sdk.Full, sdk.Full), sdk.FromSource, 100, State{true, 100, 100, true}},
		{"smaller share", blue, channelWithShares(1, 3, sdk.Full, sdk.Full), sdk.FromSource, 100, State{true, 33, 33, true}},
		{"tiny share is at least 1", blue, channelWithShares(1, 999, sdk.Full, sdk.Full), sdk.FromSource, 100, State{true, 1, 1, true}},
		{"tiny share, fine scale", blue, channelWithShares(1, 999, sdk.Full, sdk.Full), sdk.FromSource, 10000, State{true, 10, 10, true}},
		{"registered with share 0", blue, channelWithShares(0, 1, sdk.Registered, sdk.Full), sdk.FromSource, 100, State{true, 1, 0, true}},
		{"out", blue, channelWithShares(0, 1, sdk.Out, sdk.Full), sdk.FromSource, 100, State{false, 1, 0, true}},
		{"of another service", sdk.Identity{Service: "stock", Color: sdk.Blue}, channelWithShares(0, 1, sdk.Out, sdk.Full), sdk.FromSource, 100, State{true, 0, 0, true}},
		{"neutral", sdk.Identity{Service: "order"}, channelWithShares(0, 1, sdk.Out, sdk.Full), sdk.FromSource, 100, State{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var channels []*sdk.Channel
			if c.channel != nil {
				channels = append(channels, c.channel)
			}
			if got := Wanted(sdk.NewRules(c.origin, sdk.Index{}, channels), c.id, c.full); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestFirstRegistrationFollowsTheRules(t *testing.T) {
	runWithFakeClock(t, channelWithShares(0, 1, sdk.Out, sdk.Full), func(b *testProcess) {
		b.register()
		b.wantRecord(false, 1, "0")
		got := b.fake.get(service).Metadata
		for key, want := range map[string]string{KeyService: "order", KeyColor: "blue", KeyVersion: "v1", KeyProto: Proto, "application": "order"} {
			if got[key] != want {
				t.Errorf("metadata %q is %q, want %q", key, got[key], want)
			}
		}
		if p := registerParam(); p.Metadata["weight"] != "0" || !p.Enable {
			t.Error("the framework's own parameters were written to")
		}
	})
}

// Control expects the registry to list exactly the processes that have registered.
func TestRegistrationIsReported(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		reported := func() bool { return slices.Contains(b.naming.client.State().Caps, "provider") }
		if reported() {
			t.Error("reported before anything is registered")
		}
		b.register()
		if !reported() {
			t.Error("not reported")
		}
	})
}

func TestOneWritePerChangeWithinTheJitter(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		writes := b.fake.writeCount()
		b.publish(channelWithShares(1, 2, sdk.Full, sdk.Full))
		b.publish(channelWithShares(1, 3, sdk.Full, sdk.Full))
		b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
		b.advanceClock(jitter)
		b.wantRecord(true, 25, "25")
		if got := b.fake.writeCount() - writes; got != 1 {
			t.Errorf("%d writes for three quick changes, want 1", got)
		}
		b.publish(channelWithShares(2, 8, sdk.Full, sdk.Full)) // the same split
		b.advanceClock(time.Hour)
		if got := b.fake.writeCount() - writes; got != 1 {
			t.Errorf("%d writes after a change that changes nothing, want still 1", got)
		}
	})
}

// A release may use a longer random delay than the settings.
func TestReleaseJitterOverridesSettings(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		slow := channelWithShares(1, 4, sdk.Full, sdk.Full)
		slow.Release.Jitter = sdk.Duration(100 * jitter)
		b.naming.cfg.jitter = func(limit time.Duration) time.Duration { return limit }
		b.publish(slow)
		b.advanceClock(99 * jitter)
		b.wantRecord(true, 100, "100")
		b.advanceClock(2 * jitter)
		b.wantRecord(true, 25, "25")
	})
}

func TestInstanceIsDisabledUntilRulesAreRead(t *testing.T) {
	runWithFakeClock(t, nil, func(b *testProcess) {
		b.register()
		b.wantRecord(false, 1, "0")
		b.source.SetError(nil)
		b.publish(channelWithShares(1, 1, sdk.Full, sdk.Full))
		b.advanceClock(2 * jitter)
		b.wantRecord(true, 100, "100")
	})
}

func TestWithoutRulesInstanceIsEnabledOnlyIfOtherColorIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		registry func(*fakeNaming)
		opens    bool
	}{
		"alone":                         {func(*fakeNaming) {}, true},
		"the other colour serves":       {func(f *fakeNaming) { f.otherClientInstances[service] = greenInstances() }, false},
		"Nacos refuses to list anybody": {func(f *fakeNaming) { f.refusesListing = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, nil, func(b *testProcess) {
				b.fake.set(c.registry)
				b.register()
				b.advanceClock(2 * time.Minute)
				b.wantRecord(c.opens, 1, "0")
			})
		})
	}
}

func TestLastLiveColorIsNeverDisabled(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		b.publish(channelWithShares(0, 1, sdk.Out, sdk.Full))
		b.advanceClock(time.Minute)
		b.wantRecord(true, 100, "100")
		if s := b.naming.Status(); len(s.Records) != 1 || !s.Records[0].Held {
			t.Errorf("status %+v, want one held record", s)
		}
		if got, _ := stateOf(b); len(got.Blind) != 1 || got.Blind[0] != wiretext.RegistryDeferred.New() {
			t.Errorf("blind %q, want held", got.Blind)
		}
		b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service] = greenInstances() })
		b.advanceClock(time.Minute)
		b.wantRecord(false, 1, "0")
		if got, _ := stateOf(b); len(got.Blind) != 0 {
			t.Errorf("blind %q once drained", got.Blind)
		}
	})
}

func stateOf(b *testProcess) (sdk.ChannelReport, bool) {
	s := b.client.State()
	return s.Of("checkout")
}

func TestRetriesFailedWrites(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		b.fake.set(func(f *fakeNaming) { f.writeErr = errors.New("client not connected") })
		b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
		b.advanceClock(time.Minute)
		b.wantRecord(true, 100, "100")
		b.fake.set(func(f *fakeNaming) { f.writeErr = nil })
		b.advanceClock(time.Minute)
		b.wantRecord(true, 25, "25")
		got := b.naming.Status()
		if got.Writes-got.Failed != 2 || got.Failed == 0 {
			t.Errorf("%d writes, %d of them failed, want those of the outage to count as failed and two besides", got.Writes, got.Failed)
		}
	})
}

func TestRefusalIsAnError(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		p := registerParam()
		p.Metadata["methods"] = stringOfLength(1024)
		if ok, err := b.naming.RegisterInstance(p); ok || !errors.Is(err, errRefused) {
			t.Errorf("got %t, %v, want ErrRefused", ok, err)
		}
		p = registerParam()
		p.Metadata["methods"] = stringOfLength(metadataLimit - metadataLength(p.Metadata) - len("methods") - 40)
		if ok, err := b.naming.RegisterInstance(p); !ok || err != nil {
			t.Fatalf("got %t, %v", ok, err)
		}
		got := b.fake.get(service).Metadata
		if got[KeyColor] != "blue" || got[KeyService] != "order" || got[KeyVersion] != "" {
			t.Errorf("version is %q, colour %q, service %q: want only service and colour of our keys", got[KeyVersion], got[KeyColor], got[KeyService])
		}
	})
}

func TestDeregisteredInstanceIsNotRegisteredAgain(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		if ok, err := b.naming.DeregisterInstance(vo.DeregisterInstanceParam{Ip: "10.0.0.1", Port: 20000, ServiceName: service}); !ok || err != nil {
			t.Fatal(ok, err)
		}
		b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
		b.advanceClock(time.Hour)
		if got := b.fake.get(service); got.Ip != "" {
			t.Errorf("revived: %+v", got)
		}
	})
}

func TestShutdownDeregistersAllInstances(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		app := vo.BatchRegisterInstanceParam{ServiceName: "order", Instances: []vo.RegisterInstanceParam{registerParam()}}
		if ok, err := b.naming.BatchRegisterInstance(app); !ok || err != nil {
			t.Fatal(ok, err)
		}
		b.naming.CloseClient()
		if b.fake.closed {
			t.Error("CloseClient reached the connection")
		}
		if err := b.naming.Shutdown(context.Background()); err != nil {
			t.Fatal(err)
		}
		if n := len(b.fake.records); n != 0 {
			t.Errorf("%d records left", n)
		}
		if ok, err := b.naming.RegisterInstance(registerParam()); ok || err == nil {
			t.Error("registered after the shutdown")
		}
	})
}

func TestReconcileRepairsOnceThenReports(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		writes := b.fake.writeCount()
		b.fake.set(func(f *fakeNaming) { f.consoleWeights[service] = 7 })
		b.advanceClock(10 * time.Minute)
		if got := b.fake.writeCount() - writes; got != 1 {
			t.Errorf("%d writes against a console edit, want 1", got)
		}
		if s := b.naming.Status(); s.Records[0].Drift == "" {
			t.Error("the console edit is not reported")
		}
		if got, _ := stateOf(b); len(got.Blind) != 1 || got.Blind[0] != wiretext.RegistryOverridden.New() {
			t.Errorf("blind %q, want overridden", got.Blind)
		}
		b.fake.set(func(f *fakeNaming) { delete(f.consoleWeights, service) })
		b.advanceClock(time.Minute)
		if s := b.naming.Status(); s.Records[0].Drift != "" {
			t.Errorf("drift %q after the edit was taken back", s.Records[0].Drift)
		}
	})
}

func TestLostRecordIsRegisteredAgain(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		b.advanceClock(time.Minute)
		b.fake.set(func(f *fakeNaming) { delete(f.records, service) })
		b.advanceClock(time.Minute)
		b.wantRecord(true, 100, "100")
	})
}

func TestRefuseStopsRegistration(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		want := errors.New("two names")
		b.naming.Refuse(want)
		if ok, err := b.naming.RegisterInstance(registerParam()); ok || !errors.Is(err, want) {
			t.Errorf("got %t, %v", ok, err)
		}
	})
}

func TestConsumerRegistrationsAreNotModified(t *testing.T) {
	runWithFakeClock(t, channelWithShares(0, 1, sdk.Out, sdk.Full), func(b *testProcess) {
		p := registerParam()
		p.ServiceName = "consumers:x.order::"
		if ok, err := b.naming.RegisterInstance(p); !ok || err != nil {
			t.Fatal(ok, err)
		}
		if got := b.fake.get(p.ServiceName); !got.Enable || got.Metadata[KeyColor] != "" {
			t.Errorf("a consumer's record was changed: %+v", got)
		}
	})
}

func TestLostWriteIsNoticedSoon(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service] = greenInstances() })
		b.register()
		b.advanceClock(time.Minute)
		b.publish(channelWithShares(0, 1, sdk.Out, sdk.Full))
		for b.fake.get(service).Enable {
			b.advanceClock(10 * time.Millisecond)
		}
		b.fake.set(func(f *fakeNaming) { // an old registration is repeated
			p := f.records[service][0]
			p.Enable = true
			f.records[service] = []vo.RegisterInstanceParam{p}
		})
		b.advanceClock(2*visibilityDelay + jitter)
		b.wantRecord(false, 1, "0")
	})
}
