package freeport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
)

// maxPairAttempts limits the search for a pair.
const maxPairAttempts = 100

// ListenPair listens at two free ports of the loopback interface with the given distance, which
// clients of Nacos expect. It never uses a [New] port of another test, even if no server listens
// there yet.
func ListenPair(distance int) (low, high net.Listener, err error) {
	alone := net.ListenConfig{Control: disableAddressReuse}
	for range maxPairAttempts {
		high, err = net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, nil, fmt.Errorf("failed to listen on a pair of ports: %w", err)
		}
		if port := high.Addr().(*net.TCPAddr).Port - distance; port > 1024 {
			low, err = alone.Listen(context.Background(), "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
			if err == nil {
				return low, high, nil
			}
		}
		_ = high.Close()
	}
	return nil, nil, errors.New("no free pair of ports with a distance of " + strconv.Itoa(distance))
}
