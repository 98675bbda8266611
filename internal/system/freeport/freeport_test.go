package freeport

import (
	"errors"
	"net"
	"runtime"
	"syscall"
	"testing"
)

// A server can listen at the port with any form of the address, and again after a restart.
func TestServerCanListenOnReservedPort(t *testing.T) {
	addr := Addr(t)
	_, port, _ := net.SplitHostPort(addr)
	for _, a := range []string{addr, ":" + port, addr} {
		l, err := net.Listen("tcp", a)
		if err != nil {
			t.Fatalf("listen at %s: %v", a, err)
		}
		_ = l.Close()
	}
	if _, err := net.Dial("tcp", addr); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dial while nobody listens: %v, want refused", err)
	}
}

// A server that chooses its own port does not get one that a test has reserved.
func TestListenPairSkipsReservedPorts(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("ports are held on Linux only")
	}
	// Linux chooses among about 7,000 ports, which all running tests share. One in 25 is held here.
	const distance = 1000
	held := map[int]bool{}
	for range 300 {
		held[New(t)] = true
	}
	for range 500 {
		low, high, err := ListenPair(distance)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = low.Close(), high.Close()
		l, h := low.Addr().(*net.TCPAddr).Port, high.Addr().(*net.TCPAddr).Port
		if h-l != distance || held[l] || held[h] {
			t.Errorf("pair %d and %d, want a distance of %d and neither held", l, h, distance)
		}
	}
}

// A process that asks for any port gets another one. If the ports were not reserved, a few of the
// 500 would be among 2,000 new ones.
func TestPortIsExclusive(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("ports are held on Linux only")
	}
	held := map[int]bool{}
	for range 500 {
		held[New(t)] = true
	}
	if len(held) != 500 {
		t.Errorf("%d different ports of 500", len(held))
	}
	for range 2000 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		if port := l.Addr().(*net.TCPAddr).Port; held[port] {
			t.Errorf("port %d was given again", port)
		}
		_ = l.Close()
	}
}
