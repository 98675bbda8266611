//go:build linux || darwin

package ownsocket

import (
	"net"
	"testing"
)

func TestOnlyAnOpenListenerCounts(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	expect := func(what string, address net.Addr, want bool) {
		t.Helper()
		if got, isKnown := IsListening(address.(*net.TCPAddr).Port); got != want || !isKnown {
			t.Errorf("%s: got %t, known %t; want %t", what, got, isKnown, want)
		}
	}
	expect("the listener", l.Addr(), true)
	expect("a client", client.LocalAddr(), false)
	l.Close()
	expect("an accepted connection without its listener", l.Addr(), false)
}
