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
	"runtime"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
)

// Call is a call that may have opened a stream.
type Call interface {
	Hold() // counts the call as in flight until End
	End()
}

// TrackStream counts a call that has opened a stream as in flight until the stream ends. It
// returns true if the end of the stream will end the call. Otherwise the caller must end it.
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
	stop := context.AfterFunc(ctx, c.End)
	conn.onEnd = sync.OnceFunc(func() {
		if stop() {
			c.End()
		}
	})
	runtime.AddCleanup(stream, func(conn *watchedConn) { conn.onEnd() }, conn)
	return true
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

// watchedConn wraps the connection of a stream. It calls end when the stream is over, from any
// goroutine.
type watchedConn struct {
	triple_protocol.StreamingClientConn
	onEnd func()
}

// Receive implements triple_protocol.StreamingClientConn. After an error, including the end of the
// stream, nothing more arrives.
func (w *watchedConn) Receive(msg any) error {
	err := w.StreamingClientConn.Receive(msg)
	if err != nil {
		w.onEnd()
	}
	return err
}

// CloseResponse implements triple_protocol.StreamingClientConn.
func (w *watchedConn) CloseResponse() error {
	defer w.onEnd()
	return w.StreamingClientConn.CloseResponse()
}
