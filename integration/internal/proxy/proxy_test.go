package proxy

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// startEchoServer starts a server that returns every byte until the client closes the connection.
func startEchoServer(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				_, _ = io.Copy(c, c)
			}()
		}
	}()
	return l.Addr().String()
}

func startProxiedEchoServer(t *testing.T) *Proxy {
	t.Helper()
	p, err := Start(Route{"127.0.0.1:0", startEchoServer(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

func dial(t *testing.T, p *Proxy) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", p.Addr(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// pingEchoServer sends one word and returns the error from waiting for its echo.
func pingEchoServer(c net.Conn, gracePeriod time.Duration) error {
	if _, err := c.Write([]byte("ping")); err != nil {
		return err
	}
	_ = c.SetReadDeadline(time.Now().Add(gracePeriod))
	_, err := io.ReadFull(c, make([]byte, 4))
	return err
}

func TestProxyForwardsData(t *testing.T) {
	c := dial(t, startProxiedEchoServer(t))
	if err := pingEchoServer(c, eventually.Limit); err != nil {
		t.Fatalf("talk = %v, want an echo", err)
	}
}

func TestHalfCloseIsForwarded(t *testing.T) {
	c := dial(t, startProxiedEchoServer(t)).(*net.TCPConn)
	if _, err := c.Write([]byte("bye")); err != nil {
		t.Fatal(err)
	}
	if err := c.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(c)
	if string(got) != "bye" || err != nil {
		t.Errorf("read %q, %v, want the whole echo and then the end", got, err)
	}
}

func TestCutResetsOldAndNewConnections(t *testing.T) {
	p := startProxiedEchoServer(t)
	old := dial(t, p)
	if err := pingEchoServer(old, eventually.Limit); err != nil {
		t.Fatal(err)
	}
	p.Cut()
	if err := pingEchoServer(old, eventually.Limit); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("old connection: %v, want it ended", err)
	}
	if c, err := net.Dial("tcp", p.Addr(0)); err == nil {
		if err := pingEchoServer(c, eventually.Limit); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("new connection: %v, want it ended", err)
		}
		c.Close()
	}
	p.Resume()
	if err := pingEchoServer(dial(t, p), eventually.Limit); err != nil {
		t.Errorf("after Resume: %v, want an echo", err)
	}
}

func TestBlackholeDelaysDataUntilResume(t *testing.T) {
	p := startProxiedEchoServer(t)
	c := dial(t, p)
	if err := pingEchoServer(c, eventually.Limit); err != nil {
		t.Fatal(err)
	}
	p.Blackhole()
	if err := pingEchoServer(c, 100*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("in the hole: %v, want silence", err)
	}
	p.Resume()
	_ = c.SetReadDeadline(time.Now().Add(eventually.Limit))
	if _, err := io.ReadFull(c, make([]byte, 4)); err != nil {
		t.Errorf("after Resume: %v, want what was held", err)
	}
}

func TestCloseEndsBlackholedConnection(t *testing.T) {
	p := startProxiedEchoServer(t)
	c := dial(t, p)
	p.Blackhole()
	_, _ = c.Write([]byte("held"))
	p.Close()
	p.Close()
}

func TestNacosProxyKeepsGRPCPortOffset(t *testing.T) {
	p, port, err := StartForNacos("127.0.0.1", 1)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if got, want := p.Addr(1), joinHostPort("127.0.0.1", port+1000); got != want {
		t.Errorf("gRPC address %s, want %s", got, want)
	}
}
