package loopback

import (
	"errors"
	"fmt"
	"os"
	"sync"
)

// Space is a network in addition to that of the tests. Lines connect the two, and a test can cut
// each line separately: a server in the space is then unreachable for the clients on one line and
// still reachable on the others. The methods of Space may be called concurrently.
//
// A router, which is a third network, connects the two. It drops packets or answers them with a
// reset, so that the programs at both ends see the behaviour of a real network.
type Space struct {
	inside, router *os.File

	mu    sync.Mutex
	lines []*Line
}

// Line is a connection to a Space. Its methods may be called concurrently.
type Line struct {
	space *Space
	n     int

	mu    sync.Mutex
	state lineState
}

type lineState int

const (
	open lineState = iota
	blackhole
	reset
)

// ErrNoSpace reports that this machine or user cannot create further networks.
var ErrNoSpace = errors.New("loopback: no further network to be had")

// maxLines is the maximum number of lines of a space. The addresses contain the number of the line.
const maxLines = 200

// Run runs f on a thread in the space. If f listens on a port, the port is in the space.
func (s *Space) Run(f func() error) error { return within(s.inside, f) }

// Enter moves the calling thread into the space. Its goroutine must be locked to the thread. A
// process that the thread starts runs in the space. leave moves the thread back.
func (s *Space) Enter() (leave func() error, err error) { return enter(s.inside) }

// Join adds a line.
func (s *Space) Join() (*Line, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.lines) == maxLines {
		return nil, fmt.Errorf("loopback: more than %d lines", maxLines)
	}
	l := &Line{space: s, n: len(s.lines) + 1}
	if err := l.lay(); err != nil {
		return nil, err
	}
	s.lines = append(s.lines, l)
	return l, nil
}

// Addr returns the address of the space on the line, without a port.
func (l *Line) Addr() string { return fmt.Sprintf("10.77.%d.6", l.n) }

// near returns the address of the tests on the line.
func (l *Line) near() string { return fmt.Sprintf("10.77.%d.1", l.n) }

// Blackhole drops all packets in both directions until Resume.
func (l *Line) Blackhole() error { return l.turn(blackhole) }

// Cut answers all packets to the space with a reset until Resume. Existing connections break with
// their next packet, and new ones are refused immediately.
func (l *Line) Cut() error { return l.turn(reset) }

// Resume forwards packets again.
func (l *Line) Resume() error { return l.turn(open) }

func (l *Line) turn(to lineState) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.state == to {
		return nil
	}
	if err := l.apply(l.state, "del"); err != nil {
		return err
	}
	l.state = open
	if err := l.apply(to, "add"); err != nil {
		return err
	}
	l.state = to
	return nil
}

// apply adds or removes the settings of a state in the router.
func (l *Line) apply(state lineState, verb string) error {
	switch state {
	case blackhole: // these routes drop packets without an answer
		for _, addr := range []string{l.Addr(), l.near()} {
			if err := ip(l.space.router, "route", verb, "blackhole", addr+"/32"); err != nil {
				return err
			}
		}
	case reset: // the router takes over the address and has no such connection
		return ip(l.space.router, "addr", verb, l.Addr()+"/32", "dev", "lo")
	case open:
	}
	return nil
}

// lay creates the line: two pairs of interfaces with the router between them.
func (l *Line) lay() error {
	near, far := fmt.Sprintf("near%d", l.n), fmt.Sprintf("far%d", l.n)
	a, b := fmt.Sprintf("a%d", l.n), fmt.Sprintf("b%d", l.n)
	net := func(host int) string { return fmt.Sprintf("10.77.%d.%d", l.n, host) }
	path := func(f *os.File) string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), f.Fd()) }
	router, inside := l.space.router, l.space.inside
	for _, c := range []struct {
		where *os.File
		args  []string
	}{
		{nil, []string{"link", "add", near, "type", "veth", "peer", "name", a, "netns", path(router)}},
		{inside, []string{"link", "add", far, "type", "veth", "peer", "name", b, "netns", path(router)}},
		{nil, []string{"addr", "add", net(1) + "/30", "dev", near}},
		{router, []string{"addr", "add", net(2) + "/30", "dev", a}},
		{router, []string{"addr", "add", net(5) + "/30", "dev", b}},
		{inside, []string{"addr", "add", net(6) + "/30", "dev", far}},
		{nil, []string{"link", "set", near, "up"}},
		{router, []string{"link", "set", a, "up"}},
		{router, []string{"link", "set", b, "up"}},
		{inside, []string{"link", "set", far, "up"}},
		{nil, []string{"route", "add", net(4) + "/30", "via", net(2)}},
		{inside, []string{"route", "add", net(0) + "/30", "via", net(5)}},
	} {
		if err := ip(c.where, c.args...); err != nil {
			return err
		}
	}
	return nil
}

// Close releases the networks. They disappear with the last process inside them.
func (s *Space) Close() {
	_ = s.inside.Close()
	_ = s.router.Close()
}
