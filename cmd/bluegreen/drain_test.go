package main

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// hijackableResponse is a response whose connection a handler can take over.
type hijackableResponse struct {
	*httptest.ResponseRecorder
	conn net.Conn
}

func (h hijackableResponse) Hijack() (net.Conn, *bufio.ReadWriter, error) { return h.conn, nil, nil }

// A colour is not drained while a handler serves a WebSocket or an event stream.
func TestDrainWaitsForStreams(t *testing.T) {
	for header, kind := range map[string]string{"Upgrade": "websocket", "Accept": "text/event-stream"} {
		withCLI(t, func(t *testing.T, d *testCLI) {
			<-time.After(time.Minute)
			d.mustRun("channel create checkout --services order,payment")
			d.mustRun("activate checkout")
			client, server := net.Pipe()
			handler := tracing.New(d.Clients["boot0"]).Middleware()(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				var err error
				if header == "Upgrade" {
					_, _, err = http.NewResponseController(w).Hijack()
				} else {
					err = http.NewResponseController(w).Flush()
				}
				if err != nil {
					t.Errorf("%s: %v", kind, err)
				}
				_, _ = io.Copy(io.Discard, server)
			}))
			req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
			req.Header.Set(header, kind)
			go handler.ServeHTTP(hijackableResponse{httptest.NewRecorder(), server}, req)
			d.expectExit("close checkout blue --timeout 1m", exit.Blocked, "order/blue", "1 blue requests in flight")
			_ = client.Close()
			d.mustRun("close checkout blue")
		})
	}
}
