package tracing_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// echoUpgraded takes the connection over and echoes lines after the handler has returned.
func echoUpgraded(w http.ResponseWriter, _ *http.Request) {
	conn, buf, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: lines\r\nConnection: Upgrade\r\n\r\n")
	go func() {
		defer conn.Close()
		_, _ = io.Copy(conn, buf)
	}()
}

// Shutdown waits for a WebSocket, which http.Server.Shutdown ignores.
func TestShutdownWaitsForHijackedConnections(t *testing.T) {
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprintf("TLS %t", secure), func(t *testing.T) {
			tracer := newTracer(t, "chat", sdk.Neutral)
			client := tracer.Client()
			srv := httptest.NewUnstartedServer(tracer.Middleware()(http.HandlerFunc(echoUpgraded)))
			if secure {
				srv.StartTLS()
			} else {
				srv.Start()
			}
			defer srv.Close()
			stopped := make(chan error, 1)
			client.OnShutdown(sdk.StopRPC, "http", func(ctx context.Context) error {
				err := srv.Config.Shutdown(ctx)
				stopped <- err
				return err
			})

			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, srv.URL, nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Connection", "Upgrade")
			req.Header.Set("Upgrade", "lines")
			res, err := srv.Client().Transport.RoundTrip(req)
			if err != nil {
				t.Fatal(err)
			}
			socket, ok := res.Body.(io.ReadWriteCloser)
			if res.StatusCode != http.StatusSwitchingProtocols || !ok {
				t.Fatalf("status %s, body %T", res.Status, res.Body)
			}

			ended := make(chan error, 1)
			go func() { ended <- client.Shutdown(context.Background()) }()
			if err := eventually.Received(t, "the server has stopped", stopped); err != nil {
				t.Fatal(err)
			}
			lines := bufio.NewReader(socket)
			for range 3 {
				if _, err := io.WriteString(socket, "still there?\n"); err != nil {
					t.Fatal(err)
				}
				if got, err := lines.ReadString('\n'); err != nil || !strings.HasPrefix(got, "still") {
					t.Fatalf("echo %q, %v", got, err)
				}
				select {
				case err := <-ended:
					t.Fatalf("Shutdown returned %v while the connection was open", err)
				default:
				}
			}
			_ = socket.Close()
			if err := eventually.Received(t, "Shutdown returns", ended); err != nil {
				t.Error(err)
			}
		})
	}
}

// socket is a fake connection for tests with a fake clock.
type socket struct {
	net.Conn
	closed atomic.Bool
}

func (s *socket) Close() error { s.closed.Store(true); return nil }
func (s *socket) SyscallConn() (syscall.RawConn, error) {
	return rawSocket{RawConn: nil, socket: s}, nil
}

type rawSocket struct {
	syscall.RawConn
	socket *socket
}

func (r rawSocket) Control(func(uintptr)) error {
	if r.socket.closed.Load() {
		return net.ErrClosed
	}
	return nil
}

// hijackableResponse is a response with a connection that can be taken over.
type hijackableResponse struct {
	http.ResponseWriter
	conn net.Conn
}

func (h hijackableResponse) Hijack() (net.Conn, *bufio.ReadWriter, error) { return h.conn, nil, nil }

// Shutdown waits for open connections until its time is over, and then returns no error.
func TestShutdownLeavesOpenConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer := newTracer(t, "chat", sdk.Neutral)
		take := tracer.Middleware()(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if _, _, err := w.(http.Hijacker).Hijack(); err != nil {
				t.Error(err)
			}
		}))
		upgrade := httptest.NewRequest(http.MethodGet, "/", nil)
		upgrade.Header.Set("Upgrade", "lines")
		for i := range 1000 {
			s := &socket{}
			take.ServeHTTP(hijackableResponse{httptest.NewRecorder(), s}, upgrade)
			s.closed.Store(i > 0) // the first stays open
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if err := tracer.Client().Shutdown(ctx); err != nil {
			t.Error(err)
		}
		if took := time.Since(start); took < 30*time.Second || took > time.Minute {
			t.Errorf("Shutdown took %v of a minute, want most of it", took)
		}
	})
}
