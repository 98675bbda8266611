package registry

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// manualInstance returns the minimal registration of an HTTP server's instance.
func manualInstance(name string, port uint64) vo.RegisterInstanceParam {
	return vo.RegisterInstanceParam{ServiceName: name, Ip: "10.0.0.1", Port: port}
}

func TestFollow(t *testing.T) {
	for name, c := range map[string]struct {
		first         *sdk.Channel
		enabled       bool
		weight        float64
		meta          string
		writesAtFirst int
	}{
		"serving":                  {channelWithShares(1, 1, sdk.Full, sdk.Full), true, 100, "100", 1},
		"born drained":             {channelWithShares(0, 1, sdk.Out, sdk.Full), false, 1, "0", 1},
		"registered without share": {channelWithShares(0, 1, sdk.Registered, sdk.Full), true, 1, "0", 1},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, c.first, func(b *testProcess) {
				f := newFakeNaming()
				if _, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("order", 8080)}); err != nil {
					t.Fatal(err)
				}
				got := f.get("order")
				if got.Enable != c.enabled || got.Weight != c.weight || got.Metadata["weight"] != c.meta || !got.Healthy || !got.Ephemeral {
					t.Errorf("registered %+v, want enabled=%t weight=%g/%s, healthy, ephemeral", got, c.enabled, c.weight, c.meta)
				}
				if got.Metadata[KeyColor] != "blue" || got.Metadata[KeyService] != "order" {
					t.Errorf("metadata %v, want blue of order", got.Metadata)
				}
				if f.writeCount() != c.writesAtFirst {
					t.Errorf("%d writes, want %d", f.writeCount(), c.writesAtFirst)
				}
			})
		})
	}
}

func TestFollowAppliesRuleChanges(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		f := newFakeNaming()
		f.otherClientInstances["order"] = greenInstances()
		if _, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("order", 8080), manualInstance("order", 8081), manualInstance("admin", 9090)}); err != nil {
			t.Fatal(err)
		}
		before := f.writeCount()
		f.set(func(f *fakeNaming) { f.otherClientInstances["admin"] = greenInstances() })
		b.publish(channelWithShares(0, 1, sdk.Out, sdk.Full))
		b.advanceClock(jitter)
		if got := f.writeCount() - before; got != 2 {
			t.Errorf("%d writes for one change of two records, want 2", got)
		}
		f.set(func(f *fakeNaming) {
			if n := len(f.records["order"]); n != 2 {
				t.Fatalf("%d instances of order, want both in one batch", n)
			}
			for _, r := range append(f.records["order"], f.records["admin"]...) {
				if r.Enable || r.Metadata["weight"] != "0" {
					t.Errorf("port %d is enabled=%t weight %q, want it drained", r.Port, r.Enable, r.Metadata["weight"])
				}
			}
		})
	})
}

// A difference at the second port is repaired, too.
func TestFollowReconcilesEachPort(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		f := newFakeNaming()
		n, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("order", 8080), manualInstance("order", 8081)})
		if err != nil {
			t.Fatal(err)
		}
		b.advanceClock(time.Minute)
		f.set(func(f *fakeNaming) { f.records["order"] = f.records["order"][:1] })
		b.advanceClock(time.Minute)
		if got := len(f.records["order"]); got != 2 {
			t.Errorf("%d instances after one was lost, want it repaired; status %+v", got, n.Status())
		}
	})
}

func TestFollowRefusesReplacingInstances(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		f := newFakeNaming()
		first, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("order", 8080)})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("admin", 9090), manualInstance("order", 8081)}); !errors.Is(err, ErrRegistered) {
			t.Errorf("the same naming client: %v, want ErrRegistered", err)
		}
		if _, err := Follow(b.client, first, []vo.RegisterInstanceParam{manualInstance("order", 8082)}); !errors.Is(err, ErrRegistered) {
			t.Errorf("the result of the first call: %v, want ErrRegistered", err)
		}
		if got := f.get("order"); got.Port != 8080 {
			t.Errorf("port %d is registered, want the first", got.Port)
		}
		if got := f.get("admin"); got.Ip != "" {
			t.Errorf("%+v is left of a call that failed", got)
		}
		again, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("admin", 9090)})
		if err != nil || again != first {
			t.Errorf("another service: %v, %v, want it on the same connection", again, err)
		}
	})
}

func TestFollowErrors(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		for _, c := range []struct {
			name string
			in   []vo.RegisterInstanceParam
			want string
		}{
			{"none", nil, "no instances"},
			{"no name", []vo.RegisterInstanceParam{manualInstance("", 1)}, "the service name is empty"},
			{"no port", []vo.RegisterInstanceParam{manualInstance("order", 0)}, "port 0"},
			{"a consumer", []vo.RegisterInstanceParam{manualInstance("consumers:x", 1)}, "does not belong to a provider"},
		} {
			f := newFakeNaming()
			if _, err := Follow(b.client, f, c.in); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v, want %q", c.name, err, c.want)
			}
			if f.writeCount() != 0 {
				t.Errorf("%s: %d writes, want none", c.name, f.writeCount())
			}
		}
		f := newFakeNaming()
		big := manualInstance("order", 8080)
		big.Metadata = map[string]string{"k": stringOfLength(1024)}
		if _, err := Follow(b.client, f, []vo.RegisterInstanceParam{big}); !errors.Is(err, errRefused) {
			t.Errorf("too much metadata: %v, want ErrRefused", err)
		}
		if _, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("order", 8080)}); err != nil {
			t.Errorf("after a refusal: %v", err)
		}
	})
}

// Callers learn of a deregistration half a second later. The program must respond until then.
func TestShutdownWaitsAfterDeregistering(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		f := newFakeNaming()
		var stopped time.Time
		b.client.OnShutdown(sdk.StopRPC, "http", func(context.Context) error {
			stopped = time.Now()
			return nil
		})
		if _, err := Follow(b.client, f, []vo.RegisterInstanceParam{manualInstance("order", 8080)}); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := b.client.Shutdown(context.Background()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if got := stopped.Sub(began); got < DefaultFarewell {
			t.Errorf("the server stopped %v after the records were taken back, want %v", got, DefaultFarewell)
		}
		if got := f.get("order"); got.Ip != "" {
			t.Errorf("%+v is still registered", got)
		}
		if decoratedClients.by[f] != nil {
			t.Error("the naming client is still remembered")
		}
	})
}

func TestFollowWithoutColor(t *testing.T) {
	runWithFakeClock(t, channelWithShares(0, 1, sdk.Out, sdk.Full), func(b *testProcess) {
		c := sdktest.NewClient(b.t, sdk.Identity{Service: "order"}, b.source)
		f := newFakeNaming()
		p := manualInstance("order", 8080)
		p.Weight = 7
		if _, err := Follow(c, f, []vo.RegisterInstanceParam{p}); err != nil {
			t.Fatal(err)
		}
		if got := f.get("order"); !got.Enable || got.Weight != 7 || got.Metadata[KeyColor] != "" {
			t.Errorf("registered %+v, want it as given", got)
		}
	})
}
