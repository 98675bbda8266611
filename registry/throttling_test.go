package registry

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
)

var errThrottled = refusal.FromAnswer(503, "Tps Flow restricted")

// repeatableRefusals has the blocker for each refusal.
var repeatableRefusals = map[*refusal.Error]sdk.Blocker{
	errThrottled:                    wiretext.RegistryThrottled.New(),
	refusal.FromLogin(0, "timeout"): wiretext.RegistryLoginIncomplete.New(),
	refusal.ErrUnexplained:          wiretext.RegistryRefused.New(),
}

// refusingNaming is a connected client whose server refuses registrations and subscriptions.
type refusingNaming struct {
	*restartingCaller
	refusal  atomic.Pointer[refusal.Error]
	requests atomic.Int64
}

func (c *refusingNaming) answer() error {
	c.requests.Add(1)
	if err := c.refusal.Load(); err != nil {
		return err
	}
	return nil
}

func (c *refusingNaming) Subscribe(*vo.SubscribeParam) error { return c.answer() }

func (c *refusingNaming) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	switch err := c.answer(); {
	case errors.Is(err, refusal.ErrUnexplained):
		return false, nil
	case err != nil:
		return false, err
	}
	return c.restartingCaller.RegisterInstance(p)
}

func (b *testProcess) refuseWith(err *refusal.Error) *refusingNaming {
	c := &refusingNaming{restartingCaller: &restartingCaller{fakeNaming: b.fake}}
	c.refusal.Store(err)
	b.naming = Decorate(c, b.client)
	return c
}

// wantNotReady checks that the probe and the blockers name a refusal.
func (b *testProcess) wantNotReady(refused *refusal.Error) {
	b.t.Helper()
	if isReady, why := health.Ready(b.client); isReady || !strings.Contains(why, refused.Error()) {
		b.t.Errorf("got ready: %t, %q; want not ready because of %q", isReady, why, refused)
	}
	if got, _ := stateOf(b); !slices.Contains(got.Blind, repeatableRefusals[refused]) {
		b.t.Errorf("got the blockers %q, want %q", got.Blind, repeatableRefusals[refused])
	}
}

func (b *testProcess) wantReady() {
	b.t.Helper()
	if isReady, why := health.Ready(b.client); !isReady {
		b.t.Errorf("not ready: %s", why)
	}
}

func TestRefusedStartIsRepeated(t *testing.T) {
	for refused := range repeatableRefusals {
		for _, subscribes := range []bool{false, true} {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				b.fake.otherClientInstances["stock"] = []model.Instance{instanceOf(1, "blue")}
				c := b.refuseWith(refused)
				if subscribes {
					b.subscribeToStock()
					b.advanceClock(time.Second)
					b.wantNotReady(refused)
				}
				b.register()
				b.advanceClock(2 * time.Minute)
				b.wantNotReady(refused)
				if got := c.requests.Load(); got > 35 {
					t.Errorf("got %d requests in two minutes, want a backoff", got)
				}
				c.refusal.Store(nil)
				b.advanceClock(time.Minute)
				b.wantRecord(true, FullWeight, "100")
				b.wantReady()
				if got, _ := stateOf(b); len(got.Blind) > 0 {
					t.Errorf("got the blockers %q, want none", got.Blind)
				}
			})
		}
	}
}

func TestServingProcessStaysReadyWhileThrottled(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		c := b.refuseWith(nil)
		b.register()
		c.refusal.Store(errThrottled)
		b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
		b.register()
		b.subscribeToStock()
		b.advanceClock(time.Minute)
		b.wantReady()
		if got, _ := stateOf(b); !slices.Contains(got.Blind, wiretext.RegistryThrottled.New()) {
			t.Errorf("got the blockers %q, want the rate limit", got.Blind)
		}
	})
}

func TestFinalRefusalFailsTheRegistration(t *testing.T) {
	for _, refused := range []*refusal.Error{refusal.FromLogin(403, "wrong password"), refusal.FromAnswer(403, "authorization failed!")} {
		runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
			b.refuseWith(refused)
			if ok, err := b.naming.RegisterInstance(registerParam()); ok || !errors.Is(err, errRefused) || !errors.Is(err, refused) {
				t.Errorf("got %t, %v, want ErrRefused with %q", ok, err, refused)
			}
		})
	}
}

func TestSubscriptionWithoutTheRightBlocksNothing(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.refuseWith(refusal.FromAnswer(403, "authorization failed!"))
		b.subscribeToStock()
		b.advanceClock(time.Minute)
		b.wantReady()
		if got, _ := stateOf(b); len(got.Blind) > 0 {
			t.Errorf("got the blockers %q, want none", got.Blind)
		}
	})
}

func TestSavedListLastsWhileTheSubscriptionIsRefused(t *testing.T) {
	for _, startsInOutage := range []bool{true, false} {
		afterNacosWentDown(t, func(c *restartingCaller) {
			c.set(func(f *fakeNaming) {
				f.refusesListing = true
				f.otherClientInstances[service] = []model.Instance{instanceOf(3, "blue")}
			})
			c.isDown.Store(startsInOutage)
			c.restart("production")
			c.isDown.Store(false)
			c.expectPortsAfter(5*time.Minute, 1, 2)
			c.set(func(f *fakeNaming) { f.refusesListing = false })
			c.expectPortsAfter(resubscribeAfterRefusal.Max, 3)
		})
	}
}

func TestStartOutlastsTheRejectedLoginsOfANewNacos(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.fake.otherClientInstances["stock"] = []model.Instance{instanceOf(1, "blue")}
		c := b.refuseWith(refusal.FromLogin(403, "user not found!"))
		time.AfterFunc(15*time.Second, func() { c.refusal.Store(nil) })
		b.subscribeToStock()
		b.wantNotReadyBecause("user not found!")
		if _, err := Follow(b.client, b.naming, []vo.RegisterInstanceParam{registerParam()}); err != nil {
			b.t.Fatal(err)
		}
		b.advanceClock(time.Minute)
		b.wantRecord(true, FullWeight, "100")
		b.wantReady()
	})
}
