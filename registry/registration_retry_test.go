package registry

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errServerRefused is the error of a server that refuses the record.
var errServerRefused = errors.New("no permission")

func (f *fakeNaming) ServerHealthy() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.writeErr == nil || f.isReconnected || errors.Is(f.writeErr, errServerRefused)
}

func TestRegistrationIsRetriedWhenServerIsUnreachable(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 4, sdk.Full, sdk.Full), func(b *testProcess) {
		neutral := sdktest.NewClient(b.t, sdk.Identity{Service: "pricing"}, b.source)
		other := &testProcess{t: t, fake: newFakeNaming(), source: b.source, client: neutral}
		other.naming = Decorate(other.fake, neutral)
		for _, b := range []*testProcess{b, other} {
			b.fake.set(func(f *fakeNaming) { f.writeErr = errors.New("connection refused") })
			b.register()
		}
		b.advanceClock(time.Minute)
		for _, b := range []*testProcess{b, other} {
			b.fake.set(func(f *fakeNaming) { f.writeErr = nil })
		}
		b.advanceClock(time.Minute)
		b.wantRecord(true, 25, "25")
		other.wantRecord(true, 1, "0") // as registered by the framework
		writes := other.fake.writeCount()
		b.advanceClock(time.Hour)
		if got := other.fake.writeCount(); got != writes {
			t.Errorf("%d writes after the record was there", got-writes)
		}
	})
}

// A busy Nacos makes a new client reconnect. The client is often connected again when the failed
// registration returns.
func TestRegistrationDuringAReconnect(t *testing.T) {
	for name, cause := range map[string]error{
		"not connected":      errors.New("client not connected, current status:UNHEALTHY"),
		"unknown connection": errors.New("Connection is unregistered."), //nolint:revive // the text of Nacos
		"timeout":            status.Error(codes.DeadlineExceeded, "context deadline exceeded"),
		"connection lost":    status.Error(codes.Unavailable, "error reading from server: EOF"),
		"connection closed":  status.Error(codes.Canceled, "grpc: the client connection is closing"),
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 4, sdk.Full, sdk.Full), func(b *testProcess) {
				b.fake.set(func(f *fakeNaming) { f.writeErr, f.isReconnected = fmt.Errorf("10.0.0.9:8848: %w", cause), true })
				b.register()
				b.fake.set(func(f *fakeNaming) { f.writeErr = nil })
				b.advanceClock(time.Minute)
				b.wantRecord(true, 25, "25")
			})
		})
	}
}

func TestRejectedRegistrationReturnsError(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.fake.set(func(f *fakeNaming) { f.writeErr = errServerRefused })
		if ok, err := b.naming.RegisterInstance(registerParam()); ok || !errors.Is(err, errServerRefused) {
			t.Errorf("got %t, %v; want %v", ok, err, errServerRefused)
		}
		b.fake.set(func(f *fakeNaming) { f.writeErr = nil })
	})
}

// The pause between two attempts grows up to 30 s. If there is a reason to expect that a write
// succeeds, it must not wait for the end of the pause.
func TestRetryBackoffEndsWhenConditionsChange(t *testing.T) {
	const outage = 45 * time.Second // the next attempt would be 61 s after the first
	share := func(b *testProcess) { b.publish(channelWithShares(1, 4, sdk.Full, sdk.Full)) }
	for name, c := range map[string]struct {
		fail  error
		after func(*testProcess)
	}{
		"Nacos is back": {errors.New("connection refused"), func(*testProcess) {}},
		"rules are new": {errServerRefused, func(b *testProcess) {
			b.publish(channelWithShares(2, 8, sdk.Consuming, sdk.Full))
			b.publish(channelWithShares(1, 2, sdk.Full, sdk.Full))
		}},
		"both, an abort": {errors.New("connection refused"), func(b *testProcess) {
			b.advanceClock(2 * time.Second)
			b.publish(channelWithShares(0, 1, sdk.Out, sdk.Full))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				b.fake.set(func(f *fakeNaming) { f.otherClientInstances[service] = greenInstances() })
				b.register()
				b.fake.set(func(f *fakeNaming) { f.writeErr = c.fail })
				share(b)
				b.advanceClock(outage)
				b.fake.set(func(f *fakeNaming) { f.writeErr = nil })
				c.after(b)
				b.advanceClock(connectionCheckInterval + jitter)
				for _, r := range b.naming.Status().Records {
					if !r.Confirmed || r.Sent != r.Wanted {
						t.Errorf("%v after the cause is gone the record says %s, want %s", connectionCheckInterval+jitter, r.Sent, r.Wanted)
					}
				}
			})
		})
	}
}

// A write that waits under a long random delay does not delay new rules with a short one.
func TestShorterJitterReplacesPendingLongerDelay(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
		b.register()
		b.advanceClock(time.Minute)
		b.publish(channelWithShares(1, 2, sdk.Full, sdk.Full))
		b.advanceClock(0)
		quick := channelWithShares(1, 4, sdk.Full, sdk.Full)
		quick.Release.Jitter = sdk.Duration(time.Millisecond)
		b.publish(quick)
		b.advanceClock(2 * time.Millisecond)
		b.wantRecord(true, 25, "25")
	})
}

// An outage is logged when it begins and when it ends, however often the writes fail.
func TestOutageIsLoggedOnce(t *testing.T) {
	runWithFakeClock(t, channelWithShares(1, 4, sdk.Full, sdk.Full), func(b *testProcess) {
		var log bytes.Buffer
		client := sdktest.NewClient(b.t, sdk.Identity{Service: "pricing"}, b.source, sdk.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
		p := &testProcess{t: b.t, fake: newFakeNaming(), source: b.source, client: client}
		p.fake.writeErr = errors.New("connection refused")
		p.naming = Decorate(p.fake, client)
		p.register()
		b.advanceClock(10 * time.Minute)
		p.fake.set(func(f *fakeNaming) { f.writeErr = nil })
		b.advanceClock(10 * time.Minute)
		for _, text := range []string{
			"registry is unreachable; the registration will be retried", "registry is unreachable; calls use the last known instances",
			"registry write failed", "registry is reachable again", "registry writes have recovered",
		} {
			if n := strings.Count(log.String(), text); n != 1 {
				b.t.Errorf("%q is logged %d times, want once", text, n)
			}
		}
	})
}
