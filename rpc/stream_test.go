package rpc

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// countedCall counts itself.
type countedCall struct{ inFlight, succeeded, failed atomic.Int64 }

func (c *countedCall) Hold()          { c.inFlight.Add(1) }
func (c *countedCall) End()           { c.inFlight.Add(-1) }
func (c *countedCall) Attempted(bool) { c.succeeded.Add(1) }
func (c *countedCall) StreamFailed()  { c.failed.Add(1) }

// openStream does what triple does, and returns the function with which it reports the end.
func openStream(t *testing.T) (*streamWatch, func(error)) {
	t.Helper()
	inv := newInvocation()
	inv.SetAttribute(constant.CallTypeKey, constant.CallBidiStream)
	ctx, w := watchStream(t.Context(), inv)
	if w.isOpen(&result.RPCResult{}) {
		t.Error("a stream that triple has not opened counts as open")
	}
	return w, base.ClaimStreamWatches(ctx, inv)
}

// A stream counts as in flight until it ends, whatever the reason. Its result counts then.
func TestStreamsCountUntilTheyEnd(t *testing.T) {
	for name, c := range map[string]struct {
		err        error
		isEarly    bool // it ends before the call returns
		wantFailed int64
	}{
		"read to its end": {},
		"cancelled":       {err: triple.NewError(triple.CodeCanceled, context.Canceled)},
		"broken":          {err: errors.New("reset"), wantFailed: 1},
		"broken at once":  {err: errors.New("reset"), isEarly: true, wantFailed: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, end := openStream(t)
			if c.isEarly {
				end(c.err)
			}
			call := &countedCall{}
			isHeld := w.holdCall(call, &result.RPCResult{})
			if synctest.Wait(); !isHeld || !c.isEarly && call.inFlight.Load() != 1 {
				t.Errorf("%s: the open stream is not in flight", name)
			}
			end(c.err)
			synctest.Wait()
			if call.inFlight.Load() != 0 || call.failed.Load() != c.wantFailed || call.succeeded.Load() != 1-c.wantFailed {
				t.Errorf("%s: got %d in flight, %d failures and %d successes", name, call.inFlight.Load(), call.failed.Load(), call.succeeded.Load())
			}
		})
	}
}

func TestForgottenStreamEnds(t *testing.T) {
	call := &countedCall{}
	for _, stream := range []func() any{
		func() any { return &triple.ClientStreamForClient{} }, func() any { return &triple.ServerStreamForClient{} }, func() any { return &triple.BidiStreamForClient{} },
	} {
		w, _ := openStream(t)
		w.holdCall(call, &result.RPCResult{Rest: stream()})
	}
	eventually.True(t, "all calls have ended", func() bool {
		runtime.GC()
		return call.inFlight.Load() == 0 && call.succeeded.Load() == 3
	})
}
