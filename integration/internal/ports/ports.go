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
	// DefaultPort is the main port according to the documentation of the server.
	DefaultPort int
	// ExtraPortOffsets contains the distances of the other ports from the main port.
	ExtraPortOffsets []int
}

// The blocks of servers that run at the same time are blockSpacing ports apart. All blocks are
// below the ports that the system assigns, so that no connection can take a port while a server
// starts.
const (
	blockSpacing = 10
	maxBlocks    = 100
)

// Claim reserves a block of free ports and returns its main port. With want = 0 it prefers the
// usual port; otherwise it only tries want. No other process gets the block until release is
// closed.
func (b Block) Claim(want int) (port int, release io.Closer, err error) {
	if want != 0 {
		if release, err = b.lockPorts(want); err != nil {
			return 0, nil, fmt.Errorf("port %d or a related port of the same server is in use: %w", want, err)
		}
		return want, release, nil
	}
	for i := range maxBlocks {
		port = b.DefaultPort + i*blockSpacing
		if release, err = b.lockPorts(port); err == nil {
			return port, release, nil
		}
	}
	return 0, nil, fmt.Errorf("no free block of ports between %d and %d: %w", b.DefaultPort, port, err)
}

// portLocks contains the locks of a block.
type portLocks []io.Closer

// Close releases the block.
func (h portLocks) Close() error {
	var errs []error
	for _, c := range h {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}

func (b Block) lockPorts(port int) (io.Closer, error) {
	var all portLocks
	for _, offset := range append([]int{0}, b.ExtraPortOffsets...) {
		lock, err := lockPort(port + offset)
		if err != nil {
			_ = all.Close()
			return nil, err
		}
		all = append(all, lock)
	}
	return all, nil
}

// lockPort locks a free port. The lock is an abstract Unix socket. Each network has its own sockets of
// this kind, and the socket disappears when the process ends.
func lockPort(port int) (io.Closer, error) {
	var lock io.Closer = portLocks{}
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
