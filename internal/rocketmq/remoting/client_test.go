package remoting

import (
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// serveRequests answers requests on one connection after the other, until the listener is closed. It
// closes a connection when accept returns false.
func serveRequests(l net.Listener, accept func(*Command) bool) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		for {
			request, err := ReadCommand(c)
			if err != nil || !accept(request) {
				break
			}
			frame, _ := (&Command{Opaque: request.Opaque, Flag: FlagResponse}).Encode()
			_, _ = c.Write(frame)
		}
		_ = c.Close()
	}
}

func TestPullFallsBackToJSONHeader(t *testing.T) {
	for _, tt := range []struct {
		name    string
		closeAt int    // the server closes the connection at this request
		want    []bool // whether each request has a binary header
	}{
		{"the server reads only JSON", 1, []bool{true, false, false, false}},
		{"the server restarts", 2, []bool{true, true, true, true}},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var got []bool
		var server sync.WaitGroup
		server.Go(func() {
			serveRequests(l, func(r *Command) bool { got = append(got, r.Binary); return len(got) != tt.closeAt })
		})
		c := NewClient(Options{Timeout: eventually.Limit})
		for range 3 {
			if _, err := c.Call(t.Context(), l.Addr().String(), ReqPullMessage, nil, nil); err != nil {
				t.Errorf("%s: %v", tt.name, err)
			}
		}
		c.Close()
		_ = l.Close()
		server.Wait()
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got binary headers %v, want %v", tt.name, got, tt.want)
		}
	}
}
