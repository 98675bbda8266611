package registry

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var errWrongPassword = refusal.FromLogin(403, "wrong password")

// wantEnd checks why the SDK has ended the process; nil means that it has not.
func (b *testProcess) wantEnd(want error) {
	b.t.Helper()
	if got := context.Cause(b.client.Process().Failure()); !errors.Is(got, want) {
		b.t.Errorf("got the end %v, want %v", got, want)
	}
}

// startInOutage registers while Nacos is down. Nacos then returns with the refusal.
func (b *testProcess) startInOutage(duringOutage func(), refused *refusal.Error) *refusingNaming {
	c := b.refuseWith(nil)
	b.fake.set(func(f *fakeNaming) { f.writeErr = errors.New("client not connected, current status:STARTING") })
	b.register()
	duringOutage()
	c.refusal.Store(refused)
	b.fake.set(func(f *fakeNaming) { f.writeErr = nil })
	return c
}

func TestProcessIsNotReadyWhileItsLoginIsRejected(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.wantReady() // the rules have another login
		b.refuseWith(errWrongPassword)
		failed := make(chan error)
		go func() {
			_, err := Follow(b.client, b.naming, []vo.RegisterInstanceParam{registerParam()})
			failed <- err
		}()
		b.advanceClock(refusal.LoginGracePeriod - time.Second)
		b.wantNotReadyBecause("wrong password")
		if err := <-failed; !errors.Is(err, errWrongPassword) {
			t.Errorf("got %v, want the refusal", err)
		}
		b.advanceClock(time.Hour)
		b.wantEnd(nil) // the program has the error, and decides
		b.wantReady()
	})
}

func TestFinalRefusalOfADelayedRegistrationEndsTheProcess(t *testing.T) {
	for _, refused := range []*refusal.Error{errWrongPassword, refusal.FromAnswer(403, "authorization failed!")} {
		runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
			b.startInOutage(func() {}, refused)
			b.advanceClock(refusal.LoginGracePeriod - time.Second)
			b.wantNotReadyBecause(refused.Text.String())
			b.wantEnd(nil)
			b.advanceClock(time.Minute)
			b.wantEnd(refused)
		})
	}
}

func TestAcceptedProcessOutlastsAFinalRefusal(t *testing.T) {
	for name, refuse := range map[string]func(*testProcess){
		"of its registry": func(b *testProcess) {
			c := b.refuseWith(nil)
			b.register()
			c.refusal.Store(errWrongPassword)
			b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full))
		},
		"of a second registry": func(b *testProcess) {
			b.register()
			second := &testProcess{t: b.t, fake: newFakeNaming(), source: b.source, client: b.client}
			second.startInOutage(func() {}, errWrongPassword)
		},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				refuse(b)
				b.advanceClock(time.Hour)
				b.wantReady()
				b.wantEnd(nil)
			})
		})
	}
}

func TestProcessThatWasReadyInAnOutageOutlastsAFinalRefusal(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		c := b.startInOutage(b.wantReady, errWrongPassword)
		b.advanceClock(time.Hour)
		b.wantReady()
		b.wantEnd(nil)
		c.refusal.Store(nil)
		b.advanceClock(time.Minute)
		b.wantRecord(true, FullWeight, "100")
	})
}
