// Package ports assigns ports to the servers of several processes in one network.
package ports

import (
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strconv"
)

// Block describes the ports of one server, relative to its main port.
type Block struct {
	// Usual is the main port according to the documentation of the server.
	Usual int
	// Also contains the distances of the other ports from the main port.
	Also []int
}

// The blocks of servers that run at the same time are step ports apart. All blocks are below the
// ports that the system assigns, so that no connection can take a port while a server starts.
const (
	step      = 10
	maxBlocks = 100
)

// Claim reserves a block of free ports and returns its main port. With want = 0 it prefers the
// usual port; otherwise it only tries want. No other process gets the block until release is
// closed.
func (b Block) Claim(want int) (port int, release io.Closer, err error) {
	if want != 0 {
		if release, err = b.hold(want); err != nil {
			return 0, nil, fmt.Errorf("port %d, or one that goes with it, is not free: %w", want, err)
		}
		return want, release, nil
	}
	for i := range maxBlocks {
		port = b.Usual + i*step
		if release, err = b.hold(port); err == nil {
			return port, release, nil
		}
	}
	return 0, nil, fmt.Errorf("no free ports from %d to %d: %w", b.Usual, port, err)
}

// held contains the locks of a block.
type held []io.Closer

// Close releases the block.
func (h held) Close() error {
	var errs []error
	for _, c := range h {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}

func (b Block) hold(port int) (io.Closer, error) {
	var all held
	for _, offset := range append([]int{0}, b.Also...) {
		lock, err := hold(port + offset)
		if err != nil {
			_ = all.Close()
			return nil, err
		}
		all = append(all, lock)
	}
	return all, nil
}

// hold locks a free port. The lock is an abstract Unix socket. Each network has its own sockets of
// this kind, and the socket disappears when the process ends.
func hold(port int) (io.Closer, error) {
	var lock io.Closer = held{}
	if runtime.GOOS == "linux" {
		l, err := net.Listen("unix", "@bluegreen-port-"+strconv.Itoa(port))
		if err != nil {
			return nil, err
		}
		lock = l
	}
	l, err := net.Listen("tcp4", ":"+strconv.Itoa(port))
	if err != nil {
		_ = lock.Close()
		return nil, err
	}
	return lock, l.Close()
}
