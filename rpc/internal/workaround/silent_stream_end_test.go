package workaround

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
)

// idleConn is a stream connection that receives nothing except an error.
type idleConn struct {
	triple_protocol.StreamingClientConn
	err error
}

func (c *idleConn) Receive(any) error    { return c.err }
func (c *idleConn) CloseResponse() error { return nil }

// clientStream is implemented by all of dubbo-go's streams.
type clientStream interface {
	Conn() (triple_protocol.StreamingClientConn, error)
}

// setStreamConn sets the connection of one of dubbo-go's streams. It fails the test if dubbo-go stores
// the connection in another field than watch expects.
func setStreamConn[T any](t *testing.T, s *T, conn triple_protocol.StreamingClientConn) {
	t.Helper()
	field := private.StreamConn(s)
	if field == nil {
		t.Fatalf("%T has no field conn with its connection; see private.StreamConn", s)
	}
	*field = conn
}

// countedCall counts itself.
type countedCall struct{ inFlight, succeeded, failed atomic.Int64 }

func (c *countedCall) Hold()          { c.inFlight.Add(1) }
func (c *countedCall) End()           { c.inFlight.Add(-1) }
func (c *countedCall) Attempted(bool) { c.succeeded.Add(1) }
func (c *countedCall) StreamFailed()  { c.failed.Add(1) }

// Every kind of dubbo-go stream counts as in flight until it ends, whatever the reason. Its result counts then.
func TestStreamsCountUntilTheyEnd(t *testing.T) {
	type ending func(cancel func(), c *idleConn, watched triple_protocol.StreamingClientConn)
	broken := func(err error) ending {
		return func(_ func(), c *idleConn, watched triple_protocol.StreamingClientConn) {
			c.err = err
			_ = watched.Receive(nil)
		}
	}
	ends := map[string]ending{
		"read to its end": broken(io.EOF),
		"broken":          broken(errors.New("reset")),
		"closed":          func(_ func(), _ *idleConn, watched triple_protocol.StreamingClientConn) { _ = watched.CloseResponse() },
		"cancelled":       func(cancel func(), _ *idleConn, _ triple_protocol.StreamingClientConn) { cancel() },
	}
	for name, end := range ends {
		t.Run(name, func(t *testing.T) {
			conns := [3]*idleConn{{}, {}, {}}
			up, down, both := &triple_protocol.ClientStreamForClient{}, &triple_protocol.ServerStreamForClient{}, &triple_protocol.BidiStreamForClient{}
			setStreamConn(t, up, conns[0])
			setStreamConn(t, down, conns[1])
			setStreamConn(t, both, conns[2])
			for i, stream := range []clientStream{up, down, both} {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				c := &countedCall{}
				if res := (&result.RPCResult{Rest: stream}); !HasTrackableStream(res) || !TrackStream(ctx, c, res) {
					t.Fatalf("a %T is not followed", stream)
				}
				watched, err := stream.Conn()
				if err != nil {
					t.Fatal(err)
				}
				if err := watched.Receive(nil); err != nil || c.inFlight.Load() != 1 {
					t.Errorf("%T: %d in flight, error %v; want 1 while it goes on", stream, c.inFlight.Load(), err)
				}
				end(cancel, conns[i], watched)
				_ = watched.CloseResponse() // a second end changes nothing
				eventually.True(t, "the call has ended", func() bool { return c.inFlight.Load() == 0 })
				failed := c.failed.Load()
				if succeeded := c.succeeded.Load(); failed+succeeded != 1 || (failed == 1) != (name == "broken") {
					t.Errorf("%T: got %d failures and %d successes, want one result, and a failure only if it is broken", stream, failed, succeeded)
				}
			}
		})
	}
}

// watch changes nothing if dubbo-go stores the connection in another field.
func TestUnknownStreamsAreLeftAlone(t *testing.T) {
	for name, stream := range map[string]any{
		"another field": &struct {
			link triple_protocol.StreamingClientConn
		}{&idleConn{}},
		"another type":  &struct{ conn io.Reader }{nil},
		"no connection": &triple_protocol.BidiStreamForClient{},
	} {
		if wrapStreamConn(stream, &watchedConn{}) {
			t.Errorf("%s: watched", name)
		}
	}
}

func TestStreamsOfUnknownVersionAreLeftAlone(t *testing.T) {
	stream, conn, call := &triple_protocol.BidiStreamForClient{}, &idleConn{}, &countedCall{}
	setStreamConn(t, stream, conn)
	known := private.Library
	defer func() { private.Library = known }()
	private.Library = known.WithOtherShape()
	if res := (&result.RPCResult{Rest: stream}); HasTrackableStream(res) || TrackStream(t.Context(), call, res) || call.inFlight.Load() != 0 {
		t.Error("the stream is followed")
	}
	if got, _ := stream.Conn(); got != conn {
		t.Errorf("the connection was replaced with a %T", got)
	}
}
