package remoting

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyASilentConnectionIsClosed(t *testing.T) {
	for _, tt := range []struct {
		name        string
		callerLimit time.Duration
		arrives     []byte
		wantOpen    bool
	}{
		{"nothing arrives", time.Hour, nil, false},
		{"an answer arrives slowly", time.Hour, []byte{0}, true},
		{"the caller gives up early", time.Millisecond, nil, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				near, far := net.Pipe()
				c, to := NewClient(Options{}), newConn(near)
				defer c.Close()
				l, _ := c.connForAddr("broker")
				l.conn = to
				go c.readLoop("broker", to)
				go func() {
					_, _ = ReadCommand(far)
					_, _ = far.Write(tt.arrives)
					_, _ = io.Copy(io.Discard, far)
				}()
				ctx, cancel := context.WithTimeout(t.Context(), tt.callerLimit)
				defer cancel()
				if _, err := c.Call(ctx, "broker", ReqGetRoute, nil, nil); !errors.Is(err, context.DeadlineExceeded) || to.isOpen() != tt.wantOpen {
					t.Errorf("got %v and open %t, want a timeout and %t", err, to.isOpen(), tt.wantOpen)
				}
			})
		})
	}
}
