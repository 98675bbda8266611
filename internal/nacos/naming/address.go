package naming

import (
	"hash/fnv"
	"net"
)

// HostIP returns an address of this host that lets operators recognize it.
func HostIP() string {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return "127.0.0.1"
	}
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && n.IP.To4() != nil {
			return n.IP.String()
		}
	}
	return "127.0.0.1"
}

// Port returns a port number for a process of this host. The number has no meaning, but some tools
// treat two instances with the same address as one. id identifies the process, and room is the
// number of consecutive ports that it uses.
func Port(id string, room int) uint64 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id))
	return 1 + uint64(h.Sum32())%uint64(65535/room)*uint64(room)
}
