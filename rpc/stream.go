package rpc

import (
	"context"
	"errors"
	"runtime"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
)

// streamWatch notices the end of the stream that a call opens. It is nil for a unary call.
type streamWatch struct {
	isClaimed func() bool     // triple has opened the stream, and will report its end
	ended     context.Context // its cause is the error of the stream, or context.Canceled
	end       context.CancelCauseFunc
}

// streamAttributeKey is the attribute of an invocation that has its [streamWatch].
const streamAttributeKey = "bluegreen.stream"

// watchStream returns the context with which the call must open its stream.
func watchStream(ctx context.Context, inv base.Invocation) (context.Context, *streamWatch) {
	if !base.IsStreamingCall(inv) {
		return ctx, nil
	}
	w := &streamWatch{}
	w.ended, w.end = context.WithCancelCause(context.Background())
	ctx, w.isClaimed = base.WatchStream(ctx, inv, w.end)
	inv.SetAttribute(streamAttributeKey, w)
	return ctx, w
}

func streamWatchOf(inv base.Invocation) *streamWatch {
	w, _ := inv.GetAttributeWithDefaultValue(streamAttributeKey, nil).(*streamWatch)
	return w
}

// isOpen reports whether the result of the call is a stream whose end w will notice.
func (w *streamWatch) isOpen(res result.Result) bool {
	return w != nil && res.Error() == nil && w.isClaimed()
}

// streamCall is a call that may have opened a stream.
type streamCall interface {
	Hold() // counts the call as in flight until End
	Attempted(hasFailed bool)
	StreamFailed()
	End()
}

// holdCall counts a call as in flight until its stream ends or is no longer referenced, and then counts its result.
// A stream that the caller has left has not failed. holdCall returns false if there is no stream; the caller must
// then end the call.
func (w *streamWatch) holdCall(c streamCall, res result.Result) bool {
	if !w.isOpen(res) {
		return false
	}
	c.Hold()
	context.AfterFunc(w.ended, func() {
		if errors.Is(context.Cause(w.ended), context.Canceled) {
			c.Attempted(false)
		} else {
			c.StreamFailed()
		}
		c.End()
	})
	end := func(end context.CancelCauseFunc) { end(nil) }
	switch stream := res.Result().(type) {
	case *triple.ClientStreamForClient:
		runtime.AddCleanup(stream, end, w.end)
	case *triple.ServerStreamForClient:
		runtime.AddCleanup(stream, end, w.end)
	case *triple.BidiStreamForClient:
		runtime.AddCleanup(stream, end, w.end)
	}
	return true
}
