// Defect: dubbo-go v3.3.2 does not report the end of a stream, and neither lets other packages
// create its streams nor accepts other types.
//
// Workaround: the field conn of its streams, which holds the connection, is overwritten in place
// with a connection that notices the end. TestStreamsCountUntilTheyEnd fails if the field changes.
//
// Obsolete when: triple has a hook for the end of a stream on the caller's side, or passes streams
// through the filters.

package workaround

import (
	"context"
	"errors"
	"io"
	"runtime"

	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
)

// Call is a call that may have opened a stream.
type Call interface {
	Hold() // counts the call as in flight until End
	Attempted(hasFailed bool)
	StreamFailed()
	End()
}

// HasTrackableStream reports whether [TrackStream] accepts a result.
func HasTrackableStream(res result.Result) bool {
	if res.Error() != nil {
		return false
	}
	switch stream := res.Result().(type) {
	case *triple_protocol.ClientStreamForClient, *triple_protocol.ServerStreamForClient, *triple_protocol.BidiStreamForClient:
		conn := private.StreamConn(stream)
		return conn != nil && *conn != nil
	}
	return false
}

// TrackStream counts a call that has opened a stream as in flight until the stream ends, and then counts
// its result. It returns true if the end of the stream will end the call. Otherwise the caller must end it.
func TrackStream(ctx context.Context, c Call, res result.Result) bool {
	if res.Error() != nil {
		return false
	}
	switch s := res.Result().(type) {
	case *triple_protocol.ClientStreamForClient:
		return s != nil && endCallWithStream(ctx, c, s)
	case *triple_protocol.ServerStreamForClient:
		return s != nil && endCallWithStream(ctx, c, s)
	case *triple_protocol.BidiStreamForClient:
		return s != nil && endCallWithStream(ctx, c, s)
	}
	return false
}

// endCallWithStream ends the call when the stream is read to its end or closed, when its context ends, or
// when the stream is no longer referenced.
func endCallWithStream[T any](ctx context.Context, c Call, stream *T) bool {
	conn := &watchedConn{}
	if !wrapStreamConn(stream, conn) {
		return false
	}
	c.Hold()
	stop := context.AfterFunc(ctx, func() { endCall(c, ctx.Err()) })
	conn.onEnd = func(err error) {
		if stop() { // true only once
			endCall(c, err)
		}
	}
	runtime.AddCleanup(stream, func(conn *watchedConn) { conn.onEnd(nil) }, conn)
	return true
}

// endCall counts the result of a stream and ends its call. A stream that the caller has left has not failed.
func endCall(c Call, err error) {
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, context.Canceled) {
		c.Attempted(false)
	} else {
		c.StreamFailed()
	}
	c.End()
}

// wrapStreamConn replaces the connection of a stream with conn, which wraps it. It returns false, and
// changes nothing, if the field is not accessible.
func wrapStreamConn(stream any, conn *watchedConn) bool {
	at := private.StreamConn(stream)
	if at == nil || *at == nil {
		return false
	}
	conn.StreamingClientConn, *at = *at, conn
	return true
}

// watchedConn wraps the connection of a stream. It calls onEnd when the stream is over, from any
// goroutine.
type watchedConn struct {
	triple_protocol.StreamingClientConn
	onEnd func(error)
}

// Receive implements triple_protocol.StreamingClientConn. After an error, including the end of the
// stream, nothing more arrives.
func (w *watchedConn) Receive(msg any) error {
	err := w.StreamingClientConn.Receive(msg)
	if err != nil {
		w.onEnd(err)
	}
	return err
}

// CloseResponse implements triple_protocol.StreamingClientConn.
func (w *watchedConn) CloseResponse() error {
	defer w.onEnd(nil)
	return w.StreamingClientConn.CloseResponse()
}
