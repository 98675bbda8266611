package dubbotest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
)

// Resources contains the current resources of a node.
type Resources struct {
	Goroutines int
	Heap       uint64      // bytes in use after a garbage collection
	Conns      map[int]int // established TCP connections, by remote port; nil on systems without /proc
}

// Resources returns the resources that the node uses now, after a garbage collection.
func (n *Node) Resources() Resources {
	n.t.Helper()
	a := n.runCommand(command{Op: "held"})
	if a.Resources == nil {
		n.t.Fatalf("failed to read the resources of node %s: %s", n.Cfg.App, a.Error)
	}
	return *a.Resources
}

func measureResources() (*Resources, error) {
	conns, err := countConnectionsByPort()
	if err != nil {
		return nil, err
	}
	debug.FreeOSMemory() // collects twice, so that objects with finalizers are also freed
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return &Resources{Goroutines: runtime.NumGoroutine(), Heap: m.HeapAlloc, Conns: conns}, nil
}

// tcpStateEstablished is the state of a TCP connection in /proc/net/tcp.
const tcpStateEstablished = "01"

// countConnectionsByPort counts the TCP connections of the process by remote port.
func countConnectionsByPort() (map[int]int, error) {
	own, err := ownSocketInodes()
	if err != nil {
		return nil, nil //nolint:nilerr,nilnil // a system without /proc: nobody can tell
	}
	conns := map[int]int{}
	for _, table := range []string{"tcp", "tcp6"} {
		raw, err := os.ReadFile(filepath.Join("/proc/self/net", table))
		if err != nil {
			return nil, fmt.Errorf("connections: %w", err)
		}
		for line := range bytes.Lines(raw) {
			f := strings.Fields(string(line))
			if len(f) < 10 || f[3] != tcpStateEstablished || !own[f[9]] {
				continue
			}
			_, port, _ := strings.Cut(f[2], ":")
			p, err := strconv.ParseUint(port, 16, 16)
			if err != nil {
				return nil, fmt.Errorf("connections: %w", err)
			}
			conns[int(p)]++
		}
	}
	return conns, nil
}

// ownSocketInodes returns the inodes of the process's sockets.
func ownSocketInodes() (map[string]bool, error) {
	const dir = "/proc/self/fd"
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("sockets: %w", err)
	}
	own := map[string]bool{}
	for _, f := range files {
		target, err := os.Readlink(filepath.Join(dir, f.Name()))
		if err != nil {
			continue // closed in the meantime
		}
		if inode, ok := strings.CutPrefix(target, "socket:["); ok {
			own[strings.TrimSuffix(inode, "]")] = true
		}
	}
	return own, nil
}
