package naming

import (
	"hash/fnv"
	"net"
	"slices"
	"strings"
)

// HostIP returns the address at which other hosts most likely reach this one; 127.0.0.1 if it has none.
func HostIP() string {
	interfaces, _ := net.Interfaces() // none after an error
	return selectAddress(interfaces, (*net.Interface).Addrs)
}

// localBridges are the prefixes of interfaces that lead only to containers and virtual machines.
var localBridges = []string{"docker", "br-", "virbr", "cni", "podman"}

// selectAddress returns the first address of an interface that is up. It prefers interfaces with a link,
// then those that are no local bridge, and then IPv4.
func selectAddress(interfaces []net.Interface, addressesOf func(*net.Interface) ([]net.Addr, error)) string {
	best, bestRank := "127.0.0.1", -1
	for _, in := range interfaces {
		if in.Flags&net.FlagUp == 0 || in.Flags&net.FlagLoopback != 0 {
			continue
		}
		isBridge := slices.ContainsFunc(localBridges, func(prefix string) bool { return strings.HasPrefix(in.Name, prefix) })
		addresses, _ := addressesOf(&in) // none after an error
		for _, a := range addresses {
			n, ok := a.(*net.IPNet)
			if !ok || !n.IP.IsGlobalUnicast() {
				continue
			}
			if rank := rankOf(in.Flags&net.FlagRunning != 0, !isBridge, n.IP.To4() != nil); rank > bestRank {
				best, bestRank = n.IP.String(), rank
			}
		}
	}
	return best
}

// rankOf returns a number in which each merit outweighs all later ones.
func rankOf(merits ...bool) (rank int) {
	for _, has := range merits {
		if rank *= 2; has {
			rank++
		}
	}
	return rank
}

// Port returns a port number for a process of this host. The number has no meaning, but some tools
// treat two instances with the same address as one. id identifies the process, and room is the
// number of consecutive ports that it uses.
func Port(id string, room int) uint64 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id))
	return 1 + uint64(h.Sum32())%uint64(65535/room)*uint64(room)
}
