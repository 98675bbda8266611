package memnet

import (
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// pair is a listener and both ends of a connection to it.
type pair struct {
	listener       net.Listener
	client, server net.Conn
}

func connect(t *testing.T) (p pair) {
	var err error
	p.listener, err = network.Listen("127.0.0.1:0")
	wantError(t, err, nil)
	t.Cleanup(func() { p.listener.Close() })
	p.client, err = network.Dial(t.Context(), p.address())
	wantError(t, err, nil)
	p.server, err = p.listener.Accept()
	wantError(t, err, nil)
	t.Cleanup(func() { p.client.Close(); p.server.Close() })
	return p
}

func (p pair) address() string { return p.listener.Addr().String() }

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

func write(c net.Conn, text string) error {
	_, err := io.WriteString(c, text)
	return err
}

// wantRest reads until the end, which is a nil error, or until another error.
func wantRest(t *testing.T, c net.Conn, want string, wantErr error) {
	t.Helper()
	if got, err := io.ReadAll(c); string(got) != want || !errors.Is(err, wantErr) {
		t.Fatalf("got %q and %v, want %q and %v", got, err, want, wantErr)
	}
}

var socketCases = map[string]func(*testing.T, pair){
	"half close": func(t *testing.T, p pair) {
		wantError(t, write(p.client, "question"), nil)
		wantError(t, p.client.(interface{ CloseWrite() error }).CloseWrite(), nil)
		wantError(t, write(p.client, "more"), syscall.EPIPE)
		wantRest(t, p.server, "question", nil)
		wantError(t, write(p.server, "answer"), nil)
		p.server.Close()
		wantRest(t, p.client, "answer", nil)
	},
	"close ends a read": func(t *testing.T, p pair) {
		time.AfterFunc(time.Millisecond, func() { p.client.Close() })
		wantRest(t, p.client, "", net.ErrClosed)
		wantError(t, write(p.client, "a"), net.ErrClosed)
	},
	"close with unread data": func(t *testing.T, p pair) {
		wantError(t, write(p.client, "ab"), nil)
		_, err := p.server.Read(make([]byte, 1))
		wantError(t, errors.Join(err, p.server.Close()), nil)
		wantRest(t, p.client, "", syscall.ECONNRESET)
	},
	"close without linger": func(t *testing.T, p pair) {
		wantError(t, errors.Join(p.server.(interface{ SetLinger(int) error }).SetLinger(0), p.server.Close()), nil)
		wantRest(t, p.client, "", syscall.ECONNRESET)
	},
	"write to a closed peer": func(t *testing.T, p pair) {
		p.server.Close()
		wantRest(t, p.client, "", nil)
		wantError(t, write(p.client, "first"), nil)
		eventually.True(t, "a write fails", func() bool { return errors.Is(write(p.client, "next"), syscall.EPIPE) })
	},
	"new deadline ends a read": func(t *testing.T, p pair) {
		time.AfterFunc(time.Millisecond, func() { _ = p.client.SetReadDeadline(time.Unix(1, 0)) })
		wantRest(t, p.client, "", os.ErrDeadlineExceeded)
		wantError(t, errors.Join(p.client.SetDeadline(time.Time{}), write(p.server, "late"), p.server.Close()), nil)
		wantRest(t, p.client, "late", nil)
	},
	"address in use": func(t *testing.T, p pair) {
		_, err := network.Listen(p.address())
		wantError(t, err, syscall.EADDRINUSE)
	},
	"closed listener": func(t *testing.T, p pair) {
		waiting, err := network.Dial(t.Context(), p.address())
		wantError(t, errors.Join(err, p.listener.Close()), nil)
		defer waiting.Close()
		wantRest(t, waiting, "", syscall.ECONNRESET)
		_, err = p.listener.Accept()
		wantError(t, err, net.ErrClosed)
	},
}

func TestConnectionsBehaveLikeSockets(t *testing.T) {
	for name, run := range socketCases {
		t.Run(name+" in memory", func(t *testing.T) { Test(t, func(t *testing.T) { run(t, connect(t)) }) })
		if runtime.GOOS == "linux" {
			t.Run(name+" on a socket", func(t *testing.T) { run(t, connect(t)) })
		}
	}
}

func TestAddressRefusesUntilItHasAListenerAgain(t *testing.T) {
	Test(t, func(t *testing.T) {
		p := connect(t)
		p.listener.Close()
		_, err := network.Dial(t.Context(), p.address())
		wantError(t, err, syscall.ECONNREFUSED)
		_, err = network.Listen(p.address())
		wantError(t, err, nil)
		_, err = network.Dial(t.Context(), p.address())
		wantError(t, err, nil)
	})
}

func TestDataArrivesAfterTheLatencyAndBeforeTheClose(t *testing.T) {
	Test(t, func(t *testing.T) {
		Current().Latency = time.Second
		p, began := connect(t), time.Now()
		wantError(t, errors.Join(write(p.client, "a"), write(p.client, "b"), p.client.Close()), nil)
		if wantRest(t, p.server, "ab", nil); time.Since(began) != time.Second {
			t.Errorf("got the data after %v, want 1s", time.Since(began))
		}
	})
}

func TestFullBufferBlocksTheWriter(t *testing.T) {
	Test(t, func(t *testing.T) {
		p, began := connect(t), time.Now()
		wantError(t, errors.Join(write(p.client, string(make([]byte, bufferSize))), p.client.SetWriteDeadline(began.Add(time.Hour))), nil)
		time.AfterFunc(time.Minute, func() { _, _ = p.server.Read(make([]byte, 1)) })
		if err := write(p.client, "a"); err != nil || time.Since(began) != time.Minute {
			t.Errorf("got %v after %v, want a write when the peer reads", err, time.Since(began))
		}
		if err := write(p.client, "b"); !os.IsTimeout(err) || time.Since(began) != time.Hour {
			t.Errorf("got %v after %v, want a timeout after an hour", err, time.Since(began))
		}
	})
}

func TestResetBreaksOnlyTheConnectionsOfItsTarget(t *testing.T) {
	Test(t, func(t *testing.T) {
		p := connect(t)
		other, err := Current().DialFrom(t.Context(), "127.0.0.2", p.address())
		wantError(t, errors.Join(err, write(p.server, "before")), nil)
		time.AfterFunc(time.Second, func() { Current().Reset("127.0.0.2") })
		wantRest(t, other, "", syscall.ECONNRESET)
		wantError(t, write(p.server, " and after"), nil)
		Current().Reset(p.address())
		wantError(t, write(p.server, "lost"), syscall.EPIPE)
		p.server.Close()
		wantRest(t, p.client, "before and after", syscall.ECONNRESET)
	})
}

func TestSilenceLosesDataAndTheClose(t *testing.T) {
	Test(t, func(t *testing.T) {
		p := connect(t)
		Current().Silence("127.0.0.1")
		wantError(t, errors.Join(write(p.server, "lost"), p.server.Close(), p.client.SetReadDeadline(time.Now().Add(time.Hour))), nil)
		wantRest(t, p.client, "", os.ErrDeadlineExceeded)
		next := connect(t)
		wantError(t, errors.Join(write(next.server, "new"), next.server.Close()), nil)
		wantRest(t, next.client, "new", nil)
	})
}
